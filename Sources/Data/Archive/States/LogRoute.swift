/// The part of a change log that a state needs after its backup.
package struct LogRoute: Sendable, Equatable {
    /// The segments with its changes, in order.
    package let segments: [LogSegmentName]
    /// The next segment, which notes a lease that was granted just before; the state does not fail without it.
    private let following: LogSegmentName?
    /// The listing that has their objects.
    let index: SegmentIndex

    /// Finds the route from the revision of a backup to another one; nil if the log has a gap between them.
    init?(from base: Int64, to revision: Int64, in index: SegmentIndex) {
        guard let chain = index.chain(from: base, through: revision) else { return nil }
        segments = chain
        following = chain.last.flatMap { index.holder(of: $0.through + 1) }
        self.index = index
    }

    /// The sizes of the objects that a reader of the route needs, by their names in the log.
    package var sizes: [String: Int] {
        let objects: [StoredObject] = (segments + [following].compactMap(\.self)).compactMap(index.object(of:))
        return Dictionary(objects.map { ($0.key.components.last ?? "", $0.byteCount) }, uniquingKeysWith: max)
    }

    /// Passes on the plain bytes of the segments, and of the following one if it is intact.
    func read(from log: ChangeLog, _ take: (LogSegmentName, [UInt8]) async throws -> Void) async throws {
        let reader: SegmentReader = SegmentReader(segments, in: index, of: log)
        while let (name, bytes) = try await reader.nextBytes() { try await take(name, bytes) }
        guard let following, let bytes = try? await SegmentReader([following], in: index, of: log).nextBytes()?.bytes,
            (try? log.verify(bytes, as: following, selecting: .times, isProven: false)) != nil
        else { return }
        try await take(following, bytes)
    }
}
