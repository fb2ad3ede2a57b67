import Model
import Store

/// Decides which records have left a folder.
///
/// Several folders can have the same selector in different namespaces. So each apply that prunes notes the ID of its
/// folder in its records, and the next one learns the ID from the records that are still in the folder. Several IDs
/// prove nothing, because records may have come from a folder that still exists.
struct FolderPruning {
    /// A record that an apply with this selector and manager has written, and that has no manifest now.
    struct Candidate {
        let id: RecordID
        /// The ID of its folder; nil if no apply with `--prune` has noted one.
        let folder: String?
        /// False if release 1.3 has applied it, or a command has created it.
        let isNoted: Bool
    }

    enum Verdict {
        case left
        case ofAnotherFolder
        /// Nothing proves that it was in this folder.
        case unknown
    }

    private let kinds: Set<Kind>
    /// The namespaces in which the folder has records.
    private let namespaces: Set<String>
    /// The namespaces that the folder has a manifest of.
    private let declared: Set<String>
    /// Whether none of the folder's records notes an ID.
    private let isNew: Bool
    private var folders: Set<String>
    private var hasNeighbour: Bool = false

    /// Creates the rules for a folder.
    ///
    /// - Parameters:
    ///   - manifests: The records that the folder has now.
    ///   - noted: The IDs that these records note for this selector.
    ///   - candidates: All records that may have left it.
    init(_ manifests: [RecordID], noted: [RecordID: String], among candidates: [Candidate]) {
        kinds = Set(manifests.map(\.kind))
        namespaces = Set(manifests.filter(\.kind.isNamespaced).map(\.namespace))
        declared = Set(manifests.filter { $0.kind == Namespace.kind }.map(\.name))
        folders = Self.ids(in: noted, of: manifests)
        isNew = folders.isEmpty
        // All records may have got new names at once.
        if isNew { folders = Set(candidates.filter(isBesideItsKind).compactMap(\.folder)) }
        hasNeighbour = candidates.contains { $0.id.kind.isNamespaced && verdict(on: $0) != .left }
    }

    /// The IDs that count for a folder.
    ///
    /// Two folders can both contain a namespace or a role, so such records count only if there are no others.
    static func ids(in noted: [RecordID: String], of manifests: [RecordID]) -> Set<String> {
        let hasNamespaced: Bool = manifests.contains(where: \.kind.isNamespaced)
        return Set(noted.filter { $0.key.kind.isNamespaced == hasNamespaced }.values)
    }

    /// Whether the folder has manifests of this kind, and in this namespace; no other folder can have such records.
    private func isBesideItsKind(_ candidate: Candidate) -> Bool {
        let id: RecordID = candidate.id
        guard kinds.contains(id.kind) else { return false }
        return id.kind.isNamespaced
            ? namespaces.contains(id.namespace) : namespaces.isEmpty && id.kind != Namespace.kind
    }

    func verdict(on candidate: Candidate) -> Verdict {
        let id: RecordID = candidate.id
        if id.kind.isNamespaced, isBesideItsKind(candidate) { return .left }
        if let folder = candidate.folder {
            if folders.contains(folder) { return folders.count == 1 ? .left : .unknown }
            return isNew && namespaces.contains(id.namespace) ? .unknown : .ofAnotherFolder
        }
        guard id.kind.isNamespaced else {
            return !hasNeighbour && (candidate.isNoted || kinds.contains(id.kind)) ? .left : .unknown
        }
        let isInReach: Bool = namespaces.contains(id.namespace) || declared.contains(id.namespace)
        return candidate.isNoted && isInReach ? .left : .unknown
    }
}
