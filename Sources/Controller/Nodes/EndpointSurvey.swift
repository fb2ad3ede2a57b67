import Etcd
import Model
import Observers
import Transport

/// What some client URLs answer over new connections, because an open one outlives the certificate that opened it.
struct EndpointSurvey: Sendable {
    struct Answer: Sendable {
        var url: String
        var clusterID: String
        /// The name of the member that answered.
        var name: String?
        var version: String
        var members: [EtcdMember]
        /// The revision of a linearizable read; nil without a quorum.
        var revision: Int64?
    }

    private static let timeout: Duration = .seconds(3)

    var answers: [Answer] = []

    static func of(_ urls: Set<String>, with target: ClusterTarget) async -> EndpointSurvey {
        let engine: HTTPEngine = HTTPEngine(name: "nodes")
        defer { engine.shutdown() }
        let finder: MemberFinder = MemberFinder(engine: engine)
        return await withTaskGroup(of: Answer?.self) { group in
            for url in urls { group.addTask { try? await ask(finder.client(for: url, of: target), at: url) } }
            var answers: [Answer] = []
            for await case let answer? in group { answers.append(answer) }
            return EndpointSurvey(answers: answers.sorted { $0.url < $1.url })
        }
    }

    private static func ask(_ client: EtcdClient, at url: String) async throws -> Answer {
        let version: String = try await client.status(timeout: timeout).version
        let revision: Int64? = try? await client.latestRevision(timeout: timeout)
        let list: EtcdMemberList = try await client.memberList(linearizable: false, timeout: timeout)
        return Answer(
            url: url, clusterID: list.header.clusterID.text,
            name: list.members.first { $0.id == list.header.memberID }?.name,
            version: version, members: list.members, revision: revision)
    }

    func answers(for id: String) -> [Answer] { answers.filter { $0.clusterID == id } }

    /// The answers of members that serve a record's cluster with all its data.
    ///
    /// The first node of kubeadm forms a cluster with the same ID when it starts empty.
    func serving(_ cluster: EtcdCluster) -> [Answer] {
        let history: ClusterHistoryStatus? = cluster.wantedClusterID == cluster.status.clusterID ? cluster.history : nil
        guard history?.wentBack != true else { return [] }
        return answers(for: cluster.wantedClusterID).filter { $0.revision ?? -1 >= history?.highestRevision ?? 0 }
    }

    /// The members of a record's cluster; none unless it serves and all its answers agree.
    func members(of cluster: EtcdCluster) -> [EtcdMember] {
        guard let members = serving(cluster).first?.members else { return [] }
        return answers(for: cluster.wantedClusterID).allSatisfy { Set($0.members) == Set(members) } ? members : []
    }
}
