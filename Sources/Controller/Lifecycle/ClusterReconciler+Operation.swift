import ControllerRuntime
import Model
import Plans

/// How the operations that users request begin and end.
extension ClusterReconciler {
    /// Moves a request into the status, unless the operation before it is still running.
    ///
    /// - Returns: Whether an operation began.
    func beginOperation(_ cluster: inout EtcdCluster, at now: Timestamp) async throws -> Bool {
        guard let request = cluster.metadata.annotations[EtcdCluster.operationKey],
            cluster.status.operation?.state != .running
        else { return false }
        cluster.metadata.annotations[EtcdCluster.operationKey] = nil
        var operation: ClusterOperation
        do throws(InvalidRequest) {
            operation = try ClusterOperation(request: request)
        } catch {
            services.events.warning(cluster, "OperationFailed", "annotation \(EtcdCluster.operationKey): \(error)")
            return false
        }
        // A manifest with the annotation may be applied again.
        if !operation.id.isEmpty, operation.id == cluster.status.operation?.id { return false }
        operation.startTime = now.wholeSeconds
        var problem = operation.problem(for: cluster)
        if problem == nil, operation.type == .compact, operation.revision == nil, operation.all != true {
            let keep = operation.keep ?? cluster.spec.maintenance?.compaction?.keep ?? CompactionRule().keep
            operation.revision = try await history(of: cluster).revision(at: now - keep)
            if operation.revision == nil {
                problem =
                    "the revision of \(keep.goText) ago is unknown; use a shorter time, or give a revision. "
                    + "To keep only the newest one, run \(cluster.metadata.command("compact \(cluster.metadata.name) --all"))"
            }
        }
        if operation.members.isEmpty, [.restart, .defragment].contains(operation.type) {
            // Lodestone cannot restart members that others run.
            let members = operation.type == .restart ? cluster.plannedMembers : cluster.status.members
            operation.members = members.filter { !$0.isJoining }.map(\.name)
        }
        cluster.status.operation = operation
        if let problem {
            endOperation(.failed, problem, &cluster, at: now)
            return false
        }
        // The condition makes the next pass observe the members again.
        progress(&cluster, "Operation", "\(operation.type.rawValue) was requested", at: now)
        let members = operation.members.isEmpty ? "" : ": \(operation.members.joined(separator: ", "))"
        services.events.normal(cluster, "OperationStarted", "\(operation.type.rawValue)\(members)")
        return true
    }

    /// Records what a change has done for the running operation.
    func continueOperation(_ action: ClusterAction, _ message: String, _ cluster: inout EtcdCluster) {
        guard action.cause == .operation, var operation = cluster.status.operation, operation.state == .running else {
            return
        }
        operation.message = message
        operation.done.append(action.member.isEmpty ? cluster.metadata.name : action.member)
        // The member that hands over is not the one that was requested to lead.
        if operation.type != .moveLeader { operation.members.removeAll { $0 == action.member } }
        cluster.status.operation = operation
    }

    /// Ends the running operation.
    func endOperation(
        _ state: ClusterOperation.State, _ message: String, _ cluster: inout EtcdCluster, at now: Timestamp
    ) {
        guard let type = cluster.status.operation?.type.rawValue else { return }
        cluster.status.operation?.state = state
        cluster.status.operation?.message = message
        cluster.status.operation?.completionTime = now.wholeSeconds
        if cluster.status.action?.cause == .operation { cluster.status.action = nil }
        guard state == .failed else {
            return services.events.normal(cluster, "OperationSucceeded", "\(type): \(message)")
        }
        services.events.warning(cluster, "OperationFailed", "\(type): \(message)")
        cluster.status.lastErrors.record(
            RecordedError(code: "OperationFailed", description: "\(type): \(message)", at: now))
    }
}
