import Model

/// Looks for one stored object that the current key does not open.
///
/// It reads the beginning of each backup and undo record. A log and the deleted versions can be 100,000 objects, so of
/// these it reads only the ends. A former key is there: what a sealing has left is older than what it has written, and
/// what a copy has got late has the lowest revisions.
struct FormerKeySearch {
    private typealias Item = (object: StoredObject, version: FormerVersion?)

    private let objects: ClusterObjects
    private let sealer: ObjectSealer

    init(_ objects: ClusterObjects, keys: BackupKeyring) {
        (self.objects, sealer) = (objects, ObjectSealer(keys: keys))
    }

    func run(_ present: [StoredObject], _ deleted: [FormerVersion], into exposure: inout Exposure) async throws {
        let own: [Item] = present.filter { objects.followsKey($0.key) }.map { ($0, nil) }
        let versions: [Item] = deleted.filter { objects.followsKey($0.object.key) }.map { ($0.object, $0) }
        for item in own.filter({ !Self.isOfLog($0) }) + Self.ends(of: own.filter(Self.isOfLog))
            + Self.ends(of: versions)
        {
            do {
                guard try await sealer.hasFormerKey(read(item)) else { continue }
                exposure.withFormerKey =
                    (item.version == nil ? "" : "a deleted version of ") + objects.storage.address(of: item.object.key)
                return
            } catch let error as ArchiveError {
                // Retention may have removed it.
                guard error.code != .notFound else { continue }
                exposure.keyDoubt = "\(error)"
                if error.isRetryable { return }
            }
        }
    }

    private func read(_ item: Item) async throws -> ByteStream {
        guard let version = item.version, let bucket = objects.storage as? any VersionedStorage else {
            return try await objects.storage.read(item.object.key)
        }
        return try await bucket.read(version)
    }

    private static func isOfLog(_ item: Item) -> Bool { item.object.key.directory.last == ChangeLog.place }

    /// The first by name, the oldest and the newest item of each incarnation and form of name.
    private static func ends(of items: [Item]) -> [Item] {
        let groups: [String: [Item]] = Dictionary(grouping: items) { item in
            let names: [String] = item.object.key.components
            return "\(names[2]) \(names.last?.drop { $0 != "." } ?? "")"
        }
        return groups.sorted { $0.key < $1.key }.flatMap { _, group -> [Item] in
            let ends: [Item?] = [
                group.min { $0.object.key < $1.object.key }, group.min { $0.object.modified < $1.object.modified },
                group.max { $0.object.modified < $1.object.modified },
            ]
            return ends.compactMap(\.self)
        }
    }
}
