import Model
import Synchronization

/// What a controller has stored in remote storages, or read from them, within the last day.
///
/// It saves requests and downloads. An entry counts only while a listing shows its object unchanged.
package final class StorageMemory: Sendable {
    /// Values by the place of their object, which are forgotten after a day.
    private struct Shelf<Item: Sendable> {
        private var items: [String: (item: Item, time: ContinuousClock.Instant)] = [:]
        private var cleared: ContinuousClock.Instant = .now

        subscript(place: String) -> Item? {
            get { items[place].flatMap { .now - $0.time < StorageMemory.age ? $0.item : nil } }
            set {
                let now: ContinuousClock.Instant = .now
                if now - cleared > StorageMemory.age / 24 {
                    (items, cleared) = (items.filter { now - $0.value.time < StorageMemory.age }, now)
                }
                items[place] = nil
                if let newValue, items.count < StorageMemory.mostItems { items[place] = (newValue, now) }
            }
        }
    }

    private typealias Receipt = (name: LogSegmentName, byteCount: Int, times: SegmentTimes)

    private static let age: Duration = .seconds(86_400)
    private static let mostItems: Int = 10_000
    /// More segments than a log stores between two checks.
    private static let mostReceipts: Int = 1000
    private static let largestManifest: Int = 8 << 10

    private let manifests: Mutex<Shelf<(object: StoredObject, bytes: [UInt8])>> = Mutex(Shelf())
    private let proofs: Mutex<Shelf<Timestamp>> = Mutex(Shelf())
    private let receipts: Mutex<Shelf<[Receipt]>> = Mutex(Shelf())

    package init() {}

    private static func place(_ key: ObjectKey, _ storage: any BackupStorage) -> String {
        "\(storage.location) \(storage.address(of: key))"
    }

    /// The bytes of a listed manifest; nil if it must be read.
    func manifest(_ object: StoredObject, in storage: any BackupStorage) -> [UInt8]? {
        manifests.withLock { $0[Self.place(object.key, storage)] }.flatMap { $0.object == object ? $0.bytes : nil }
    }

    func noteManifest(_ bytes: [UInt8], of object: StoredObject, in storage: any BackupStorage) {
        guard bytes.count <= Self.largestManifest else { return }
        manifests.withLock { $0[Self.place(object.key, storage)] = (object, bytes) }
    }

    /// Whether all bytes of a backup were right, at a time after its objects were written.
    func isProven(_ backup: ObjectKey, written: Timestamp, in storage: any BackupStorage) -> Bool {
        proofs.withLock { $0[Self.place(backup, storage)] }.map { written <= $0 } ?? false
    }

    func noteProof(of backup: ObjectKey, begun: Timestamp, in storage: any BackupStorage) {
        proofs.withLock { $0[Self.place(backup, storage)] = begun }
    }

    /// Forgets a backup of which a read has failed.
    func forget(_ backup: ObjectKey, in storage: any BackupStorage) {
        let manifest: ObjectKey = ObjectKey(directory: backup.components, name: BackupID.manifestName)
        proofs.withLock { $0[Self.place(backup, storage)] = nil }
        manifests.withLock { $0[Self.place(manifest, storage)] = nil }
    }

    /// Notes a segment that the storage has confirmed, unless its times need a closer reading.
    func noteStored(_ segment: LogSegment, byteCount: Int, in log: ChangeLog) {
        let times: SegmentTimes = SegmentTimes(segment)
        guard times.isRegular, let key = try? log.place() else { return }
        let (place, receipt): (String, Receipt) = (Self.place(key, log.storage), (segment.name, byteCount, times))
        receipts.withLock { $0[place] = ($0[place] ?? []).suffix(Self.mostReceipts) + [receipt] }
    }

    /// The times of the listed segments that have the size with which they were stored; each is given once.
    package func takeReceipts(for index: SegmentIndex, of log: ChangeLog) -> [LogSegmentName: SegmentTimes] {
        guard let key = try? log.place(), let end = index.end else { return [:] }
        let place: String = Self.place(key, log.storage)
        let all: [Receipt] = receipts.withLock { shelf in
            let all: [Receipt] = shelf[place] ?? []
            shelf[place] = all.filter { $0.name.through > end }
            return all
        }
        return Dictionary(
            all.filter { index.object(of: $0.name)?.byteCount == $0.byteCount }.map { ($0.name, $0.times) }
        ) { $1 }
    }
}
