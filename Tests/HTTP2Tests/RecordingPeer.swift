import HTTP2

/// One side of a connection in memory, which records what arrives and sends the bodies that it was given.
final class RecordingPeer: HTTP2Delegate {
    private(set) lazy var session: HTTP2Session = HTTP2Session(role, settings: settings, delegate: self)
    var headers: [Int32: HTTP2Headers] = [:]
    var received: [Int32: [UInt8]] = [:]
    var ended: [Int32] = []
    var closed: [Int32: HTTP2Code] = [:]
    var events: [HTTP2Event] = []
    /// What is left to send; a stream without an entry waits.
    var bodies: [Int32: (bytes: ArraySlice<UInt8>, trailers: HTTP2Headers?)] = [:]
    private let role: HTTP2Session.Role
    private let settings: HTTP2Settings

    init(_ role: HTTP2Session.Role, _ settings: HTTP2Settings = HTTP2Settings()) {
        (self.role, self.settings) = (role, settings)
    }

    /// Carries bytes both ways, in pieces of a size, until neither side has any.
    func talk(to other: RecordingPeer, piece: Int = 1 << 20) throws {
        while try pass(to: other, piece) + other.pass(to: self, piece) > 0 {}
    }

    private func pass(to other: RecordingPeer, _ piece: Int) throws -> Int {
        var queue = ByteQueue()
        try session.send(into: &queue, limit: 40_000)
        let count = queue.count
        while !queue.isEmpty {
            let part = UnsafeRawBufferPointer(rebasing: queue.bytes.prefix(piece))
            try other.session.receive(part)
            queue.removeFirst(part.count)
        }
        return count
    }

    func opened(_ id: Int32) -> UInt { 1 }

    func header(_ stream: HTTP2Stream, name: UnsafeRawBufferPointer, value: UnsafeRawBufferPointer) {
        headers[stream.id, default: HTTP2Headers()].append(name: name, value: value)
    }

    func data(_ stream: HTTP2Stream, _ bytes: UnsafeRawBufferPointer) { received[stream.id, default: []] += bytes }

    func ended(_ stream: HTTP2Stream) { ended.append(stream.id) }

    func closed(_ stream: HTTP2Stream, code: HTTP2Code) { closed[stream.id] = code }

    func happened(_ event: HTTP2Event) { events.append(event) }

    func body(_ stream: HTTP2Stream, into buffer: UnsafeMutableRawBufferPointer) -> HTTP2Body {
        guard let (bytes, trailers) = bodies[stream.id] else { return .wait }
        let count = min(bytes.count, buffer.count)
        bytes.prefix(count).withUnsafeBytes { buffer.copyMemory(from: $0) }
        bodies[stream.id] = (bytes.dropFirst(count), trailers)
        return count < bytes.count ? .more(count) : trailers.map { .trailers(count, $0) } ?? .end(count)
    }
}
