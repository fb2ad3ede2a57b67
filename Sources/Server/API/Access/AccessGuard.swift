import Crypto
import Model
import Store

/// The rules for writes of roles, bindings, tokens and gateways.
///
/// As in Kubernetes, users can grant only rights that they hold. Built-in roles cannot be changed.
struct AccessGuard: Sendable {
    let requester: Requester
    let index: AccessIndex
    /// Whether a token with this digest is known; ``condition(_:replacing:_:)`` also covers two tokens created at once.
    let isTaken: @Sendable (_ digest: String) -> Bool

    /// Rejects a write that grants too much or changes a fixed field.
    ///
    /// - Parameters:
    ///   - new: The record as it would be stored, valid for its kind.
    ///   - old: The record that it replaces; nil for a new one.
    ///   - registered: The kind.
    /// - Returns: Warnings for the client.
    /// - Throws: `.forbidden` with the missing right; `.invalid` for fields that cannot change.
    func check(_ new: Value, replacing old: Value?, _ registered: RegisteredKind) throws(APIStatus) -> [String] {
        switch registered.kind {
        case Role.kind: return try check(try read(new, Role.self), old.map { try? Role(document: $0) } ?? nil)
        case RoleBinding.kind:
            return try check(try read(new, RoleBinding.self), old.map { try? RoleBinding(document: $0) } ?? nil)
        case AccessToken.kind:
            return try check(try read(new, AccessToken.self), old.map { try? AccessToken(document: $0) } ?? nil)
        case EtcdGateway.kind:
            try check(try read(new, EtcdGateway.self), old.map { try? EtcdGateway(document: $0) } ?? nil)
            return []
        default: return []
        }
    }

    private static let digestIsTaken = FieldProblem(
        "spec.digest", .duplicate, "another token has the same digest; create a new secret")

    /// Returns the condition for a new token: no two tokens have the same digest, even if they are created at once.
    func condition(_ new: Value, replacing old: Value?, _ kind: Kind) -> WriteCondition? {
        guard kind == AccessToken.kind, old == nil, let digest = new[path: "spec", "digest"]?.string else { return nil }
        return WriteCondition { (records) throws(StoreError) in
            let holders: [String: Int] = try records.once("digests") { () throws(StoreError) -> [String: Int] in
                let all: [String] = try records.documents(of: kind).compactMap { $0[path: "spec", "digest"]?.string }
                return Dictionary(all.map { ($0, 1) }, uniquingKeysWith: +)
            }
            return holders[digest, default: 0] > 1 ? [Self.digestIsTaken] : []
        }
    }

    /// Rejects a server-side apply that would create a record, if the user may only change it.
    func checkCreation(of id: RecordID) throws(APIStatus) {
        let action = AccessAttributes(.create, id.kind, namespace: id.namespace, name: id.name)
        guard case .denied(let reason) = index.policy.decide(user: requester.user, groups: requester.groups, action)
        else { return }
        throw action.refusal(of: requester.user, because: reason)
    }

    /// Whether the user may write any record of a kind, or its status, in a namespace; the empty one stands for all.
    func mayWrite(_ kind: Kind, isStatus: Bool, in namespace: String) -> Bool {
        [AccessVerb.create, .update, .patch].contains { verb in
            let action = AccessAttributes(verb, kind, namespace: namespace, subresource: isStatus ? "status" : "")
            return index.policy.decide(user: requester.user, groups: requester.groups, action).isAllowed
        }
    }

    /// Rejects the deletion of a built-in role.
    func checkRemoval(of id: RecordID) throws(APIStatus) {
        if let problem = Self.problem(removing: id) { throw Self.builtIn(id.name, problem) }
    }

    /// Returns the reason why a record cannot be deleted; nil if it can.
    static func problem(removing id: RecordID) -> String? {
        id.kind == Role.kind && Role.allBuiltIn.contains { $0.metadata.name == id.name }
            ? "built-in roles cannot be changed or deleted" : nil
    }

    // MARK: Each kind

    private func check(_ new: Role, _ old: Role?) throws(APIStatus) -> [String] {
        let name = new.metadata.name
        if let problem = Self.problem(removing: RecordID(Role.kind, namespace: "", name: name)) {
            throw Self.builtIn(name, problem)
        }
        guard new.metadata.labels[Role.builtInLabel] == nil else {
            throw invalid(
                Role.kind, name,
                FieldProblem(
                    FieldPath("metadata.labels").appending(Role.builtInLabel), .forbidden,
                    "only built-in roles can have this label"))
        }
        if old?.spec != new.spec {
            try requireRights(new.spec.rules, in: "", for: Role.kind, name)
        }
        return []
    }

    private func check(_ new: RoleBinding, _ old: RoleBinding?) throws(APIStatus) -> [String] {
        guard old?.spec != new.spec else { return [] }
        let name = new.metadata.name
        guard let rules = rules(ofRole: new.spec.role) else {
            // The binding would grant a role that is created later, with rights that are unknown now.
            try requireRights(Role.admin.spec.rules, in: "", for: RoleBinding.kind, name)
            return ["role \"\(new.spec.role)\" does not exist yet, so this binding grants nothing"]
        }
        for namespace in new.spec.namespaces.isEmpty ? [""] : new.spec.namespaces {
            try requireRights(rules, in: namespace, for: RoleBinding.kind, name)
        }
        return []
    }

