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
            request.node.clusterID.map({ ClusterID(text: $0) != nil }) ?? true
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
        /// The files of the node that replace those of the controller; none if these stay.
        var certificates: [String: String] = [:]
        /// A URL of the node that was not asked, because it would have got the password.
        var unasked: String?
        /// The clusters that the storage has as abandoned; it is asked only about a restored cluster.
        var abandoned: [String] = []
    }

    private func look(at request: NodeSyncRequest, of cluster: EtcdCluster) async throws -> Seen {
        let target: ClusterTarget = try await access.target(for: cluster)
        let node: NodeFileSet = request.node
        let offer: NodeOffer = NodeOffer(request, to: target)
        let asked: (urls: Set<String>, survey: EndpointSurvey) = await survey(of: offer, with: target)
        var seen: Seen = Seen(cluster: cluster, survey: asked.survey)
        func judged(_ target: ClusterTarget, by survey: EndpointSurvey?) -> ClientCertificate {
            let certificate: Certificate? = target.tls?.clientCertificate.flatMap { try? Certificate(pem: $0) }
            let works: Bool? = survey?.answers.contains {
                [cluster.wantedClusterID, node.clusterID].contains($0.clusterID)
            }
            return ClientCertificate(
                subject: certificate?.subject ?? "", expiry: certificate?.notAfter ?? .zero, works: works ?? true)
        }
        let stored: ClientCertificate = judged(target, by: seen.survey)
        let offered: ClusterTarget = offer.target
        if offered != target, !offer.certificates.isEmpty, judged(offered, by: nil).replaces(stored) {
            // The new certificates must work wherever the stored ones do.
            let working: Set<String> = Set(seen.survey.answers.map(\.url))
            let tried: EndpointSurvey =
                working.isEmpty
                ? await survey(of: offer, with: offered).survey : await EndpointSurvey.of(working, with: offered)
            if judged(offered, by: tried).replaces(stored), tried.answers.count >= working.count {
                seen.survey = tried
                seen.certificates = offer.certificates
            }
        }
        if seen.survey.serving(cluster).isEmpty, offer.own(in: seen.survey) == nil {
            // After a recovery at a new address, no member is left that could name the node.
            let unproven: [String] = offer.advertised.filter { !asked.urls.contains($0) }
            if offer.mayAskUnproven {
                seen.survey.answers += await EndpointSurvey.of(Set(unproven), with: offered).answers
            } else {
                seen.unasked = unproven.first
            }
        }
        seen.own = offer.own(in: seen.survey)
        let lineage: [String] = request.lineage + [node.clusterID ?? seen.own?.clusterID ?? ""]
        if Self.descends(lineage, from: cluster.wantedClusterID) { seen.abandoned = await abandoned(of: cluster) }
        return seen
    }

    /// Asks the URLs of the record, and then those of the node that a member there lists.
    private func survey(of offer: NodeOffer, with target: ClusterTarget) async -> (
        urls: Set<String>, survey: EndpointSurvey
    ) {
        var survey: EndpointSurvey = await EndpointSurvey.of(offer.known, with: target)
        let listed: Set<String> = offer.proven(by: survey).subtracting(offer.known)
        if !listed.isEmpty { survey.answers += await EndpointSurvey.of(listed, with: target).answers }
        return (offer.known.union(listed), survey)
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
        // An erased machine finds its files by its host name, so a node must not take that of another.
        let names: [String] = cluster.nodes.map(\.name) + cluster.status.members.map(\.name)
        if let host = set.host, !set.isOf(host), host != right.node, names.contains(host) { set.host = nil }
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
            if !seen.certificates.isEmpty, try await renew(seen.certificates, of: cluster) {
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
        if first.standing == .unconfirmed, let url = seen.unasked {
            answer.problem =
                "the controller sends the password only to known members, and none lists \(url); if the restored cluster "
                + "\(facts.clusterID) runs there, add that URL to spec.endpoints with "
                + "\(cluster.metadata.command("edit ec \(right.cluster)")) as an administrator, and sync again"
        }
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
