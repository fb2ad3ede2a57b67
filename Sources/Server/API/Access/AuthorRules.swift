import Model

/// The rules for writes of rollouts, which change clusters later with the rights of their author.
///
/// The author is the user who creates the record. A later editor does not become the author, because an administrator's
/// approval would then lend all rights to another user's patch. An editor also cannot use the author's rights: the
/// clusters and the change are fixed, and only a user who may change the clusters can let the rollout go further.
struct AuthorRules {
    let requester: Requester
    let policy: AccessPolicy

    /// Returns a record with the annotation that names its author, whatever the request has there.
    ///
    /// - Throws: `.forbidden`.
    func signed(_ new: Value, replacing old: Value?, isStatus: Bool) throws(APIStatus) -> Value {
        let name = new[path: "metadata", "name"]?.string ?? ""
        guard !isStatus else {
            throw refusal(name, "status: decides what is written to clusters, so only the controller changes it")
        }
        let given = new[path: "metadata", "annotations", ChangeAuthor.key]?.string
        let stored = old?[path: "metadata", "annotations", ChangeAuthor.key]?.string
        let isNewAuthor = old == nil || given == ChangeAuthor.takeOver
        guard let rollout = try? EtcdRollout(document: new) else { throw refusal(name, "the record cannot be read") }
        let former = old.flatMap { try? EtcdRollout(document: $0) }
        let isAuthor =
            old == nil || former?.author.map { ($0.user, $0.groups) == (requester.user, requester.groups) } ?? false
        if isNewAuthor || former.map({ Self.goesFurther(rollout.spec, than: $0.spec) }) ?? true {
            // A standing rollout that leaves a namespace lets the waiting clusters there change.
            for namespace in [rollout, former].compactMap(\.self).flatMap({ $0.clusterNamespaces ?? [""] }) {
                // An author whose role names single clusters can change these. A standing rollout holds all of them.
                let isCheckedLater: Bool =
                    isAuthor && namespace == rollout.metadata.namespace && !rollout.spec.isStanding
                guard !isCheckedLater, !mayChangeClusters(in: namespace) else { continue }
                let place = namespace.isEmpty ? "all namespaces" : "namespace \"\(namespace)\""
                throw refusal(name, "spec: changes clusters in \(place); this needs the right to patch them there")
            }
        }
        let author: Value = isNewAuthor ? .string(ChangeAuthor(requester).text) : stored.map { .string($0) } ?? .null
        return new.merging(patch: ["metadata": ["annotations": [ChangeAuthor.key: author]]])
    }

    /// Whether a change of the spec is more than a pause or an abort.
    private static func goesFurther(_ new: EtcdRolloutSpec, than old: EtcdRolloutSpec) -> Bool {
        var halted = old
        (halted.paused, halted.aborted) = (old.paused || new.paused, old.aborted || new.aborted)
        return new != halted
    }

    private func mayChangeClusters(in namespace: String) -> Bool {
        let action = AccessAttributes(.patch, EtcdCluster.kind, namespace: namespace)
        return policy.decide(user: requester.user, groups: requester.groups, action).isAllowed
    }

    private func refusal(_ name: String, _ problem: String) -> APIStatus {
        APIStatus(
            .forbidden,
            "\(EtcdRollout.kind.qualifiedPlural) \"\(name)\" is forbidden for user \"\(requester.user)\": \(problem)",
            details: APIStatus.Details(EtcdRollout.kind, name: name))
    }
}

extension ChangeAuthor {
    fileprivate init(_ requester: Requester) {
        self.init()
        (user, groups) = (requester.user, requester.groups)
        switch requester.credential {
        case .adminToken, .author: break
        case .token(_, let name, let uid): (token, tokenUID) = (name, uid)
        // In a browser, the time is the end of the session.
        case .certificate: expires = requester.expires
        }
    }
}
