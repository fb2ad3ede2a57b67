/// Reads what etcd's lines say about a request.
///
/// Requests are in protobuf's text format: `put:<key:"/a" value_size:1 >`, from etcd 3.7 also with braces. Only the
/// verb, the first key and sizes are taken, so that no token of an `authenticate` request reaches a report.
struct RequestText {
    private let whole: Scratch = Scratch()
    private let key: Scratch = Scratch()
    private let rangeEnd: Scratch = Scratch()

    /// Reads `apply request took too long`; the request has the escapes of a string.
    func applied(_ request: Bytes, isReadOnly: Bool, response: Bytes?, duration: Int64) -> RequestLine {
        let verb: RequestVerb? = !isReadOnly ? nil : request.hasPrefix("compare:") ? .txn : .get
        var line = RequestLine(stage: .apply, verb: verb ?? .other, duration: duration)
        line.bytes = response?.after("size:")?.number
        if let size = read(whole.unescaped(request), into: &line, findsVerb: verb == nil) {
            line.bytes = (line.bytes ?? 0) + size
        }
        return line
    }

    /// Reads the content of `request stats` into a line that has its verb.
    func readStats(_ content: Bytes, isEscaped: Bool, remote: Bytes?, into line: inout RequestLine) {
        _ = read(isEscaped ? whole.unescaped(content) : content, into: &line, findsVerb: false)
        // Without a peer, etcd writes a sentence.
        guard var address = remote, address.find(.space) == nil else { return }
        if address.last.isDigit, address.find(.colon) != nil {
            while address.last != .colon { address.end -= 1 }
            address.end -= 1
        }
        if address[0].isAscii("["), address.last.isAscii("]") { address = address.dropFirst().dropLast() }
        line.client = address.isEmpty ? nil : address
    }

    /// Reads the detail of a trace, such as `{range_begin:/a/; range_end:/a0; response_count:6; }`.
    func readTrace(_ detail: Bytes, into line: inout RequestLine) {
        var rest = whole.unescaped(detail)
        guard rest.skip("{range_begin:") || rest.skip("{key:") else { return }
        if let (key, size) = line.verb == .put ? rest.split(at: "; req_size:") : nil {
            (line.key, line.bytes) = (key, size.number)
        } else if let (key, after) = rest.split(at: "; range_end:") {
            let end = after.split(at: "; response_") ?? after.split(at: "; deleted:") ?? after.split(at: "; }")
            (line.key, line.rangeEnd) = (key, end.flatMap { $0.before.isEmpty ? nil : $0.before })
            if line.verb == .get, line.rangeEnd != nil { line.verb = .list }
        }
    }

    /// Reads the first key with its range, and returns the size of the first value.
    private func read(_ text: Bytes, into line: inout RequestLine, findsVerb: Bool) -> Int64? {
        var (rest, keys, isCount): (Bytes, Int, Bool) = (text, 0, false)
        var valueSize: Int64?
        while !rest.isEmpty, valueSize == nil {
            rest.take { !$0.isLetter }
            let name = rest.take { $0.isLetter || $0.isAscii("_") }
            guard rest[0] == .colon else { continue }
            rest.take { $0 == .colon || $0 == .space }
            if rest[0] == .quote {
                guard let value = rest.takeString() else { break }
                if name.equals("key") {
                    keys += 1
                    if keys == 1 { line.key = key.unescaped(value) }
                } else if keys == 1, name.equals("range_end") {
                    line.rangeEnd = rangeEnd.unescaped(value)
                }
            } else if name.equals("value_size") {
                valueSize = rest.takeNumber()
            } else if name.equals("count_only") {
                isCount = true
            } else if findsVerb, line.verb == .other {
                line.verb = RequestVerb(operation: name) ?? .other
            }
        }
        if line.verb == .get { line.verb = isCount ? .count : line.rangeEnd == nil ? .get : .list }
        return valueSize
    }
}
