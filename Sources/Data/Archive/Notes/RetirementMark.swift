import Threads

/// The objects beside the incarnations of a cluster that say whether a migration has retired one of them.
///
/// Only their names count: `retirement-INCARNATION-NUMBER`. Each one reverses the one before, so an odd highest number
/// means retired. None is ever deleted, because a storage may be append-only.
package enum RetirementMark {
    /// Whether the objects of a cluster show an incarnation as retired.
    static func isSet(for incarnation: String, among objects: [ObjectKey]) -> Bool {
        !lastNumber(of: incarnation, among: objects).isMultiple(of: 2)
    }

    /// Stores whether an incarnation is retired, unless the storage already shows that.
    ///
    /// - Throws: `ArchiveError`.
    package static func store(_ isRetired: Bool, for id: ClusterIncarnation, in storage: any BackupStorage) async throws
    {
        let folder: NoteFolder = NoteFolder(storage: storage, namespace: id.namespace, cluster: id.name, keys: nil)
        let objects: [ObjectKey] = try await folder.objects()
        guard isSet(for: id.incarnation, among: objects) != isRetired else { return }
        let name: String = "\(prefix(of: id.incarnation))\(lastNumber(of: id.incarnation, among: objects) + 1)"
        let key: ObjectKey = try ObjectKey([id.namespace, id.name, name])
        let text: String = isRetired ? "a migration has retired the cluster\n" : "the cluster serves again\n"
        try await BlockingTask.run { try await storage.store(Array(text.utf8), as: key) }
    }

    private static func prefix(of incarnation: String) -> String { "retirement-\(incarnation)-" }

    private static func lastNumber(of incarnation: String, among objects: [ObjectKey]) -> Int {
        let prefix: String = prefix(of: incarnation)
        return NoteFolder.notes(named: prefix, among: objects)
            .compactMap { Int32($0.components[2].dropFirst(prefix.count)).map(Int.init) }.max() ?? 0
    }
}
