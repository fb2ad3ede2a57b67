import Model

/// How the operations that users request begin and end.
enum OperationProgress {
    /// Moves a request into the status, unless the operation before it is still running.
    ///
    /// - Returns: Whether an operation began.
    static func begin(_ step: inout ChangeStep.Result, _ backups: [EtcdBackup], at now: Timestamp) -> Bool {
        guard let request = step.record.waitingRequest else { return false }
        step.record.metadata.annotations[EtcdCluster.operationKey] = nil
        var operation: ClusterOperation
        do throws(InvalidRequest) {
            operation = try ClusterOperation(request: request)
        } catch {
            step.warning("OperationFailed", "annotation \(EtcdCluster.operationKey): \(error)")
            return false
        }
        // A manifest with the annotation may be applied again.
        if !operation.id.isEmpty, operation.id == step.record.status.operation?.id { return false }
        operation.startTime = now.wholeSeconds
        var problem = operation.problem(for: step.record)
        if problem == nil, operation.type == .compact, operation.revision == nil, operation.all != true {
            let keep = operation.keep ?? step.record.spec.maintenance?.compaction?.keep ?? CompactionRule().keep
            operation.revision = MaintenanceProgress.history(of: step.record, backups).revision(at: now - keep)
            if operation.revision == nil {
                problem =
                    "the revision of \(keep.goText) ago is unknown; use a shorter time, or give a revision. "
                    + "To keep only the newest one, run \(step.record.metadata.command("compact \(step.record.metadata.name) --all"))"
            }
        }
        if operation.members.isEmpty, [.restart, .defragment].contains(operation.type) {
            // Lodestone cannot restart members that others run.
            let members = operation.type == .restart ? step.record.plannedMembers : step.record.status.members
            // A learner that is down must not fail the restart of the others, and etcd defragments none.
            let learners = step.record.status.learners.filter { operation.type == .restart && $0.phase == .running }
            operation.members = (members + learners).filter { !$0.isJoining }.map(\.name)
        }
        step.record.status.operation = operation
        if let problem {
            end(.failed, problem, &step, at: now)
            return false
        }
        // The condition makes the next pass observe the members again.
        step.record.showProgress("Operation", "\(operation.type.rawValue) was requested", at: now)
        let members = operation.members.isEmpty ? "" : ": \(operation.members.joined(separator: ", "))"
        step.normal("OperationStarted", "\(operation.type.rawValue)\(members)")
        return true
    }

    /// Records what a change has done for the running operation.
    static func note(_ action: ClusterAction, _ message: String, _ cluster: inout EtcdCluster) {
        guard var operation = cluster.status.operation, operation.state == .running, action.isPart(of: operation) else {
            return
        }
        operation.message = message
        operation.done.append(action.member.isEmpty ? cluster.metadata.name : action.member)
        // The member that hands over is not the one that was requested to lead.
        if operation.type != .moveLeader { operation.members.removeAll { $0 == action.member } }
        cluster.status.operation = operation
    }

    static func end(
        _ state: ClusterOperation.State, _ message: String, _ step: inout ChangeStep.Result, at now: Timestamp
    ) {
        guard let type = step.record.status.operation?.type.rawValue else { return }
        step.record.status.operation?.state = state
        step.record.status.operation?.message = message
        step.record.status.operation?.completionTime = now.wholeSeconds
        if let operation = step.record.status.operation, step.record.status.action?.isPart(of: operation) ?? false {
            step.record.status.action = nil
        }
        guard state == .failed else {
            return step.normal("OperationSucceeded", "\(type): \(message)")
        }
        step.error("OperationFailed", "\(type): \(message)", at: now)
    }
}

extension ClusterAction {
    /// Whether an operation has asked for the change; the end of the alarm CORRUPT has the cause Repair in any case.
    fileprivate func isPart(of operation: ClusterOperation) -> Bool {
        cause == .operation || operation.type == .disarm && type == .disarm && cause == .repair
    }
}

extension EtcdCluster {
    /// The request for an operation that can begin now; nil if there is none, or if the one before it is still running.
    package var waitingRequest: String? {
        status.operation?.state == .running ? nil : metadata.annotations[Self.operationKey]
    }
}