    /// The rules of a role after the set in force; the rights of the user are always the stored ones.
    private func rules(ofRole name: String) -> [RoleRule]? {
        let id: RecordID = RecordID(Role.kind, namespace: "", name: name)
        guard let set = ProposedSet.current, Self.problem(removing: id) == nil else {
            return index.policy.rules(ofRole: name)
        }
        guard let proposed = set.record(id) else { return set.deletes(id) ? nil : index.policy.rules(ofRole: name) }
        return (try? proposed.decoded(as: Role.self))?.spec.rules
    }

    /// Whether the set in force deletes the token with a digest.
    private func isFreed(_ digest: String) -> Bool {
        guard let set = ProposedSet.current, let token = Hex.decode(digest).flatMap(index.token) else { return false }
        return set.deletes(RecordID(of: token))
    }

    private func check(_ new: AccessToken, _ old: AccessToken?) throws(APIStatus) -> [String] {
        let name = new.metadata.name
        if let old {
            var problems: [FieldProblem] = []
            for (field, isChanged) in [
                ("spec.user", old.spec.user != new.spec.user), ("spec.groups", old.spec.groups != new.spec.groups),
                ("spec.digest", old.spec.digest != new.spec.digest),
            ] where isChanged {
                problems.append(
                    FieldProblem(FieldPath(stringLiteral: field), .forbidden, "cannot change; create a new token"))
            }
            if old.spec.revoked, !new.spec.revoked {
                problems.append(
                    FieldProblem("spec.revoked", .forbidden, "cannot change back to false; create a new token"))
            }
            guard problems.isEmpty else { throw invalid(AccessToken.kind, name, problems) }
            guard old.spec.expires != new.spec.expires else { return [] }
        } else if isTaken(new.spec.digest), !isFreed(new.spec.digest) {
            throw invalid(AccessToken.kind, name, Self.digestIsTaken)
        }
        // The user may get more rights later, so holding the user's current rights is not enough: only a user with all
        // rights can create tokens for others.
        let isOwn = new.spec.user == requester.user && Set(new.spec.groups).isSubset(of: requester.groups)
        if !isOwn {
            try requireRights(Role.admin.spec.rules, in: "", for: AccessToken.kind, name)
        }
        return []
    }

    /// A gateway decides which certificates count as users of its cluster, also as `root`.
    ///
    /// A switch counts too, because the gateway takes its authorities and its clients along.
    private func check(_ new: EtcdGateway, _ old: EtcdGateway?) throws(APIStatus) {
        var new = new
        // The store keeps these, whatever the request says.
        (new.status, new.metadata.uid) = (old?.status ?? EtcdGatewayStatus(), old?.metadata.uid ?? new.metadata.uid)
        let isSwitched = old.map { $0.spec.clusterRef != new.spec.clusterRef || $0.route != new.route } ?? false
        guard isSwitched || new.spec.tls ?? GatewayTLS() != old?.spec.tls ?? GatewayTLS() else { return }
        let (name, namespace) = (new.metadata.name, new.metadata.namespace)
        for cluster in [new.spec.clusterRef.name, new.clusterName] {
            let mayChange = [AccessVerb.update, .patch].contains { verb in
                let action = AccessAttributes(verb, EtcdCluster.kind, namespace: namespace, name: cluster)
                return index.policy.decide(user: requester.user, groups: requester.groups, action).isAllowed
            }
            guard !mayChange else { continue }
            throw APIStatus(
                .forbidden,
                "\(EtcdGateway.kind.qualifiedPlural) \"\(name)\" is forbidden for user \"\(requester.user)\": "
                    + "\(isSwitched ? "spec.clusterRef" : "spec.tls"): decides who can log in to EtcdCluster "
                    + "\"\(cluster)\"; this needs the right to update or patch that cluster",
                details: APIStatus.Details(EtcdGateway.kind, name: name))
        }
    }

    // MARK: Refusals

    private func requireRights(
        _ rules: [RoleRule], in namespace: String, for kind: Kind, _ name: String
    ) throws(APIStatus) {
        let missing = index.policy.missingRight(
            user: requester.user, groups: requester.groups, of: rules, in: namespace)
        guard let missing else { return }
        let groups = requester.groups.map { "\"\($0)\"" }.joined(separator: " ")
        let scope = namespace.isEmpty ? "everywhere" : "in the namespace \"\(namespace)\""
        throw APIStatus(
            .forbidden,
            "\(kind.qualifiedPlural) \"\(name)\" is forbidden: user \"\(requester.user)\" (groups=[\(groups)]) is "
                + "attempting to grant RBAC permissions not currently held: \(missing) \(scope)",
            details: APIStatus.Details(kind, name: name))
    }

    private static func builtIn(_ name: String, _ problem: String) -> APIStatus {
        APIStatus(
            .forbidden, "\(Role.kind.qualifiedPlural) \"\(name)\" is forbidden: \(problem)",
            details: APIStatus.Details(Role.kind, name: name))
    }

    private func invalid(_ kind: Kind, _ name: String, _ problems: FieldProblem...) -> APIStatus {
        invalid(kind, name, problems)
    }

    private func invalid(_ kind: Kind, _ name: String, _ problems: [FieldProblem]) -> APIStatus {
        APIStatus(InvalidRecord(kind: kind.name, name: name, problems: problems), of: kind)
    }

    private func read<Object: Resource>(_ document: Value, _ type: Object.Type) throws(APIStatus) -> Object {
        do {
            return try Object(document: document)
        } catch {
            throw APIStatus(error, of: Object.kind)
        }
    }
}
