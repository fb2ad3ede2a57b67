import Model

/// Follows an imported cluster until the controller has reached it and has made a backup.
struct ImportFollower: Sendable {
    /// How far the controller is.
    enum State: Sendable, Equatable {
        /// It has not reached the members.
        case connecting
        /// Another cluster answers the controller at the same addresses.
        case otherCluster(String)
        /// It has no good backup yet.
        case backingUp
        /// It has no good backup, and the last attempt failed.
        case failed(String)
        /// A backup exists, but the change log or an inspection has no result yet.
        case settling
        case complete
    }

    let connection: Connection
    /// The ID of the cluster that the command has checked.
    let clusterID: String
    /// Whether that cluster had a quorum.
    let isServing: Bool
    let timeout: Duration

    /// The time for the controller's first answer from the members, and for the first results of its inspections.
    static let patience: Duration = .seconds(30)

    /// Judges a record.
    static func state(of cluster: EtcdCluster, clusterID: String, isServing: Bool) -> State {
        let status = cluster.status
        // Members that deny the Status show no cluster ID.
        guard !status.clusterID.isEmpty || clusterID.isEmpty, status.observedGeneration == cluster.metadata.generation
        else {
            return .connecting
        }
        guard status.clusterID == clusterID || clusterID.isEmpty else { return .otherCluster(status.clusterID) }
        guard status.readyMembers > 0 || !isServing else { return .connecting }
        let isInspected = !status.inspections.isEmpty && status.inspections.allSatisfy { $0.time != nil }
        if cluster.spec.backup == nil { return isInspected ? .complete : .settling }
        guard let backup = status.backup else { return .backingUp }
        if backup.lastBackup.isEmpty { return backup.failures > 0 ? .failed(backup.lastError) : .backingUp }
        let isLogged = cluster.spec.backup?.log == nil || status.conditions[.logged]?.status == .true
        return isLogged && isInspected ? .complete : .settling
    }

    /// Waits until the controller has reached the members.
    ///
    /// - Throws: `CommandFailure` if it does not, or if it reaches another cluster.
    func reach(_ stored: EtcdCluster) async throws -> EtcdCluster {
        let cluster = try await wait(stored, min(timeout, Self.patience)) { $0 != .connecting }
        let (name, places) = (cluster.metadata.name, cluster.spec.endpoints.joined(separator: ", "))
        switch state(of: cluster) {
        case .connecting:
            let cause = cluster.status.members.map(\.message).first { !$0.isEmpty }
            let message = cause ?? cluster.status.conditions[.ready]?.message ?? "it has not reported a result"
            throw CommandFailure(
                "this machine reaches the members, but the controller does not (\(message)); allow connections from "
                    + "the controller to \(places), or import with --wait=false, and then set spec.endpoints and "
                    + "spec.endpointMap with \(cluster.metadata.command("edit ec \(name)"))", code: .unreachable)
        case .otherCluster(let id):
            throw CommandFailure(
                "the controller finds another cluster at \(places): \(id), not \(clusterID); import with "
                    + "addresses that lead to this cluster from the controller's machine")
        default: return cluster
        }
    }

    /// Waits until the controller has reached and inspected a cluster of which it makes no backup.
    func watch(_ stored: EtcdCluster) async throws {
        try await settle(try await reach(stored).metadata.name) {}
    }

    /// Whether the command must request a backup, because the schedule makes none now or the last one proves nothing.
    static func needsRequest(_ cluster: EtcdCluster, after former: BackupPolicy?) -> Bool {
        let (policy, status) = (cluster.spec.backup, cluster.status.backup ?? ClusterBackupStatus())
        // After a failure, the schedule waits up to half an hour.
        guard status.failures == 0 else { return true }
        guard !status.lastBackup.isEmpty else { return cluster.spec.paused || policy?.suspend == true }
        return former?.storage != policy?.storage || former?.encryption != policy?.encryption
            || former?.nodeFiles == nil && policy?.nodeFiles != nil
    }

