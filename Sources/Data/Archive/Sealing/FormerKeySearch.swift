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
    private var singles: [Item] = []
    /// The first by name, the oldest and the newest item of each incarnation and form of name.
    private var ends: [String: [Item]] = [:]

    init(_ objects: ClusterObjects, keys: BackupKeyring) {
        (self.objects, sealer) = (objects, ObjectSealer(keys: keys))
    }

    /// Takes the next object or deleted version of a listing.
    mutating func add(_ object: StoredObject, version: FormerVersion?) {
        guard objects.followsKey(object.key) else { return }
        let (item, names): (Item, [String]) = ((object, version), object.key.components)
        guard version != nil || object.key.directory.last == ChangeLog.place else { return singles.append(item) }
        let group: String = "\(version != nil) \(names[2]) \(names.last?.drop { $0 != "." } ?? "")"
        var known: [Item] = ends[group] ?? [item, item, item]
        if object.key < known[0].object.key { known[0] = item }
        if object.modified < known[1].object.modified { known[1] = item }
        if object.modified > known[2].object.modified { known[2] = item }
        ends[group] = known
    }

    func run(into exposure: inout Exposure) async throws {
        for item in singles.sorted(by: { $0.object.key < $1.object.key })
            + ends.sorted(by: { $0.key < $1.key }).flatMap(\.value)
        {
            do {
                let address: String = objects.storage.address(of: item.object.key)
                guard try await sealer.hasFormerKey(read(item), at: address) else { continue }
                exposure.withFormerKey = (item.version == nil ? "" : "a deleted version of ") + address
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
        if let version = item.version, let versioned = objects.storage as? any VersionedStorage {
            return try await versioned.beginning(of: version)
        }
        return try await objects.storage.read(item.object.key, limit: ObjectSealer.headerLimit(of: item.object))
    }
}
