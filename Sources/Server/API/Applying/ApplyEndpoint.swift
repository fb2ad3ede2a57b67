import FoundationEssentials
import Model
import Store
import Transport

/// Applies a set of manifests: all of them, or none.
///
/// Every user may send a set. Each record needs the rights of the requests that would read and write it alone.
struct ApplyEndpoint: Sendable {
    let records: RecordEndpoint
    let rights: UserRights
    let kinds: KindIndex
    let audit: AuditLog?

    func respond(_ http: HTTPServerRequest, _ entry: inout AuditEntry) async throws(APIStatus) -> HTTPServerResponse {
        guard http.method == "POST" else { throw .methodNotAllowed }
        let merge: ManifestMerge = ManifestMerge(request: try Self.request(http), records: records, rights: rights)
        entry.isDryRun = merge.request.isDryRun
        for _ in 1...RecordEndpoint.attempts {
            guard let plan = try await attempt(merge, http) else { continue }
            return .json(bytes: plan.json(listing: "records", \.records))
        }
        throw APIStatus(
            .conflict,
            "other clients changed the records during each of \(RecordEndpoint.attempts) attempts, so nothing was "
                + "applied; run the command again")
    }

    private static func request(_ http: HTTPServerRequest) throws(APIStatus) -> ApplyRequest {
        // A client that asks for a dry run as for a single record must not change anything.
        guard http.query.isEmpty else {
            throw APIStatus(.badRequest, "\(ApplyRequest.path) has no query parameters; put the options into the body")
        }
        var decoding: Decoding = Decoding()
        guard let request = ApplyRequest.decode(try RequestBody.document(http), &decoding) else {
            let problems: [String] = decoding.problems.prefix(APIStatus.problemLimit).map(\.description)
            throw APIStatus(.badRequest, "the request is invalid: \(problems.joined(separator: "; "))")
        }
        let count: Int = request.manifests.count + request.namespaces.count
        if let excess = ApplyRequest.excess(count: count, bytes: http.body.count) {
            throw APIStatus(.requestEntityTooLarge, excess)
        }
        guard !request.manifests.isEmpty else { throw APIStatus(.badRequest, "the request has no manifests") }
        try WriteParameters.requireValid(manager: request.manager)
        return request
    }

    /// Plans the set, and commits it; returns nil if another client has changed one of its records meanwhile.
    private func attempt(_ merge: ManifestMerge, _ http: HTTPServerRequest) async throws(APIStatus) -> ApplyPlan? {
        let set: SetAdmission = try await SetAdmission(merge, kinds)
        var mistakes: SetMistakes = set.mistakes
        let folder: AppliedFields.Folder? = Self.folder(of: set.drafts, merge)
        var settled: [SettledDraft] = []
        let results: [Result<SettledDraft, APIStatus>] = await SetAdmission.each(set.drafts) {
            (draft) async throws(APIStatus) in try SettledDraft(draft, in: folder, merge)
        }
        for result in results { settled.append(try result.get()) }
        let written: [SettledDraft] = settled.filter { $0.write != nil }
        let writes: [ProposedWrite] = written.compactMap(\.write) + set.removals.map { .delete($0.record) }
        let entries: [AuditEntry] =
            written.map { entry($0.outcome == .created ? .create : merge.changeVerb, $0.draft.id, http) }
            + set.removals.map { entry(.delete, $0.record.id, http) }
        // The store finds further mistakes, such as a missing namespace or a full quota.
        let isTrial: Bool = merge.request.isDryRun || !mistakes.isEmpty
        let effects: [[RecordEffect]] = written.map(\.draft.effects) + set.removals.map(\.effects)
        switch try await records.store.commit(writes, effects: effects, isTrial: isTrial) {
        case .committed(let stored):
            guard mistakes.isEmpty else { break }
            if !isTrial { await audit?.add(entries) }
            let states: [RecordID: Record] = Dictionary(stored.map { ($0.id, $0) }) { first, _ in first }
            return try await plan(settled, set, states, writes, merge)
        case .refused(let failures):
            guard !failures.contains(where: { $0.value.isRace(for: writes[$0.key].id) }) else { return nil }
            for (place, failure) in failures.sorted(by: { $0.key < $1.key })
            where !mistakes.records.contains(writes[place].id) {
                if place < written.count {
                    try mistakes.add(failure, written[place].draft.source)
                } else {
                    try mistakes.add(APIStatus(failure), pruning: writes[place].id)
                }
            }
        case .interrupted(let places, let failure):
            await audit?.add(places.map { entries[$0] })
            throw APIStatus(
                .serviceUnavailable,
                "only \(places.count) of \(writes.count) changes were made; run the command again to complete them "
                    + "(the next part failed: \(failure))")
        }
        await log(refusalsOf: mistakes, merge, http)
        var plan: ApplyPlan = ApplyPlan()
        plan.problems = mistakes.problems
        return plan
    }

