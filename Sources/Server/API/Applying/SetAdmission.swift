import Model
import Store

/// Merges, authorises and admits all records of a set, each as if the others were already written or deleted.
struct SetAdmission: Sendable {
    /// The deletion of a record that has left the set.
    struct Removal: Sendable {
        let record: Record
        let warnings: [String]
        let effects: [RecordEffect]
    }

    /// How many records are checked at once; some rules wait for a storage or a cluster.
    private static let width: Int = 8

    private let merge: ManifestMerge
    /// The records that the user may write, in the order of their kinds.
    private(set) var drafts: [ManifestDraft] = []
    private(set) var removals: [Removal] = []
    private(set) var retained: [(id: RecordID, warning: String)] = []
    private(set) var mistakes: SetMistakes = SetMistakes()

    private var request: ApplyRequest { merge.request }

    /// Checks a set.
    ///
    /// - Throws: The failures of the server; mistakes of the set are collected.
    init(_ merge: ManifestMerge, _ kinds: KindIndex) async throws(APIStatus) {
        self.merge = merge
        let named: [NamedManifest] = try await name(kinds)
        let merged: [Result<ManifestDraft, APIStatus>] = await Self.each(named) { (source) async throws(APIStatus) in
            try await merge.draft(source)
        }
        for (source, result) in zip(named, merged) {
            if let draft = try mistakes.value(of: result, source) { drafts.append(draft) }
        }
        let pruned: [Record] = request.prune.isEmpty ? [] : try await prune(named, kinds)
        // Other rules use what a record names, so they must not see a record that reaches beyond the user's rights.
        try await confine(in: try view(without: pruned))
        try await admit(pruned, in: try view(without: pruned))
    }

    /// Reads the names of the manifests, and adds the missing namespaces that the user may create.
    private mutating func name(_ kinds: KindIndex) async throws(APIStatus) -> [NamedManifest] {
        var named: [NamedManifest] = []
        var first: [RecordID: Int] = [:]
        for (index, document) in request.manifests.enumerated() {
            let source: NamedManifest
            do throws(APIStatus) {
                source = try NamedManifest(document, at: index, kinds)
            } catch {
                try mistakes.add(error, at: index, PlannedName())
                continue
            }
            if let earlier = first[source.id], !source.id.name.isEmpty {
                mistakes.add(source, repeating: earlier)
                continue
            }
            first[source.id] = index
            named.append(source)
        }
        let mayCreate: Bool = merge.rights.allow(AccessAttributes(.create, Namespace.kind))
        for name in Set(request.namespaces).sorted() where mayCreate {
            let source: NamedManifest = try NamedManifest(Namespace(name: name).document, at: nil, kinds)
            guard first[source.id] == nil, try await merge.records.store.unmaskedRecord(source.id) == nil else {
                continue
            }
            named.insert(source, at: 0)
        }
        let byKind: [Kind: [NamedManifest]] = Dictionary(grouping: named, by: \.id.kind)
        return kinds.all.flatMap { byKind[$0.kind] ?? [] }
    }

    /// Returns the records that have left the set, and that the user may delete.
    private mutating func prune(_ named: [NamedManifest], _ kinds: KindIndex) async throws(APIStatus) -> [Record] {
        var listed: Set<AccessAttributes> = []
        for source in named where source.id.kind != Namespace.kind {
            mistakes.add(Self.problems(pruning: source, by: request.prune), source)
            let list: AccessAttributes = AccessAttributes(.list, source.id.kind, namespace: source.id.namespace)
            if listed.insert(list).inserted,
                let refusal = merge.rights.access.refusal(of: list, to: merge.rights.requester)
            {
                try mistakes.add(refusal, source)
            }
        }
        let leftovers: Leftovers = try await Leftovers(of: named.map(\.id), drafts, merge, kinds)
        retained = leftovers.retained
        var pruned: [Record] = []
        for record in leftovers.pruned {
            do throws(APIStatus) {
                try merge.rights.require(.delete, record.id)
                try merge.records.removal.requireUnreserved(record.id)
                pruned.append(record)
            } catch {
                try mistakes.add(error, pruning: record.id)
            }
        }
        let going: Set<String> = Set(pruned.compactMap { $0.document[path: "metadata", "uid"]?.string })
        let storage: DestinationStorage = DestinationStorage(drafts, pruning: pruned)
        for draft in drafts {
            mistakes.add(storage.problems(of: draft), draft.source)
            let owners: Set<String> = (draft.document ?? draft.current).map(Leftovers.owners) ?? []
            guard !owners.isEmpty, owners.isSubset(of: going) else { continue }
            let message: String =
                "the record would be deleted with its owner, which has left the folder; keep the owner"
            mistakes.add([FieldProblem("metadata.ownerReferences", .forbidden, message)], draft.source)
        }
        return pruned
    }

