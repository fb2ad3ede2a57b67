public import Etcd

/// The snapshot of a member, which is open only while it is read.
///
/// While a snapshot is open, etcd cannot reuse free pages, so its database grows. A reader that must first wait for a
/// storage therefore opens it with the first piece. Releasing the iterator ends the transfer.
public struct DeferredSnapshot: AsyncSequence, Sendable {
    public struct Iterator: AsyncIteratorProtocol {
        let member: EtcdClient
        var pieces: SnapshotStream.Iterator?

        public mutating func next() async throws(EtcdError) -> SnapshotChunk? {
            if pieces == nil { pieces = try await member.snapshot().makeAsyncIterator() }
            return try await pieces?.next()
        }

        public mutating func next(isolation actor: isolated (any Actor)?) async throws(EtcdError) -> SnapshotChunk? {
            try await next()
        }
    }

    public typealias Element = SnapshotChunk
    public typealias Failure = EtcdError

    private let member: EtcdClient

    public init(of member: EtcdClient) { self.member = member }

    public func makeAsyncIterator() -> Iterator { Iterator(member: member) }
}
