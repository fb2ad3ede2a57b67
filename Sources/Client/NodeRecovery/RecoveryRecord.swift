import Archive
import Diagnosis
import Etcd
import Inspectors
import Model
import Transport

/// The controller's record of the cluster that a node recovers.
struct RecoveryRecord {
    let connection: Connection
    let record: EtcdCluster

    /// The annotation with the ID of a new cluster and the name of its first member, until the record follows a cluster.
    static let startedClusterKey: String = "lodestone.dev/started-cluster"

    init(of cluster: String, _ connection: Connection) async throws {
        self.connection = connection
        record = try EtcdCluster(
            answer: try await connection.client.get(
                RecordQuery(EtcdCluster.kind, namespace: connection.namespace, name: cluster)))
    }

    var members: [EtcdMember] {
        record.status.members.filter { !$0.endpoint.isEmpty }.map {
            EtcdMember(name: $0.name, clientURLs: [$0.endpoint])
        }
    }
    var cluster: ClusterID? { ClusterID(text: record.status.clusterID) }

    private var query: RecordQuery {
        RecordQuery(EtcdCluster.kind, namespace: connection.namespace, name: record.metadata.name)
    }

    /// A repair on a node needs no controller, so one that fails now causes only a warning.
    func standbys(in session: Session) async throws -> [StandbyCopy] {
        do {
            return StandbyCopy.all(of: record, among: try await NewerCopies.migrations(connection, in: session))
        } catch let error as APIError where !Task.isCancelled {
            try session.warnOnce("it is unknown whether a standby has newer data (\(error))")
            return []
        }
    }

    /// The part of the command that watches this record.
    func recovery(_ given: RecoverCommand, waits: Bool, in session: Session) -> ImportedRecovery {
        var command: RecoverCommand = given
        (command.named, command.waits, command.connection.namespace) = (
            record.metadata.name, waits, connection.namespace
        )
        return ImportedRecovery(command: command, connection: connection, session: session)
    }

    /// Lets the controller observe the members; it may reach those that this node does not reach.
    func view(for command: RecoverCommand, in session: Session) async -> NodeFacts.ControllerView {
        await recovery(command, waits: false, in: session).observe()
        guard let now = try? await RecoveryRecord(of: record.metadata.name, connection).record,
            now.status.observedTime != record.status.observedTime
        else { return .unknown }
        return ImportedProgress.serves(now) ? .majority : .noMajority
    }

    /// The endpoints of a record after a recovery.
    ///
    /// Those of lost members stay, so that the controller reports one that returns; a member that has moved takes its own along.
    static func endpoints(_ given: [String], former: [EtcdMember], present: [EtcdMember]) -> [String] {
        let (old, new): ([String], [String]) = (
            Endpoint.urls(former.flatMap(\.clientURLs)), Endpoint.urls(present.flatMap(\.clientURLs))
        )
        let moved: [String] = Endpoint.urls(
            former.filter { present.map(\.name).contains($0.name) }.flatMap(\.clientURLs)
        ).filter { !new.contains($0) }
        // A load balancer stays the only way.
        guard Endpoint.urls(given).contains(where: (old + new).contains) else { return given }
        let kept: [String] = given.filter { !moved.contains(Endpoint.urls([$0]).first ?? "") }
        return kept
            + present.filter { Set(Endpoint.urls($0.clientURLs)).isDisjoint(with: Endpoint.urls(kept)) }.compactMap(
                \.clientURLs.first)
    }

    /// The cluster that a node has begun to start, and that the record does not follow yet.
    func startedCluster(seenBy own: EtcdMember) -> NodeFacts.Successor? {
        let words: [Substring] =
            record.metadata.annotations[Self.startedClusterKey]?.split(separator: " ", maxSplits: 1) ?? []
        guard words.count == 2, let cluster = ClusterID(text: String(words[0])) else { return nil }
        return NodeFacts.Successor(cluster: cluster, member: String(words[1]).inert, isOwn: words[1] == own.name)
    }

    /// Notes a new cluster before it starts; of two nodes, the controller takes only the first.
    ///
    /// - Throws: `CommandFailure` if another node has noted or started one since this record was read.
    func claim(_ note: RecoveryNote) async throws {
        let key: String = Self.startedClusterKey
        _ = try await connection.client.change(query) { (now: inout EtcdCluster) in
            guard now.metadata.annotations[key] == record.metadata.annotations[key],
                now.wantedClusterID == record.wantedClusterID
            else {
                throw CommandFailure(
                    "another node is starting the cluster too; when it has ended, run the command again, so that \(note.member.inert) joins it"
                )
            }
            now.metadata.annotations[key] = "\(note.clusterID) \(note.member)"
        }
    }

    /// Lets the backups begin a new incarnation, unless they have left the given one already.
    func beginHistory(after incarnation: String) async throws {
        _ = try await connection.client.change(query) { (record: inout EtcdCluster) in
            record.metadata.annotations[EtcdCluster.givenUpIncarnation] = incarnation
        }
    }

    /// Gives the record the addresses of the cluster, and lets it accept one that was restored from its own, or that was chosen over it.
    ///
    /// - Returns: Whether the cluster is new to the record.
    func follow(_ group: ServingGroup, _ facts: NodeFacts, moved: [EtcdMember], isChosen: Bool) async throws -> Bool {
        let wanted: ClusterID? = ClusterID(text: record.wantedClusterID)
        let isOverruled: Bool = isChosen || wanted.map(facts.abandoned.contains) == true
        let isNew: Bool =
            facts.descends(group.cluster, from: cluster)
            || isOverruled && group.cluster != wanted && facts.areRelated(group.cluster, wanted)
        guard isNew || [group.cluster.text, ""].contains(record.wantedClusterID) else {
            throw CommandFailure(
                "it is for the cluster \(record.status.clusterID.inert), and nothing shows that \(group.cluster) was restored from that\n"
                    + "add --from LOCATION --key-file FILE, or accept the cluster with \(record.metadata.command("annotate ec \(record.metadata.name) \(EtcdCluster.acceptedClusterID)=\(group.cluster) --overwrite"))"
            )
        }
        guard
            isNew || record.metadata.annotations[Self.startedClusterKey] != nil
                || Self.endpoints(record.spec.endpoints, former: members + moved, present: group.members)
                    != record.spec.endpoints
        else { return false }
        _ = try await connection.client.change(query) { (record: inout EtcdCluster) in
            record.metadata.annotations[Self.startedClusterKey] = nil
            if isNew { record.metadata.annotations[EtcdCluster.acceptedClusterID] = group.cluster.text }
            guard record.spec.endpointMap.isEmpty else { return }
            record.spec.endpoints = Self.endpoints(
                record.spec.endpoints, former: members + moved, present: group.members)
        }
        return isNew
    }
}