    /// Whether a new record meets the backups of a former one.
    ///
    /// Failed ones delay the schedule. Good ones may be of another cluster with the same ID, which only a new one shows.
    func meetsFormerBackups(_ stored: EtcdCluster) async throws -> Bool {
        guard stored.status.backup == nil else { return false }
        let created: Timestamp = stored.metadata.creationTimestamp ?? .now
        let backups: [EtcdBackup] = try await connection.client.visible(in: connection.namespace)
        return backups.contains {
            $0.spec.clusterRef.name == stored.metadata.name
                && ($0.status.phase == .failed || $0.metadata.creationTimestamp ?? created < created)
        }
    }

    /// Waits for the first scheduled backup, and returns the newest good one.
    ///
    /// - Throws: `CommandFailure` if the backup fails or is late.
    func scheduledBackup(_ reached: EtcdCluster) async throws -> EtcdBackup {
        let cluster = try await wait(reached, timeout) { $0 != .backingUp && $0 != .connecting }
        switch state(of: cluster) {
        case .failed(let message): throw CommandFailure("the first backup failed: \(message)")
        case .complete, .settling:
            let name = cluster.status.backup?.lastBackup
            let query = RecordQuery(EtcdBackup.kind, namespace: connection.namespace, name: name)
            return try EtcdBackup(answer: try await connection.client.get(query))
        default:
            throw CommandFailure(
                "the first backup is not finished after \(timeout.goText), and continues: see "
                    + connection.command("get eb"), code: .timedOut)
        }
    }

    /// Waits a short time until the change log and the inspections have a result for the report.
    ///
    /// - Parameters:
    ///   - name: The name of the record.
    ///   - announce: Is called if there is something to wait for.
    /// - Throws: `APIError`, or `CommandFailure` if the record is deleted.
    func settle(_ name: String, announce: () throws -> Void) async throws {
        let query = RecordQuery(EtcdCluster.kind, namespace: connection.namespace, name: name)
        let cluster = try EtcdCluster(answer: try await connection.client.get(query))
        guard state(of: cluster) != .complete, !cluster.spec.paused, cluster.spec.backup?.suspend != true else {
            return
        }
        try announce()
        _ = try await wait(cluster, min(timeout, Self.patience)) { $0 == .complete }
    }

    /// Waits for the trial restore that follows the first backup with new settings; the checklist shows its result.
    func awaitTrialRestore(_ name: String, announce: () throws -> Void) async throws {
        func isOver(_ cluster: EtcdCluster) -> Bool {
            guard cluster.spec.backup?.drill?.suspend == false, !cluster.spec.paused else { return true }
            guard let drill = cluster.status.drill, let last = drill.history.first, drill.running == nil else {
                return false
            }
            return last.verdict != .passed || drill.proof != nil
        }
        let query: RecordQuery = RecordQuery(EtcdCluster.kind, namespace: connection.namespace, name: name)
        let cluster: EtcdCluster = try EtcdCluster(answer: try await connection.client.get(query))
        guard !isOver(cluster) else { return }
        try announce()
        _ = try await follow(cluster, min(timeout, .seconds(600)), until: isOver)
    }

    private func state(of cluster: EtcdCluster) -> State {
        Self.state(of: cluster, clusterID: clusterID, isServing: isServing)
    }

    /// Returns the record when its state is the wanted one, or at the time limit.
    private func wait(
        _ cluster: EtcdCluster, _ limit: Duration, until isWanted: (State) -> Bool
    ) async throws -> EtcdCluster {
        try await follow(cluster, limit, until: { isWanted(state(of: $0)) })
    }

    private func follow(_ cluster: EtcdCluster, _ limit: Duration, until isWanted: (EtcdCluster) -> Bool) async throws
        -> EtcdCluster
    {
        if isWanted(cluster) { return cluster }
        let query = RecordQuery(EtcdCluster.kind, namespace: connection.namespace, name: cluster.metadata.name)
        let record = FollowedRecord<EtcdCluster>(
            client: connection.client, query: query, limit: limit, late: { $0 },
            gone: "etcdcluster/\(cluster.metadata.name) was deleted during the import")
        do {
            return try await record.follow(after: cluster.document) { latest, _ in isWanted(latest) }.record
        } catch let failure as CommandFailure where failure.code == .timedOut {
            return try EtcdCluster(answer: try await connection.client.get(query))
        }
    }
}