    /// The folder that the records of a set note; nil if it does not prune.
    ///
    /// Only records that the user may write pass their ID on, or the user could join a record to any other folder.
    /// Records of several folders get a new ID, because one of these folders may continue with its own.
    private static func folder(of drafts: [ManifestDraft], _ merge: ManifestMerge) -> AppliedFields.Folder? {
        guard !merge.request.prune.isEmpty else { return nil }
        let noted: [RecordID: String] = merge.request.folderIDs(in: drafts).filter { merge.mayWrite($0.key) }
        let ids: Set<String> = FolderPruning.ids(in: noted, of: drafts.map(\.id))
        let id: String? = ids.count == 1 ? ids.first : nil
        return AppliedFields.Folder(selector: merge.request.selector, id: id ?? UUID().uuidString.lowercased())
    }

    private func plan(
        _ settled: [SettledDraft], _ set: SetAdmission, _ states: [RecordID: Record], _ writes: [ProposedWrite],
        _ merge: ManifestMerge
    ) async throws(APIStatus) -> ApplyPlan {
        let request: ApplyRequest = merge.request
        let view: ProposedSet = ProposedSet(request.wantsRecords && request.isDryRun ? writes : [])
        var plan: ApplyPlan = ApplyPlan()
        for one in settled {
            var planned: PlannedRecord = one.planned(merge)
            if request.wantsRecords, var record = states[one.draft.id] ?? one.draft.stored {
                if request.isDryRun { record = try await preview(record, of: one.draft, in: view) }
                let document: Value = rights.shown(record)
                planned.result = .some(record.id.kind.isConfidential ? SecretMask.masked(document) : document)
            }
            plan.records.append(planned)
        }
        for removal in set.removals {
            var planned: PlannedRecord = PlannedRecord()
            planned.record = PlannedName(removal.record.id)
            planned.outcome = .pruned
            planned.effects = removal.effects
            planned.warnings = removal.warnings
            if request.isDryRun {
                planned.stored = .some(
                    ShownRecord.text(of: rights.shown(removal.record), removal.record.id.kind, .before, beside: .none))
            }
            plan.records.append(planned)
        }
        for (id, warning) in set.retained {
            var planned: PlannedRecord = PlannedRecord()
            planned.record = PlannedName(id)
            planned.outcome = .retained
            planned.warnings = [warning]
            plan.records.append(planned)
        }
        return plan
    }

    /// The record of a dry run, as a single one returns it.
    private func preview(
        _ record: Record, of draft: ManifestDraft, in view: ProposedSet
    ) async throws(APIStatus) -> Record {
        if let current = draft.current { return record.withVersion(of: current) }
        return try await answering { () async throws(StoreError) in
            try await view.inForce { () async throws(StoreError) in
                try await records.admission.preview(record.withVersion(.none))
            }
        }
    }

    // MARK: The audit log

    private func entry(_ verb: AccessVerb, _ id: RecordID, _ http: HTTPServerRequest) -> AuditEntry {
        var entry: AuditEntry = AuditEntry(http, at: records.now())
        entry.requester = rights.requester
        entry.action = AccessAttributes(verb, id)
        entry.status = verb == .create ? 201 : 200
        return entry
    }

    /// Logs the first refusals; one request must not push all other entries out of the files.
    private func log(refusalsOf mistakes: SetMistakes, _ merge: ManifestMerge, _ http: HTTPServerRequest) async {
        let entries: [AuditEntry] = mistakes.refusals.prefix(10).map { id, isDeletion, status in
            var entry: AuditEntry = entry(isDeletion ? .delete : merge.changeVerb, id, http)
            entry.isDryRun = merge.request.isDryRun
            entry.status = status.reason.code
            entry.reason = status.reason.rawValue
            entry.message = status.message
            return entry
        }
        await audit?.add(entries)
    }
}

extension AuditLog {
    /// Adds many entries, and waits for the disk often enough that none is lost.
    fileprivate func add(_ entries: [AuditEntry]) async {
        for (place, entry) in entries.enumerated() {
            if place % 256 == 255 { await add(entry) } else { note(entry) }
        }
    }
}

extension StoreError {
    /// Whether a write failed because another client has written the same record since it was read.
    fileprivate func isRace(for id: RecordID) -> Bool {
        switch self {
        case .conflict(_, .stale), .conflict(_, .otherUID), .alreadyExists: true
        case .notFound(let missing): missing == id
        default: false
        }
    }
}