    /// The problems of a manifest whose record the next apply would not find again.
    private static func problems(pruning source: NamedManifest, by labels: [String: String]) -> [FieldProblem] {
        guard !source.isNameGenerated else {
            return [
                FieldProblem(
                    "metadata.generateName", .forbidden, "cannot be used with --prune: each apply creates a new record")
            ]
        }
        return labels.sorted { $0.key < $1.key }
            .filter { source.document[path: "metadata", "labels", $0.key]?.string != $0.value }
            .map { label in
                FieldProblem(
                    "metadata.labels", .required,
                    "must contain \(label.key): \(label.value), because --prune selects records by it")
            }
    }

    /// The store after the set; a draft with a mask that stands for no value is a mistake, and is dropped.
    private mutating func view(without pruned: [Record]) throws(APIStatus) -> ProposedSet {
        var writes: [ProposedWrite] = pruned.map(ProposedWrite.delete)
        var valid: [ManifestDraft] = []
        for draft in drafts {
            do throws(APIStatus) {
                if let document = draft.document {
                    writes.append(draft.write(try merge.unmasked(document, of: draft)))
                }
                valid.append(draft)
            } catch {
                try mistakes.add(error, draft.source)
            }
        }
        drafts = valid
        return ProposedSet(writes)
    }

    private mutating func confine(in view: ProposedSet) async throws(APIStatus) {
        let records: RecordEndpoint = merge.records
        let before: [ManifestDraft] = drafts
        let results: [Result<ManifestDraft, APIStatus>] = await view.inForce {
            await Self.each(before) { (given) async throws(APIStatus) in
                guard let document = given.document else { return given }
                var draft: ManifestDraft = given
                draft.document = .some(
                    try await records.confined(document, replacing: given.current, given.source.target))
                return draft
            }
        }
        drafts = []
        for (given, result) in zip(before, results) {
            if let draft = try mistakes.value(of: result, given.source) { drafts.append(draft) }
        }
    }

    private mutating func admit(_ pruned: [Record], in view: ProposedSet) async throws(APIStatus) {
        let records: RecordEndpoint = merge.records
        let parameters: WriteParameters = WriteParameters(manager: request.manager, isDryRun: request.isDryRun)
        let before: [ManifestDraft] = drafts
        let results: [Result<ManifestDraft, APIStatus>] = await view.inForce {
            await Self.each(before) { (given) async throws(APIStatus) in
                guard let document = given.document else { return given }
                var draft: ManifestDraft = given
                draft.warnings = try await records.admit(
                    document, replacing: given.current, given.source.target.kind, parameters)
                draft.effects = await records.admission.effects(document, given.current, given.id.kind)
                return draft
            }
        }
        // A refused record stays in the set, so that the records which need it get no problems of their own.
        for (place, result) in results.enumerated() {
            if let draft = try mistakes.value(of: result, before[place].source) { drafts[place] = draft }
        }
        let deletions: [Result<Removal, APIStatus>] = await view.inForce {
            await Self.each(pruned) { (record) async throws(APIStatus) in
                let document: Value = records.store.shown(record).document
                if let why = try await records.removal.objection(toRemoving: document, of: record.id.kind) {
                    throw APIStatus(.forbidden, "has left the manifests, but cannot be pruned: \(why)")
                }
                return Removal(
                    record: record, warnings: await records.admission.removalWarnings(document, record.id.kind),
                    effects: await records.admission.effects(.none, document, record.id.kind))
            }
        }
        for (record, result) in zip(pruned, deletions) {
            switch result {
            case .success(let removal): removals.append(removal)
            case .failure(let refusal):
                try mistakes.add(refusal, pruning: record.id)
                removals.append(Removal(record: record, warnings: [], effects: []))
            }
        }
    }

    /// Runs a step for all items, several at once, and returns the results in the order of the items.
    static func each<Item: Sendable, Output: Sendable>(
        _ items: [Item], _ step: @escaping @Sendable (Item) async throws(APIStatus) -> Output
    ) async -> [Result<Output, APIStatus>] {
        typealias Placed = (place: Int, result: Result<Output, APIStatus>)
        return await withTaskGroup(of: [Placed].self) { group in
            for start in 0..<min(width, items.count) {
                group.addTask {
                    var results: [Placed] = []
                    for place in stride(from: start, to: items.count, by: width) {
                        do throws(APIStatus) {
                            guard !Task.isCancelled else { throw .clientLeft }
                            results.append((place, .success(try await step(items[place]))))
                        } catch {
                            results.append((place, .failure(error)))
                        }
                    }
                    return results
                }
            }
            var all: [Placed] = []
            for await results in group { all += results }
            return all.sorted { $0.place < $1.place }.map(\.result)
        }
    }
}

extension ManifestDraft {
    /// The write that stores a document with all its values.
    func write(_ document: Value) -> ProposedWrite {
        stored.map { .update($0, to: document) } ?? .create(document, as: id)
    }
}
