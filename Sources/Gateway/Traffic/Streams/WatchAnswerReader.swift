import Etcd

/// Reads the answers of a member to a watch stream as their bytes arrive, and passes their events on.
///
/// It keeps at most one incomplete event, however large an answer is. Of an event it reads only the revision.
struct WatchAnswerReader {
    /// The limit for one event with its previous value, far above etcd's limit for a request.
    static let largestEvent: Int = 64 << 20

    /// An answer that has been read to its end.
    enum Answer {
        /// It has no events, and nothing was passed on.
        case notice(WatchHead)
        /// It has events; `last` is the revision of the last one that was passed on.
        case events(WatchHead, last: Int64?)
    }

    private var rest: [UInt8] = []
    private var head: WatchHead?
    private var last: Int64?

    /// Whether the client has the beginning of an answer, but not its end.
    var hasPassedPart: Bool { last != nil }
    var bufferedBytes: Int { rest.count }

    /// Reads the next bytes of an answer, of which `remaining` bytes are still to come.
    mutating func read(
        _ part: UnsafeRawBufferPointer, remaining: Int, watches: [Int64: RelayedWatch], to outlet: some StreamOutlet
    ) throws(StreamEnd) -> Answer? {
        var joined: [UInt8] = []
        swap(&joined, &rest)
        let outcome: (used: Int, answer: Answer?)?
        if joined.isEmpty {
            outcome = try? scan(part, remaining: remaining, watches: watches, to: outlet)
            if let used = outcome?.used, used < part.count { rest = [UInt8](part[used...]) }
        } else {
            joined.append(contentsOf: part)
            outcome = joined.withUnsafeBytes { try? scan($0, remaining: remaining, watches: watches, to: outlet) }
            joined.removeFirst(outcome?.used ?? 0)
            if !joined.isEmpty { swap(&joined, &rest) }
        }
        guard let outcome else { throw .unreadableAnswer }
        guard rest.count <= Self.largestEvent else { throw .exhausted("an event is larger than 64 MiB") }
        return outcome.answer
    }

    private mutating func scan(
        _ bytes: UnsafeRawBufferPointer, remaining: Int, watches: [Int64: RelayedWatch], to outlet: some StreamOutlet
    ) throws(ProtobufError) -> (used: Int, answer: Answer?) {
        var begin = 0
        let isFirstPart = head == nil
        if isFirstPart {
            let read: (head: WatchHead, length: Int)
            do { read = try WatchHead.read(bytes) } catch {
                guard remaining > 0, case .truncated = error else { throw error }
                return (0, nil)
            }
            if read.length == bytes.count { return remaining > 0 ? (0, nil) : (bytes.count, .notice(read.head)) }
            (head, begin) = read
        }
        guard let head else { return (0, nil) }
        let watch = watches[head.id]
        let headLength = begin
        let wasPassing = hasPassedPart
        var end = begin
        var reader = ProtobufReader(UnsafeRawBufferPointer(rebasing: bytes[begin...]))
        while let event = try Self.nextEvent(&reader, mayBeCut: remaining > 0) {
            end = headLength + reader.offset
            if let watch, !event.isEmpty {
                let revision = try ProtobufReader.number(3, in: try ProtobufReader.slice(2, in: event))
                if hasPassedPart || revision > watch.repeatsThrough { last = revision }
            }
            if !hasPassedPart { begin = end }
        }
        if hasPassedPart {
            if wasPassing {
                outlet.continueAnswer(UnsafeRawBufferPointer(rebasing: bytes[begin..<end]))
            } else if isFirstPart, remaining == 0, begin == headLength, watch?.clientID == head.id {
                outlet.toClient(bytes)
            } else {
                let encoded = head.encoded(id: watch?.clientID ?? head.id)
                outlet.beginAnswer(length: encoded.count + bytes.count - begin + remaining)
                encoded.withUnsafeBytes { outlet.continueAnswer($0) }
                outlet.continueAnswer(UnsafeRawBufferPointer(rebasing: bytes[begin..<end]))
            }
        }
        guard remaining == 0 else { return (end, nil) }
        defer { (self.head, last) = (nil, nil) }
        return (end, .events(head, last: last))
    }

    /// The next event, or no bytes for a field of another kind; nil if no whole field is left.
    private static func nextEvent(
        _ reader: inout ProtobufReader, mayBeCut: Bool
    ) throws(ProtobufError) -> UnsafeRawBufferPointer? {
        do {
            guard let field = try reader.next() else { return nil }
            if field.number == WatchHead.events { return try reader.bytes(field) }
            try reader.skip(field)
            return UnsafeRawBufferPointer(start: nil, count: 0)
        } catch {
            guard mayBeCut, case .truncated = error else { throw error }
            return nil
        }
    }
}
