import Synchronization
import System

/// Finds a segment that was merged or sealed after a reader had listed it.
///
/// The reader gets the bytes that the listed object had, so it continues as if nothing had moved.
final class MovedSegments: Sendable {
    /// The last listing, and the segments in the last object: a reader asks for the other parts next.
    private let objects: Mutex<SegmentIndex> = Mutex(SegmentIndex())
    private let held: Mutex<[LogSegmentName: [UInt8]]> = Mutex([:])
    private let turns: Limiter = Limiter(limit: 1)

    /// The verified plain bytes of a segment that is no longer at a key; nil if the log does not have it.
    func bytes(of name: LogSegmentName, formerlyAt key: ObjectKey, in log: ChangeLog) async throws -> [UInt8]? {
        try await turns.run {
            if let bytes = held.withLock({ $0[name] }) { return bytes }
            if let bytes = try await search(name, besides: key, in: log) { return bytes }
            // Otherwise each segment of a lost or pruned part would cost a listing of the log.
            let isKnownLost: Bool = objects.withLock { name.through <= $0.end ?? 0 && $0.containing(name).isEmpty }
            guard !isKnownLost else { return nil }
            let present: SegmentIndex = try await log.index()
            objects.withLock { $0 = present }
            return try await search(name, besides: key, in: log)
        }
    }

    private func search(_ name: LogSegmentName, besides former: ObjectKey, in log: ChangeLog) async throws -> [UInt8]? {
        for (holder, object) in objects.withLock(\.self).containing(name) where object.key != former {
            // Neither a merge nor a sealing takes the encryption away.
            guard ObjectSealer.isSealed(object.key) || !ObjectSealer.isSealed(former) else { continue }
            do {
                let bytes: [UInt8] = try await log.plainBytes(at: object.key)
                let segment: LogSegment = try log.verify(bytes, as: holder)
                if holder == name { return bytes }
                let parts: [LogSegmentName: [UInt8]] = try MergedSegment.parts(of: segment, bytes)
                held.withLock { $0 = parts }
                if let part = parts[name] { return part }
            } catch let error as ArchiveError where error.code == .notFound {
                // It has moved too, which a new listing shows.
            }
        }
        return nil
    }
}
