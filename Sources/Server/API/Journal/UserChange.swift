import Model
import Store

/// Describes one write of a user for the history: a pure function of the record before and after it.
struct UserChange {
    /// What admission knows about a write that a request names.
    struct Context: Sendable {
        var effects: [RecordEffect] = []
        /// The effects on each cluster that the record concerns without naming it, by the cluster's name.
        var effectsOnClusters: [String: [RecordEffect]] = [:]
    }

    let id: RecordID
    let before: Value?
    let after: Value?
    /// Nil if the record is only deleted with another one.
    let context: Context?

    /// The kinds whose deletion with their namespace or owner has an entry of its own.
    private static let weightyKinds: [Kind] = [EtcdCluster.kind, EtcdGateway.kind, EtcdMigration.kind]

    /// The entries for all journals concerned; none if the write changes nothing that a user has set.
    ///
    /// `remark` is added to the effects.
    func entries(by user: String, at time: Timestamp, remark: String? = nil) -> [JournalWrite] {
        guard id.kind != Event.kind, context != nil || action == .deleted && Self.weightyKinds.contains(id.kind),
            !isDrill
        else { return [] }
        let remaining: Value? = action == .deleted ? .none : after
        let fields: [RecordedChange.ChangedField] = FieldDifference(from: before, to: remaining, of: id.kind).fields
        let requests: [AnnotationRequest] = AnnotationRequest.all(from: before, to: remaining)
        guard action != .changed || !fields.isEmpty || !requests.isEmpty else { return [] }
        let shownAction: RecordedChange.Action = action == .changed && fields.isEmpty ? .performed : action
        return subjects.map { subject in
            let effects: [RecordEffect] = context?.effectsOnClusters[subject.name] ?? context?.effects ?? []
            let sentences: [String] =
                effects.map { $0.report(on: id.kind) } + requests.map(\.sentence) + [cause, remark].compactMap(\.self)
            var change: RecordedChange = RecordedChange(
                shownAction, kind: id.kind.name, name: id.name, by: user, at: time, fields: fields,
                effects: sentences.map(FieldDifference.withoutCredentials))
            change.isDangerous =
                effects.contains(where: \.dangerous) || requests.contains(where: \.isDangerous) || cause != nil
            return JournalWrite(subject, .change(change))
        }
    }

    private var wasDeleting: Bool { before?[path: "metadata", "deletionTimestamp"] != .none }

    private var action: RecordedChange.Action {
        guard before != .none else { return .created }
        guard let after else { return .deleted }
        return after[path: "metadata", "deletionTimestamp"] != .none && !wasDeleting ? .deleted : .changed
    }

    /// How a record came to be deleted, if not by a request for that.
    private var cause: String? {
        guard action == .deleted else { return nil }
        guard context != nil else { return "deleted it together with its namespace or its owner" }
        return wasDeleting ? "removed its finalizers, so the controller did not complete the deletion" : nil
    }

    /// The copy of a trial restore has no history.
    private var isDrill: Bool {
        guard id.kind == EtcdCluster.kind, context == nil, let before else { return false }
        return (try? EtcdCluster(document: before))?.isDrill ?? false
    }

    /// The clusters that the record belongs to before or after the write; else its namespace, or the controller.
    private var subjects: [JournalSubject] {
        var names: Set<String> = Set(context?.effectsOnClusters.map(\.key) ?? [])
        if id.kind == EtcdCluster.kind { names.insert(id.name) }
        for document in [before, after].compactMap(\.self) {
            for field in ["clusterRef", "sourceRef", "destinationRef"] {
                if let name = document["spec"]?[field]?["name"]?.string { names.insert(name) }
            }
            if id.kind == EtcdGateway.kind, let gateway = try? EtcdGateway(document: document) {
                names.insert(gateway.clusterName)
            }
        }
        return (names.isEmpty ? [""] : names.sorted()).map { JournalSubject(namespace: id.namespace, name: $0) }
    }
}

extension RecordEffect {
    /// The sentence about a write that was made; what the controller still has to do is only asked for.
    fileprivate func report(on kind: Kind) -> String {
        let words: String =
            switch verb {
            case .changes: "changed"
            case .deletes: "deleted"
            case .pauses: "paused"
            case .resumes: "resumed"
            case .cancels: "cancelled"
            case .turnsOn: "turned on"
            case .turnsOff: "turned off"
            case .approves: "approved"
            case .accepts: "accepted"
            case .keeps: "kept"
            case .grants: "granted"
            case .revokes: "revoked"
            case .limits: "limited"
            // A kind without a status has no controller.
            case .adds where !kind.hasStatus: "added"
            case .removes where !kind.hasStatus: "removed"
            case .creates, .upgrades, .downgrades, .restarts, .adds, .removes, .moves, .replaces, .starts, .stops,
                .reverts, .restores, .gets:
                "asked to \(verb.rawValue.dropLast())"
            }
        return "\(words) \(object)"
    }
}
