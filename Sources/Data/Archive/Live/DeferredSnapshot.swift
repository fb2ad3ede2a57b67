public import Etcd

/// The snapshot of a member, which is open only while it is read.
///
/// While a snapshot is open, etcd cannot reuse free pages, so its database grows. A reader that must first wait for a
/// storage therefore opens it with the first piece. Releasing the iterator ends the transfer.
public struct DeferredSnapshot: AsyncSequence, Sendable {
    public struct Iterator: AsyncIteratorProtocol {
        let member: EtcdClient
        let turn: SnapshotRegister.Turn?
        var pieces: SnapshotStream.Iterator?
        var pacer: SnapshotPacer?

        public mutating func next() async throws(EtcdError) -> SnapshotChunk? {
            let isFirst: Bool = pieces == nil
            if isFirst { pieces = try await member.snapshot().makeAsyncIterator() }
            guard let piece = try await pieces?.next() else {
                turn?.end()
                return nil
            }
            if isFirst { pacer = await SnapshotPacer(of: member, in: turn, first: piece) }
            await pacer?.pause(after: piece)
            return piece
        }

        public mutating func next(isolation actor: isolated (any Actor)?) async throws(EtcdError) -> SnapshotChunk? {
            try await next()
        }
    }

    public typealias Element = SnapshotChunk
    public typealias Failure = EtcdError

    private let member: EtcdClient
    private let turn: SnapshotRegister.Turn?

    public init(of member: EtcdClient) { (self.member, turn) = (member, SnapshotAccess.turn(at: member)) }

    /// Waits for the turn in the client's register, before the reader begins to count the member's silence.
    package func admitted() async throws -> DeferredSnapshot {
        try await turn?.wait()
        return self
    }

    public func makeAsyncIterator() -> Iterator { Iterator(member: member, turn: turn) }
}
