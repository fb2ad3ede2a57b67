import Archive
import Model
import Plans
import Synchronization
import TestSupport

/// What a day of change log leaves: a write each second, a segment every 5 seconds, and a backup each hour.
///
/// The segments are generated. The controller's plan and merger work on them, and their waits pass in generated time.
struct MergeBenchmark {
    let options: BenchOptions

    init(_ options: BenchOptions) { self.options = options }

    private static let cluster = ClusterIncarnation(namespace: "default", name: "orders", incarnation: "bench")
    private static let day: Int64 = 86_400

    /// Runs it and returns a table.
    func run() async throws -> String {
        // Only counts are measured, and a disk would need minutes to sync each object.
        let directory = "/dev/shm/lodestone-merge-\(uniqueName())"
        defer { removeTree(directory) }
        let storage = try DirectoryStorage(path: directory)
        let counted = CountingStorage(storage)
        let log = ChangeLog(of: Self.cluster, in: storage, form: StoredForm(compression: .zstd))
        let merger = LogMerger(of: Self.cluster, in: counted, keys: nil)
        var (revision, most): (Int64, Int) = (0, 0)
        func record(until end: Int64) async throws {
            while revision < end {
                let segment = SampleSegment(of: Self.cluster, after: revision, through: revision + 5, valueSize: 300)
                try await log.store(segment.name, segment.bytes)
                revision += 5
            }
            most = max(most, try await log.segments().count)
        }
        var backups: [Int64] = [0]
        for hour in stride(from: 3600, through: Self.day, by: 3600) {
            try await record(until: hour)
            backups.append(hour)
            var merge = LogMerge(MergeOrder(between: backups))
            while let action = merge.next {
                if case .wait(let time) = action { try await record(until: revision + time.components.seconds) }
                merge.take(try await Self.answer(action, with: merger))
            }
        }
        let left = try await log.index().filter { $0.name.through <= Self.day }
        var revisions = 0
        for (name, object) in left { revisions += try await log.read(name, at: object.key).entries.count }
        guard revisions == Self.day else { throw BenchError("the merged log has \(revisions) revisions") }
        var table = Table("a day of change log", "count")
        table.add("segments that were recorded", Text.grouped(Int(Self.day) / 5))
        table.add("objects that they leave", Text.grouped(left.count))
        table.add("most objects at one time", Text.grouped(most))
        for (call, count) in counted.calls.withLock({ $0 }).sorted(by: { $0.key < $1.key }) {
            table.add("\(call) for merging", Text.grouped(count))
        }
        return "A write of 300 bytes each second, a segment every 5 s, and a backup each hour.\n\n\(table.text)"
    }

    private static func answer(_ action: LogMerge.Action, with merger: LogMerger) async throws -> LogMerge.Answer {
        switch action {
        case .wait: break
        case .list:
            return .listed(
                try await merger.list().map {
                    MergeOrder.Object(
                        $0.name, $0.revisions, byteCount: $0.object.byteCount, isMerged: $0.isMerged,
                        isSealed: $0.isSealed, isArchived: $0.object.isArchived)
                })
        case .readLock(let name): return .lock(isHeld: try await merger.isLocked(name))
        case .merge(let parts):
            let (count, proof) = try await merger.merge(parts)
            return .merged(count: count, proof: proof)
        case .release(let parts, let name, let digest): try await merger.release(parts, of: name, digest: digest)
        }
        return .done
    }
}

/// Counts the calls to a storage, by their kind.
private final class CountingStorage: BackupStorage {
    let calls = Mutex<[String: Int]>([:])
    private let inner: DirectoryStorage

    init(_ inner: DirectoryStorage) { self.inner = inner }

    private func counting(_ kind: String) -> DirectoryStorage {
        calls.withLock { $0[kind, default: 0] += 1 }
        return inner
    }

    var location: String { inner.location }
    func address(of key: ObjectKey) -> String { inner.address(of: key) }
    func stage(_ key: ObjectKey) async throws -> StagingFile { try await inner.stage(key) }
    func publish(_ file: StagingFile, as key: ObjectKey) async throws -> StoredObject {
        try await counting("writes").publish(file, as: key)
    }
    func read(_ key: ObjectKey) async throws -> ByteStream { try await counting("reads").read(key) }
    func list(below key: ObjectKey) async throws -> [StoredObject] { try await counting("listings").list(below: key) }
    func delete(_ key: ObjectKey) async throws { try await counting("deletions").delete(key) }
    func keptUntil(_ key: ObjectKey) async throws -> Timestamp? { try await counting("reads of locks").keptUntil(key) }
    func localPath(of key: ObjectKey) async throws -> String? { try await inner.localPath(of: key) }
    func removeLeftovers(below key: ObjectKey) async throws -> Int { try await inner.removeLeftovers(below: key) }
}
