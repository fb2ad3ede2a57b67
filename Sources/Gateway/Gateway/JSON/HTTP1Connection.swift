import HTTP2
import Traffic

/// A connection that speaks HTTP/1.1; it serves one request at a time.
final class HTTP1Connection: ClientProtocol {
    /// A request and its answer.
    private struct Exchange {
        let call: WebCall
        /// Whether the client speaks HTTP/1.0, so that the end of the connection ends an answer of unknown length.
        let isOld: Bool
        var owesContinue: Bool
        var hasRequestEnded: Bool = false
        var hasHead: Bool = false
        var hasAnswerEnded: Bool = false
    }

    /// The bytes of later requests above which the client is not read.
    private static let longestBacklog: Int = 16 << 10

    private unowned let connection: ClientConnection
    private var parser: HTTP1Parser = HTTP1Parser()
    private var exchange: Exchange?
    /// The bytes of later requests.
    private var backlog: [UInt8] = []
    private var refusal: WebRefusal?
    private var isLast: Bool = false
    private(set) var isFinished: Bool = false

    init(_ connection: ClientConnection) { self.connection = connection }

    func receive(_ bytes: UnsafeRawBufferPointer) {
        guard !isFinished, refusal == nil else { return }
        if backlog.isEmpty { backlog += parse(bytes) } else { backlog += bytes }
        account()
    }

    func produce(into output: inout ByteQueue, limit: Int) {
        while !isFinished, output.count < limit, step(into: &output) {}
        account()
    }

    func shutDown() {
        isLast = true
        if exchange == nil, backlog.isEmpty, parser.bufferedBytes == 0 { isFinished = true }
    }

    func closed() {
        exchange.take()?.call.close()
        isFinished = true
    }

    /// Reads up to the end of the present request, and returns the rest.
    private func parse(_ bytes: UnsafeRawBufferPointer) -> UnsafeRawBufferPointer {
        var input = bytes
        do {
            while exchange?.hasRequestEnded != true, let event = try parser.next(from: &input) {
                switch event {
                case .head(let head):
                    connection.hasGreeted = true
                    if head.isOld || head.lists("close", in: "connection") { isLast = true }
                    let call = WebCall(head, on: connection) { [unowned connection] in connection.wake() }
                    let expects = !head.isOld && head.lists("100-continue", in: "expect")
                    exchange = Exchange(call: call, isOld: head.isOld, owesContinue: expects)
                case .body(let part): exchange?.call.receive(part)
                case .end:
                    exchange?.hasRequestEnded = true
                    exchange?.call.requestEnded()
                }
            }
        } catch {
            refusal = error
        }
        return input
    }

    /// Writes one piece, or begins the next request; false if nothing can be done now.
    private func step(into output: inout ByteQueue) -> Bool {
        if let refusal {
            if exchange?.hasHead != true {
                isLast = true
                let body = refusal.message + "\n"
                let head = WebCall.Head(status: refusal.status, contentType: "text/plain", length: body.utf8.count)
                append(text(of: head, isChunked: false) + body, to: &output)
            }
            closed()
            return false
        }
        guard let present = exchange else { return false }
        guard present.hasAnswerEnded else { return answer(present, into: &output) }
        if isLast { closed() }
        guard present.hasRequestEnded, !isFinished else { return false }
        exchange = nil
        let later = backlog
        backlog = later.withUnsafeBytes { Array(parse($0)) }
        return true
    }

    private func answer(_ present: Exchange, into output: inout ByteQueue) -> Bool {
        let call = present.call
        if present.owesContinue { append("HTTP/1.1 100 Continue\r\n\r\n", to: &output) }
        exchange?.owesContinue = false
        call.advance(completesAnswers: true)
        guard let head = call.head else { return false }
        let (isChunked, before) = (head.length == nil && !present.isOld, output.count)
        if !present.hasHead { append(text(of: head, isChunked: isChunked), to: &output) }
        exchange?.hasHead = true
        call.takeChunks { bytes in
            if isChunked { append(String(bytes.count, radix: 16) + "\r\n", to: &output) }
            output.append(bytes)
            if isChunked { append("\r\n", to: &output) }
        }
        switch call.state {
        case .open: return output.count > before
        case .broken: closed()
        case .complete:
            if isChunked { append("0\r\n\r\n", to: &output) }
            exchange?.hasAnswerEnded = true
        }
        return true
    }

    private func text(of head: WebCall.Head, isChunked: Bool) -> String {
        "HTTP/1.1 \(head.status) \(head.reason)\r\nContent-Type: \(head.contentType)\r\n"
            + (head.length.map { "Content-Length: \($0)\r\n" } ?? "")
            + (isChunked ? "Transfer-Encoding: chunked\r\n" : "") + (isLast ? "Connection: close\r\n" : "") + "\r\n"
    }

    private func append(_ text: String, to output: inout ByteQueue) {
        var text = text
        text.withUTF8 { output.append(UnsafeRawBufferPointer($0)) }
    }

    private func account() {
        // The connection is read while an answer is open, because only then its end is noticed.
        connection.isReading = backlog.count < Self.longestBacklog
        connection.bufferedBytes = backlog.count + parser.bufferedBytes + (exchange?.call.bufferedBytes ?? 0)
    }
}
