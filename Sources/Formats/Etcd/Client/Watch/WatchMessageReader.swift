import Transport

/// Turns the parts of a large watch message into fragments, so that the memory does not depend on its size.
///
/// One message can have 1,000 revisions. etcd can split it too, but the time for each of its fragments grows with the
/// square of the events (`sendFragments`): the deletion of 150,000 short keys takes minutes.
struct WatchMessageReader {
    /// The size of a part in bytes.
    static let partSize: Int = 512 << 10

    /// The received bytes that are in no fragment yet.
    private var rest: [UInt8] = []
    /// The fields before the events, once the first fragment of a message was returned.
    private var head: WatchMessage?

    /// Reads a message or its next part; nil if that completes no event.
    mutating func read(_ part: GRPCMessage) throws(ProtobufError) -> WatchMessage? {
        guard part.isContinued || head != nil || !rest.isEmpty else { return try WatchMessage(part) }
        part.withBytes { rest.append(contentsOf: $0) }
        let end: Int = part.isContinued ? rest.withUnsafeBytes(Self.endOfEvents) : rest.count
        guard end > 0 || !part.isContinued else { return nil }
        let piece: WatchMessage = try WatchMessage(rest[..<end].withUnsafeBytes { GRPCMessage(copying: $0) })
        // Every protobuf library writes the fields in the order of their numbers, and the events have the highest one.
        guard head == nil || piece.watchID == 0 && !piece.isFragment else { throw .invalidFieldNumber(offset: 0) }
        var fragment: WatchMessage = head ?? piece
        fragment.events = nil
        head = part.isContinued ? fragment : nil
        fragment.events = piece.events
        fragment.isFragment = fragment.isFragment || part.isContinued
        if part.isContinued { rest.removeFirst(end) } else { rest = [] }
        return fragment
    }

    /// The position after the last complete event; damaged bytes are found at the end of the message.
    private static func endOfEvents(in bytes: UnsafeRawBufferPointer) -> Int {
        var reader: ProtobufReader = ProtobufReader(bytes)
        var end: Int = 0
        while let field = try? reader.next(), (try? reader.skip(field)) != nil {
            if field.number == WatchMessage.eventField { end = reader.offset }
        }
        return end
    }
}
