import Model

/// The rule that a namespace reaches only its own data: a pure function of a record and of what its claims name.
///
/// A claim on another namespace needs the right to write the same record there. A claim on the controller's machine
/// needs that right in all namespaces.
///
/// A directory or a flag that a cluster of the namespace already has is allowed for its other records too. Flags with a
/// switch, a number, a duration or a known word are always allowed. Two clusters that were started with the same flags
/// have the same ID, and so count as one. A cluster that a migration creates has the limit of that migration.
struct NamespaceReach: Sendable {
    let namespace: String
    var clusters: ManagedClusters = ManagedClusters([])
    /// The namespace that each directory, flag, deleted cluster and owner is known to belong to.
    var homes: [Claim.Subject: String] = [:]

    /// The rights that a claim needs; `created` is the creation time of a record that has the claim already.
    func rights(for subject: Claim.Subject, since created: Timestamp?) -> [ReachRight] {
        func right(_ grant: String) -> [ReachRight] { [ReachRight(namespace: homes[subject] ?? "", grant: grant)] }
        switch subject {
        case .backups(let other):
            return other == namespace ? [] : [ReachRight(namespace: other, grant: "backups \(other)")]
        case .directory(let path): return right("directory \(path)")
        case .flag(let text): return right("flag \(text)")
        case .port(let number): return right("port \(number)")
        case .deletedCluster(let uid): return right("deleted \(uid)")
        case .owner(_, _, let uid): return homes[subject] == namespace ? [] : right("owner \(uid)")
        case .address(let url): return clusters.rights(toConnectTo: url, from: namespace, since: created)
        case .clusterID(let id): return clusters.rights(toUse: id, from: namespace, since: created)
        }
    }

    /// Judges a write.
    ///
    /// Only claims that are new in the record need a right, so others can edit what an administrator has written.
    ///
    /// - Parameters:
    ///   - new: The record as it would be stored.
    ///   - old: The stored record; nil for a new one.
    ///   - kind: The kind.
    ///   - mayWrite: Whether the user may write such records in a namespace; the empty one stands for all.
    /// - Returns: The problems that forbid the write, and the value of the annotation `ReachGrants.key` otherwise.
    func admit(
        _ new: Value, replacing old: Value?, of kind: Kind, mayWrite: (String) -> Bool
    ) -> (problems: [FieldProblem], annotation: String?) {
        let stored = old?[path: "metadata", "annotations", ReachGrants.key]?.string
        let before = old.map { ReachFields.claims(in: $0, of: kind) + ReachFields.observedClaims(in: $0) } ?? []
        let added = ReachFields.claims(in: new, of: kind).filter { claim in
            !before.contains { $0.subject == claim.subject }
        }
        var grants: ReachGrants
        if mayWrite("") {
            let text = new[path: "metadata", "annotations", ReachGrants.key]?.string ?? stored
            guard let limit = ReachGrants.limit(text) else { return ([], text) }
            grants = limit
        } else if old != nil, added.isEmpty {
            return ([], stored)
        } else {
            // A record that had no limit keeps what it reached.
            let kept = before.flatMap { rights(for: $0.subject, since: nil) }.map(\.grant)
            grants = ReachGrants.limit(stored) ?? ReachGrants(entries: Set(kept))
        }
        var problems: [FieldProblem] = []
        for claim in added {
            let needed = rights(for: claim.subject, since: nil)
            if !needed.allSatisfy({ $0.namespace == namespace || mayWrite($0.namespace) }) {
                problems.append(FieldProblem(claim.field, .forbidden, refusal(of: claim.subject)))
            }
            grants.entries.formUnion(needed.map(\.grant))
        }
        return (problems, ReachFields.byKind[kind] == nil ? nil : grants.text)
    }

    /// The first claim of a stored record that its grants do not cover; nil if the record may be used.
    func breach(in record: Value, of kind: Kind, _ grants: ReachGrants, since created: Timestamp?) -> FieldProblem? {
        (ReachFields.claims(in: record, of: kind) + ReachFields.observedClaims(in: record)).first { claim in
            // The controller adds owners itself, and never follows one to its data.
            if case .owner = claim.subject { return false }
            return !rights(for: claim.subject, since: created).allSatisfy(grants.allows)
        }.map { FieldProblem($0.field, .forbidden, refusal(of: $0.subject)) }
    }

    /// Names no record of another namespace, which the user may not see.
    private func refusal(of subject: Claim.Subject) -> String {
        let (there, everywhere) = ("this needs rights in that namespace", "this needs rights in all namespaces")
        return switch subject {
        case .backups(let other): "names the backups of namespace \"\(other)\"; \(there)"
        case .directory(let path):
            "\"\(path)\" is a directory that no record in namespace \"\(namespace)\" uses; \(everywhere). Leave the "
                + "path out to use the controller's backup directory"
        case .flag: "may name a file or an address on the members' machines; \(everywhere)"
        case .port:
            "may be a port at which clients expect another service; \(everywhere). Leave it out to get a free one"
        case .deletedCluster: "names no deleted cluster of namespace \"\(namespace)\"; \(everywhere)"
        case .owner(let kind, let name, _): "\(kind) \"\(name)\" with this uid is not in namespace \"\(namespace)\""
        case .address(let url): "\(url) belongs to a cluster outside namespace \"\(namespace)\"; \(there)"
        case .clusterID(let id): "cluster \(id) answers there, which belongs to another namespace; \(there)"
        }
    }
}
