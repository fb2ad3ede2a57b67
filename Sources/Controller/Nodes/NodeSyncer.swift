import Archive
import Crypto
import Etcd
package import Model
import Observers
import Plans
import Store
import System
import Transport

/// Takes the sync of a node: its files, its client certificate, and the cluster that a recovery has started there.
package struct NodeSyncer: Sendable {
    /// A sync writes several records, and removes nodes that one of them lacks.
    private static let turns: Limiter = Limiter()

    let store: RecordStore
    let access: ClusterAccess
    let archives: BackupArchives

    /// Answers the request of a node.
    ///
    /// - Parameters:
    ///   - document: The request.
    ///   - right: The right of the node.
    ///   - token: The name of its AccessToken.
    ///   - versions: The versions of etcd that trial restores have; nil if they may not use the node's.
    /// - Returns: The answer.
    /// - Throws: `AccessProblem` if the request is refused, and `StoreError`.
    package func sync(_ document: Value, by right: NodeRight, token: String, versions: [String]?) async throws -> Value
    {
        var decoding: Decoding = .ignoringUnknownFields
        // The problems of the decoder could quote a key.
        guard let request = NodeSyncRequest.decode(document, &decoding), decoding.problems.isEmpty,
            NodeFileSet(stored: request.node.encoded) != nil,
            request.node.clusterID.map({ ClusterID(text: $0) != nil }) ?? true,
            (request.node.etcdVersion ?? "").count < 64
        else { throw Self.refusal("the request describes no node; upgrade the controller first") }
        let cluster: EtcdCluster = try await record(of: right)
        guard request.node.isOf(right.node),
            request.node.node == right.node || !cluster.nodes.contains(where: { $0.name == request.node.node })
        else {
            throw Self.refusal(
                "this link is for \(right.node.inert), but the node is \(request.node.node.inert); run "
                    + "\(cluster.metadata.command("node invite \(right.cluster) \(request.node.node)")) as an administrator"
            )
        }
        let seen: Seen = try await look(at: request, of: cluster)
        var answer: NodeSyncAnswer = try await Self.turns.run(right.uid) {
            for _ in 1..<8 {
                do {
                    return try await write(request, seen, by: right, token: token)
                } catch StoreError.conflict {
                    // A pass has stored the status meanwhile.
                }
            }
            return try await write(request, seen, by: right, token: token)
        }
        if let versions, cluster.spec.backup?.drill != nil, answer.problem.isEmpty {
            (answer.drillVersion, answer.installedVersions) = (seen.own?.version ?? "", versions)
        }
        return answer.encoded
    }

    private static func refusal(_ text: String) -> AccessProblem {
        AccessProblem(reason: "SyncRefused", description: text)
    }

    private func record(of right: NodeRight) async throws -> EtcdCluster {
        try await store.get(EtcdCluster.self, named: right.cluster, in: right.namespace)
    }

    // MARK: Asking the members

    private struct Seen {
        /// The record before the survey, whose highest revision the answers must have.
        let cluster: EtcdCluster
        var survey: EndpointSurvey
        /// The answer of the node's own member.
        var own: EndpointSurvey.Answer?
        var takesCertificates: Bool = false
        /// The clusters that the storage has as abandoned; it is asked only about a restored cluster.
        var abandoned: [String] = []
    }

    private func look(at request: NodeSyncRequest, of cluster: EtcdCluster) async throws -> Seen {
        let (target, node): (ClusterTarget, NodeFileSet) = (try await access.target(for: cluster), request.node)
        let known: [String] = target.endpoints + target.lastMembers.map(\.endpoint)
        // The loopback address of a node is not that of the controller, and a password must not lose its TLS.
        let advertised: [String] = node.clientURLs.prefix(4).compactMap {
            try? Endpoint(url: target.endpointMap[$0] ?? $0).url
        }
        .filter { url in HostName.isOnNetwork(url: url) && known.contains { $0.prefix(5) == url.prefix(5) } }
        let urls: Set<String> = Set(known + advertised)
        var seen: Seen = Seen(cluster: cluster, survey: await EndpointSurvey.of(urls, with: target))
        var offered: ClusterTarget = target
        offered.tls?.certificateAuthority = request.certificates["ca.crt"] ?? target.tls?.certificateAuthority
        offered.tls?.clientCertificate = request.certificates["tls.crt"]
        offered.tls?.clientKey = request.certificates["tls.key"]
        func judged(_ target: ClusterTarget, by survey: EndpointSurvey?) -> ClientCertificate {
            let certificate: Certificate? = target.tls?.clientCertificate.flatMap { try? Certificate(pem: $0) }
            let works: Bool? = survey?.answers.contains {
                [cluster.wantedClusterID, node.clusterID].contains($0.clusterID)
            }
            return ClientCertificate(
                subject: certificate?.subject ?? "", expiry: certificate?.notAfter ?? .zero, works: works ?? true)
        }
        let stored: ClientCertificate = judged(target, by: seen.survey)
        if offered != target, !request.certificates.isEmpty, judged(offered, by: nil).replaces(stored) {
            // The new certificates must work wherever the stored ones do.
            let survey: EndpointSurvey = await EndpointSurvey.of(
                seen.survey.answers.isEmpty ? urls : Set(seen.survey.answers.map(\.url)), with: offered)
            seen.takesCertificates =
                judged(offered, by: survey).replaces(stored) && survey.answers.count >= seen.survey.answers.count
            if seen.takesCertificates { seen.survey = survey }
        }
        let own: [EndpointSurvey.Answer] = seen.survey.answers.filter {
            $0.name == node.node && (node.clusterID == nil || $0.clusterID == node.clusterID)
        }
        seen.own = own.first { target.endpoints.contains($0.url) } ?? own.first
        let lineage: [String] = request.lineage + [node.clusterID ?? seen.own?.clusterID ?? ""]
        if Self.descends(lineage, from: cluster.wantedClusterID) { seen.abandoned = await abandoned(of: cluster) }
        return seen
    }

    /// None if the storage does not answer: after a recovery, the record must follow its cluster also then.
    private func abandoned(of cluster: EtcdCluster) async -> [String] {
        guard let policy = cluster.spec.backup else { return [] }
        let (name, namespace): (String, String) = (cluster.metadata.name, cluster.metadata.namespace)
        let found: Set<ClusterID>? = try? await HistoryChoices(
            of: name, namespace: namespace,
            in: archives.storage(archives.resolved(policy.storage), with: access.secrets(of: cluster)),
            keys: ClusterKeyring(store: store).all(of: name, in: namespace)
        ).abandoned()
        return found?.map(\.text) ?? []
    }

    /// Whether the last of some clusters was restored from a record's, directly or through the others.
    static func descends(_ lineage: [String], from record: String) -> Bool {
        var sources: [ClusterID] = [ClusterID(text: record)].compactMap(\.self)
        for id in lineage.compactMap({ ClusterID(text: $0) })
        where sources.contains(where: { RestoredCluster.isRestored(id, from: $0) }) {
            sources.append(id)
        }
        return sources.dropFirst().contains { $0.text == lineage.last }
    }

    // MARK: Writing

    private func write(_ request: NodeSyncRequest, _ seen: Seen, by right: NodeRight, token: String) async throws
        -> NodeSyncAnswer
    {
        let cluster: EtcdCluster = try await record(of: right)
        var (set, answer): (NodeFileSet, NodeSyncAnswer) = (request.node, NodeSyncAnswer())
        var secret: Secret? = try await filesSecret(of: cluster)
        answer.keepsFiles = secret != nil
        // The node sends its keys only after it has learnt that the backups keep them.
        if answer.keepsFiles, set.files.isEmpty { return answer }
        let former: NodeFileSet? = secret?.bytes(right.node).flatMap { try? Value(json: $0) }.flatMap {
            NodeFileSet(stored: $0)
        }
        set.etcdVersion = set.etcdVersion ?? seen.own?.version ?? former?.etcdVersion
        var facts: NodeSyncPlan.Facts = NodeSyncPlan.Facts()
        (facts.member, facts.token, facts.etcdVersion) = (set.memberName, token, set.etcdVersion ?? "")
        facts.clusterID = set.clusterID ?? seen.own?.clusterID ?? ""
        // A cluster that continues an abandoned one needs a person's acceptance too.
        let left: [String] = cluster.formerClusterIDs + [cluster.status.clusterID] + seen.abandoned
        facts.descendsFromRecord = Self.descends(
            request.lineage.filter { !left.contains($0) } + [facts.clusterID], from: cluster.wantedClusterID)
        facts.isAbandoned = seen.abandoned.contains(facts.clusterID)
        facts.servingURL = seen.own?.revision == nil ? nil : seen.own?.url
        facts.recordServes = !seen.survey.serving(seen.cluster).isEmpty
        (facts.files, facts.stored) = (secret == nil ? "" : set.contentDigest, secret?.data.keys.sorted() ?? [])
        func plan() -> NodeSyncPlan { NodeSyncPlan(for: right.node, of: cluster, facts, now: .now) }
        let first: NodeSyncPlan = plan()
        if first.isTaken {
            if seen.takesCertificates, try await renew(request.certificates, of: cluster) {
                answer.changes.append("the controller uses the client certificate of this node")
            }
            secret?.data[right.node] = Base64.encode(set.encoded.jsonBytes)
            if let secret, former?.contentDigest != facts.files {
                _ = secret.metadata.uid.isEmpty ? try await store.create(secret) : try await store.update(secret)
                answer.changes.append(
                    "the next backup contains the \(set.files.count.counted("present file")) of this node")
            }
            let agreed: EtcdCluster =
                first.record.wantedClusterID == seen.cluster.wantedClusterID ? seen.cluster : first.record
            answer.members = NodeSyncAnswer.Peer.list(of: seen.survey.members(of: agreed))
        }
        // A backup that begins after the time in the record must find the files, so that time is taken now.
        let next: EtcdCluster = plan().record
        if next.spec != cluster.spec { _ = try await access.target(for: try EtcdCluster(document: next.document)) }
        if next != cluster { try await store.update(next) }
        if first.standing == .successor {
            answer.changes.append("the record follows the restored cluster \(facts.clusterID)")
        }
        answer.problem = Self.problem(first.standing, with: facts.clusterID, in: cluster)
        return answer
    }

    /// The Secret with the node files, or a new one; nil if the backups keep none.
    private func filesSecret(of cluster: EtcdCluster) async throws -> Secret? {
        guard let name = cluster.spec.backup?.nodeFiles?.secretRef.name else { return nil }
        guard let secret = try await store.find(Secret.self, named: name, in: cluster.metadata.namespace) else {
            var secret: Secret = Secret()
            secret.metadata = ObjectMeta(name: name, namespace: cluster.metadata.namespace)
            secret.metadata.labels[EtcdCluster.importLabel] = cluster.metadata.name
            return secret
        }
        guard Self.isOpen(secret, to: cluster) else {
            throw Self.refusal(
                "Secret \"\(name)\" is immutable or was not made by the import; name another in spec.backup.nodeFiles")
        }
        return secret
    }

    private func renew(_ certificates: [String: String], of cluster: EtcdCluster) async throws -> Bool {
        guard let name = cluster.spec.tls?.secretRef?.name,
            var secret = try await store.find(Secret.self, named: name, in: cluster.metadata.namespace),
            Self.isOpen(secret, to: cluster)
        else { return false }
        for key in ["ca.crt", "tls.crt", "tls.key"] {
            if let text = certificates[key] { secret.data[key] = Base64.encode(Array(text.utf8)) }
        }
        try await store.update(secret)
        return true
    }

    private static func isOpen(_ secret: Secret, to cluster: EtcdCluster) -> Bool {
        secret.metadata.labels[EtcdCluster.importLabel] == cluster.metadata.name && secret.immutable != true
    }

    private static func problem(_ standing: NodeSyncPlan.Standing, with id: String, in cluster: EtcdCluster) -> String {
        let (own, repair): (String, String) = (cluster.wantedClusterID, "run \(cluster.nodeRecovery) on this node")
        switch standing {
        case .own, .successor: return ""
        case .empty: return "the member of this node has no data; \(repair)"
        case .former: return "this node has the data of the former cluster \(id), which \(own) has replaced; \(repair)"
        case .foreign: return "this node has the data of cluster \(id), but the record is for \(own); \(repair)"
        case .rival:
            return
                "this node has the restored cluster \(id), but cluster \(own) still serves, so the record stays with it; stop one of them"
        case .unconfirmed:
            return
                "the controller does not see the restored cluster \(id) serve; start etcd, and let the controller reach its client URL"
        }
    }
}
