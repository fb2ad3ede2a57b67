package import Model
package import Store

/// Changes records for the controller as if their author sent the request.
///
/// The write passes the author's present rights, the reach of the namespace, admission and quotas, gets a field manager,
/// and is audited.
package struct AuthoredWrites: Sendable {
    let access: AccessControl
    let admission: Admission
    let audit: AuditLog?
    let now: @Sendable () -> Timestamp
    let forms: SharedForms = SharedForms()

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
                rules: access.rules(for: requester), now: now, watches: WatchBoard(), shared: forms)
            let target = RecordTarget(kind: Self.clusters, namespace: id.namespace, name: id.name, subresource: nil)
            let parameters = WriteParameters(manager: EtcdRollout.kind.singular, isDryRun: isTrial)
            let warnings = try await records.changed(target, id, parameters) { (current) throws(APIStatus) in
                guard current[path: "metadata", "uid"]?.string == write.uid,
                    current[path: "metadata", "generation"]?.integer == write.generation
                else { throw APIStatus(StoreError.stale(id)) }
                let changed: Value = current.merging(patch: ["spec": write.patch])
                // The rollout has selected the cluster for a downgrade, or reverts its own change.
                let version: String? = write.patch["version"]?.string
                guard let permit = (try? EtcdCluster(document: current))?.downgradePermit(for: version) else {
                    return changed
                }
                let annotations: Value = [EtcdCluster.downgradeKey: permit].encoded
                return changed.merging(patch: ["metadata": ["annotations": annotations]])
            }.warnings
            if !isTrial { await audit?.add(AuditEntry(action(.patch), of: requester, at: now())) }
            // The plan for the members of one cluster is too much detail for a fleet.
            return .accepted(warnings.filter { !$0.isOutline }.map(\.text))
        } catch {
            return Self.answer(to: error)
        }
    }

    /// Makes a write as a user who is an operator of its namespace, and has no other right.
    ///
    /// Kubernetes has authorized the real author, and does not say who that is.
    package func make(_ write: MirroredWrite, in store: RecordStore) async -> AuthoredWrite.Answer {
        let id: RecordID = RecordID(write.kind, namespace: write.namespace, name: write.name)
        guard let kind = RegisteredKind.all.first(where: { $0.kind == write.kind }) else { return .hidden }
        let requester: Requester = Requester(
            user: "kubernetes:\(id.namespace)", groups: [], credential: KubernetesOrigins.mirror)
        let binding: RoleBinding = RoleBinding(
            name: "custom-resources", role: Role.operator.metadata.name,
            subjects: [AccessSubject(.user, requester.user)], namespaces: [id.namespace])
        let index: AccessIndex = AccessIndex(AccessPolicy(bindings: [binding]))
        let witness: ChangeWitness = ChangeWitness(requester: requester, admission: admission)
        let records: RecordEndpoint = RecordEndpoint(
            store: RecordGate(store: store, index: index, witness: witness) { _ in false }, admission: admission,
            rules: AccessGuard(requester: requester, index: index) { _ in true }, now: now, watches: WatchBoard(),
            shared: forms)
        var (verb, warnings): (AccessVerb, [String]) = (.delete, [])
        do throws(APIStatus) {
            switch write.change {
            case .delete(let uid): _ = try await records.removal.remove(id, DeleteOptions(uid: uid))
            case .apply(let document):
                let target = RecordTarget(kind: kind, namespace: id.namespace, name: id.name, subresource: nil)
                let live: Value? = try await records.present(id, of: target)
                guard live?[path: "metadata", "resourceVersion"] == document[path: "metadata", "resourceVersion"],
                    let applied = try await records.applyOnce(
                        document, to: live.map { Self.takingOver($0, records.ownership(of: target)) }, target, id,
                        WriteParameters(manager: Self.manager, isDryRun: false, isForced: true))
                else { return .outdated }
                (verb, warnings) = (live == nil ? .create : .patch, applied.warnings.map(\.text))
            }
        } catch {
            let causes: [FieldProblem] = error.details?.causes ?? []
            // The record that it names may be the next one of the same manifest.
            guard causes.isEmpty || causes.contains(where: { $0.reason != .missing }) else {
                return .unavailable(causes.map(\.description).joined(separator: "; "))
            }
            return Self.answer(to: error)
        }
        let action: AccessAttributes = AccessAttributes(verb, id.kind, namespace: id.namespace, name: id.name)
        await audit?.add(AuditEntry(action, of: requester, at: now()))
        return .accepted(warnings)
    }

    private static let manager: String = "custom-resource"

    /// Gives the manifest the fields of the spec that people have set, or it could never remove them.
    ///
    /// What the controller has set stays, and so does `spec.restore`, which cannot change. Backups and migrations keep
    /// the changes of commands.
    private static func takingOver(_ record: Value, _ rules: Ownership) -> Value {
        guard record["kind"]?.string != EtcdBackup.kind.name, record["kind"]?.string != EtcdMigration.kind.name,
            let spec = record["spec"]
        else { return record }
        var owners: ManagedFields = Ownership.owners(of: record)
        let own: FieldManager = FieldManager(manager, .apply)
        let declared: Value = ["metadata": [:], "spec": spec.merging(patch: ["restore": nil])]
        let people: FieldSet = owners.entries.filter { $0.key != own && $0.key != .beforeFirstApply }
            .reduce(FieldSet()) { $0.union($1.value.fields) }
        let taken: FieldSet = FieldChanges(from: ["metadata": [:]], to: declared, rules.shape).written.intersection(
            people)
        guard !taken.isEmpty else { return record }
        owners.take(taken, exceptFrom: own)
        owners.set(
            taken.union(owners.entries[own]?.fields ?? FieldSet()), of: own, apiVersion: rules.apiVersion,
            at: rules.now,
            isNew: false)
        return Ownership.document(record, with: owners)
    }

    private static func answer(to error: APIStatus) -> AuthoredWrite.Answer {
        let causes = error.details?.causes.map(\.description).joined(separator: "; ") ?? ""
        switch error.reason {
        case .unauthorized: return .unauthorized(error.message)
        case .forbidden: return .forbidden(error.message)
        case .notFound, .conflict: return .outdated
        case .invalid, .badRequest, .requestEntityTooLarge: return .refused(causes.isEmpty ? error.message : causes)
        default: return .unavailable(error.message)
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
        return Requester(
            user: author.user, groups: author.groups, credential: .author(of: "etcdrollout/\(rollout.displayName)"))
    }
}
