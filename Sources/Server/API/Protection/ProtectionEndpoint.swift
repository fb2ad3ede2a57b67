import Model
import Report
import Store
import Transport

/// Serves what `lodestone import --to` needs besides records, below `.../etcdclusters/NAME`.
struct ProtectionEndpoint: Sendable {
    enum Topic: String {
        /// `GET` judges the cluster; `fresh=true` does not use the report of the last seconds.
        case checklist
        /// `POST` tries the `storage` of the body with its `secrets`; the cluster need not exist.
        case storageTrial = "storage-trial"
        /// `POST` lets the controller back itself up with the cluster's storage and key.
        case selfBackup = "self-backup"

        func action(on name: String, in namespace: String) -> AccessAttributes {
            switch self {
            case .checklist: AccessAttributes(.get, EtcdCluster.kind, namespace: namespace, name: name)
            // Who may create a cluster can make the controller write to the same storage.
            case .storageTrial: AccessAttributes(.create, EtcdCluster.kind, namespace: namespace, name: name)
            // The backup contains the administrator's token.
            case .selfBackup: .everything
            }
        }
    }

    let access: AccessControl
    let admission: Admission
    let store: RecordStore
    let reports: FleetReports
    let source: ProtectionSource

    func respond(
        _ request: HTTPServerRequest, _ topic: Topic, _ id: RecordID, of requester: Requester
    ) async throws(APIStatus) -> HTTPServerResponse {
        guard request.method == (topic == .checklist ? "GET" : "POST") else { throw .methodNotAllowed }
        if topic == .storageTrial { return .json(try await trial(try RequestBody.document(request), id, requester)) }
        let cluster: EtcdCluster = try await answering { () async throws(StoreError) in
            try await store.get(EtcdCluster.self, named: id.name, in: id.namespace)
        }
        if topic == .selfBackup { return .json(await placeSelfBackup(beside: cluster)) }
        for kind in ReportEndpoint.kinds {
            try access.require(AccessAttributes(.list, kind, namespace: id.namespace), of: requester)
        }
        if request.isOn("fresh") { await reports.expire() }
        let items: [ChecklistItem] = try await answering { () async throws(StoreError) in
            try await checklist(of: cluster, for: requester)
        }
        return .json(["items": items.encoded])
    }

    private func checklist(of cluster: EtcdCluster, for requester: Requester) async throws(StoreError)
        -> [ChecklistItem]
    {
        let (metadata, setup): (ObjectMeta, ControllerSetup) = (cluster.metadata, source.setup())
        let scope: ReportScope = ReportScope(
            namespaces: [metadata.namespace], cluster: metadata.name, hasGateways: false)
        guard let report = try await reports.report(scope).clusters.first else { return [] }
        var list: ProductionChecklist = ProductionChecklist(cluster, report, setup)
        list.showsController = access.refusal(of: AccessAttributes("get", path: "/findings"), to: requester) == nil
        list.notifiers = try await store.readable(EtcdNotifier.self).objects
        list.keyHolders = setup.ownKeys.map(access.index.policy.lesserBindings) ?? []
        if let keys = setup.ownKeys {
            list.currentKeyID = try await store.find(Secret.self, named: keys.name, in: keys.namespace)?.line("current")
        }
        if let name = cluster.spec.backup?.nodeFiles?.secretRef.name {
            list.nodes =
                try await store.find(Secret.self, named: name, in: metadata.namespace)?.data.keys.sorted() ?? []
        }
        list.isKubernetes = await source.isKubernetes(cluster)
        return list.items
    }

    private func trial(_ body: Value, _ id: RecordID, _ requester: Requester) async throws(APIStatus) -> Value {
        var decoding: Decoding = Decoding()
        let given: [Value] = body["secrets"]?.array ?? []
        let secrets: [Secret] = given.compactMap { try? Secret(document: $0) }
        guard let storage = BackupStorageSpec.decode(body["storage"] ?? .null, &decoding), secrets.count == given.count
        else { throw APIStatus(.badRequest, "the body needs a storage, and may have a list of secrets") }
        if let problem = storage.validate(at: "storage").first { throw APIStatus(.badRequest, "\(problem)") }
        var cluster: EtcdCluster = EtcdCluster()
        cluster.metadata = ObjectMeta(name: id.name, namespace: id.namespace)
        cluster.spec.backup = BackupPolicy()
        cluster.spec.backup?.storage = storage
        let rules: AccessGuard = access.rules(for: requester)
        let beyond: [FieldProblem] = await admission.reach(cluster.document, nil, id.kind, false) {
            rules.mayWrite(id.kind, isStatus: false, in: $0)
        }.problems
        if let problem = beyond.first { throw APIStatus(.forbidden, "\(problem)") }
        return await source.storageProblem(storage, id, secrets).map { ["problem": .string($0)] } ?? [:]
    }

    /// Returns the `location` of the backups if there are any, and the `problem` that kept them from moving.
    private func placeSelfBackup(beside cluster: EtcdCluster) async -> Value {
        let key: ObjectMeta = ObjectMeta(
            name: cluster.spec.backup?.encryption?.secretRef.name ?? "", namespace: cluster.metadata.namespace)
        var problem: String?
        if let place = source.placeSelfBackup {
            problem = access.index.policy.lesserBindings(toSecret: key).first.map {
                "it would contain all Secrets, and RoleBinding \"\($0)\" gives other users access to the key"
            }
            do {
                if problem == nil { try await place(cluster) }
            } catch {
                problem = "\(error)"
            }
        } else if source.setup().ownStorage == nil {
            problem = "several controllers share the records, and each one needs the same options"
        }
        var answer: Value = [:]
        (answer["location"], answer["problem"]) = (source.setup().ownStorage?.location.encoded, problem?.encoded)
        return answer
    }
}
