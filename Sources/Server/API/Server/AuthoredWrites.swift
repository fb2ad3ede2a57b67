package import Model
package import Store

/// Changes clusters for the controller as if their author sent the request.
///
/// The write passes the author's present rights, the reach of the namespace, admission and quotas, gets a field manager,
/// and is audited.
package struct AuthoredWrites: Sendable {
    let access: AccessControl
    let admission: Admission
    let audit: AuditLog?
    let now: @Sendable () -> Timestamp

    /// Makes or checks a write.
    ///
    /// - Parameters:
    ///   - write: The write.
    ///   - rollout: The record that names the author.
    ///   - isTrial: Whether nothing is stored.
    ///   - store: The store of the leader, which rejects writes after its term.
    /// - Returns: The answer.
    package func make(
        _ write: AuthoredWrite, for rollout: EtcdRollout, isTrial: Bool, in store: RecordStore
    ) async -> AuthoredWrite.Answer {
        let id = RecordID(EtcdCluster.kind, namespace: write.namespace, name: write.name)
        do throws(APIStatus) {
            try await access.prepare()
            let requester = try await requester(of: rollout, in: store)
            func action(_ verb: AccessVerb) -> AccessAttributes {
                AccessAttributes(verb, id.kind, namespace: id.namespace, name: id.name)
            }
            guard access.refusal(of: action(.get), to: requester) == nil else { return .hidden }
            try access.require(action(.patch), of: requester)
            let records = RecordEndpoint(
                store: access.gate(for: requester, on: store), admission: admission,
                rules: access.rules(for: requester), now: now, watches: WatchBoard(), shared: SharedForms())
            let target = RecordTarget(kind: Self.clusters, namespace: id.namespace, name: id.name, subresource: nil)
            let parameters = WriteParameters(manager: EtcdRollout.kind.singular, isDryRun: isTrial)
            let warnings = try await records.changed(target, id, parameters) { (current) throws(APIStatus) in
                guard current[path: "metadata", "uid"]?.string == write.uid,
                    current[path: "metadata", "generation"]?.integer == write.generation
                else { throw APIStatus(StoreError.stale(id)) }
                return current.merging(patch: ["spec": write.patch])
            }.warnings
            if !isTrial { await audit?.add(AuditEntry(action(.patch), of: requester, at: now())) }
            // The plan for the members of one cluster is too much detail for a fleet.
            return .accepted(warnings.filter { !$0.hasPrefix("plan: ") && !$0.hasPrefix("now: ") })
        } catch {
            let causes = error.details?.causes.map(\.description).joined(separator: "; ") ?? ""
            switch error.reason {
            case .unauthorized: return .unauthorized(error.message)
            case .forbidden: return .forbidden(error.message)
            case .notFound, .conflict: return .outdated
            case .invalid, .badRequest: return .refused(causes.isEmpty ? error.message : causes)
            default: return .unavailable(error.message)
            }
        }
    }

    private static let clusters: RegisteredKind = RegisteredKind(EtcdCluster.self)

    /// The author as a user whose credential is still valid.
    private func requester(of rollout: EtcdRollout, in store: RecordStore) async throws(APIStatus) -> Requester {
        func refusal(_ problem: String) -> APIStatus {
            let command = rollout.metadata.command("rollout resume \(rollout.metadata.name) --take-over")
            return APIStatus(.unauthorized, "\(problem); to continue with your own rights, run \(command)")
        }
        guard let author = rollout.author else { throw refusal("the rollout has no author") }
        if let expires = author.expires, expires <= now() {
            throw refusal("the certificate or session of user \"\(author.user)\" has expired")
        }
        if !author.token.isEmpty {
            let token = try await answering { () async throws(StoreError) in
                try await store.find(AccessToken.self, named: author.token)
            }
            guard let token, token.metadata.uid == author.tokenUID, token.state(at: now()) == .active else {
                throw refusal("the token of user \"\(author.user)\" has expired or was revoked")
            }
        }
        return Requester(user: author.user, groups: author.groups, credential: .author(of: rollout.displayName))
    }
}
