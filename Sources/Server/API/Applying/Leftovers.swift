import Model
import Store

/// The records that have left a set of manifests, as far as the user may list them.
struct Leftovers: Sendable {
    /// The records to delete, those that refer to others first.
    private(set) var pruned: [Record] = []
    /// The records that stay, each with the reason.
    private(set) var retained: [(id: RecordID, warning: String)] = []

    /// No records, for a set that does not prune.
    init() {}

    /// Finds the leftovers.
    ///
    /// - Parameters:
    ///   - named: The records of all manifests.
    ///   - drafts: The manifests that could be merged.
    ///   - merge: The request, and the store and rights of its user.
    ///   - kinds: The kinds of the server.
    /// - Throws: The errors of the store.
    init(of named: [RecordID], _ drafts: [ManifestDraft], _ merge: ManifestMerge, _ kinds: KindIndex)
        async throws(APIStatus)
    {
        let request: ApplyRequest = merge.request
        let present: Set<RecordID> = Set(named)
        var found: [(record: Record, candidate: FolderPruning.Candidate)] = []
        for kind in kinds.all.reversed().map(\.kind) {
            // The manifest of a namespace needs no labels.
            let query: StoreQuery = StoreQuery(
                kind, labels: kind == Namespace.kind ? LabelSelector() : LabelSelector(matching: request.prune))
            for record in try await Self.list(query, merge) where !present.contains(record.id) {
                if let candidate = Self.candidate(record, request) { found.append((record, candidate)) }
            }
        }
        let pruning: FolderPruning = FolderPruning(
            named, noted: request.folderIDs(in: drafts), among: found.map(\.candidate))
        for (record, candidate) in found
        where merge.rights.allow(AccessAttributes(.list, record.id.kind, namespace: record.id.namespace)) {
            let id: RecordID = record.id
            switch pruning.verdict(on: candidate) {
            case .ofAnotherFolder: continue
            case .unknown:
                retain(id, "it has the labels of the selector, but may belong to another folder")
            case .left where id.kind != Namespace.kind: pruned.append(record)
            case .left:
                if named.contains(where: { $0.namespace == id.name }) {
                    retained.append((id, "is not pruned: the folder still has records in it"))
                } else if try await hasOtherRecords(in: id.name, merge, kinds) {
                    retain(id, "it has records that were not in the folder")
                } else {
                    pruned.append(record)
                }
            }
        }
    }

    private mutating func retain(_ id: RecordID, _ reason: String) {
        let metadata: ObjectMeta = ObjectMeta(name: id.name, namespace: id.namespace)
        let delete: ShellCommand = metadata.command("delete \(id.kind.singular) \(id.name)")
        retained.append((id, "is not pruned: \(reason); to delete it, run \(delete)"))
    }

    private static func list(_ query: StoreQuery, _ merge: ManifestMerge) async throws(APIStatus) -> [Record] {
        try await answering { () async throws(StoreError) in try await merge.records.store.list(query) }.records
    }

    /// Returns nil for a record that is not one of an apply with this selector and manager.
    private static func candidate(_ record: Record, _ request: ApplyRequest) -> FolderPruning.Candidate? {
        let document: Value = record.document
        let isNamespace: Bool = record.id.kind == Namespace.kind
        guard document[path: "metadata", "deletionTimestamp"] == nil, owners(of: document).isEmpty,
            !isNamespace || record.id.name != "default"
        else { return nil }
        let applied: AppliedFields = AppliedFields(of: document)
        if let folder = applied.folder, folder.selector != request.selector { return nil }
        // `lodestone restore` gives a new cluster the labels of its source, under the manager of release 1.3's apply.
        if !applied.isNoted, document[path: "spec", "restore"] != .none { return nil }
        let keys: Set<String> = applied.keys(in: "labels", appliedBy: request.owner)
        let hasLabels: Bool = request.prune.allSatisfy { key, value in
            keys.contains(key) && document[path: "metadata", "labels", key]?.string == value
        }
        guard hasLabels || isNamespace && applied.folder != nil else { return nil }
        return FolderPruning.Candidate(id: record.id, folder: applied.folder?.id, isNoted: applied.isNoted)
    }

    /// The UIDs of the owners of a record.
    static func owners(of record: Value) -> Set<String> {
        Set((record[path: "metadata", "ownerReferences"]?.array ?? []).compactMap { $0["uid"]?.string })
    }

    /// Whether a namespace has records that would stay without its deletion; events do not count.
    private func hasOtherRecords(
        in namespace: String, _ merge: ManifestMerge, _ kinds: KindIndex
    ) async throws(APIStatus) -> Bool {
        var rest: [Value] = []
        for kind in kinds.all.map(\.kind) where kind.isNamespaced && kind != Event.kind {
            rest += try await Self.list(StoreQuery(kind, namespace: namespace), merge).map(\.document)
        }
        var going: Set<String> = Set(
            pruned.filter { $0.id.namespace == namespace }.compactMap { $0.document[path: "metadata", "uid"]?.string })
        while true {
            let before: Int = rest.count
            rest = rest.filter { record in
                let uid: String = record[path: "metadata", "uid"]?.string ?? ""
                let owners: Set<String> = Self.owners(of: record)
                guard
                    going.contains(uid) || record[path: "metadata", "deletionTimestamp"] != nil
                        || !owners.isEmpty && owners.isSubset(of: going)
                else { return true }
                going.insert(uid)
                return false
            }
            if rest.count == before { return !rest.isEmpty }
        }
    }
}

extension ApplyRequest {
    /// The manager whose records this request can prune.
    var owner: String { isServerSide ? manager : AppliedFields.program }

    /// The labels for pruning, in a form that does not depend on their order.
    var selector: String { prune.map { "\($0.key)=\($0.value)" }.sorted().joined(separator: ",") }

    /// The IDs of folders that stored records note for the selector.
    func folderIDs(in drafts: [ManifestDraft]) -> [RecordID: String] {
        let selector: String = selector
        var ids: [RecordID: String] = [:]
        for draft in drafts {
            if let folder = draft.applied.folder, folder.selector == selector { ids[draft.id] = folder.id }
        }
        return ids
    }
}
