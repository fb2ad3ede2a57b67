import Model

/// How the changes of learners are noted in the record.
enum LearnerProgress {
    /// Takes a step; `planned` is the new learner, if the step adds one.
    static func carryOut(_ next: LearnerStep, _ planned: MemberStatus?, _ cluster: inout EtcdCluster, at now: Timestamp)
    {
        switch next {
        case .extend:
            guard let planned else { return }
            cluster.status.learners = (cluster.status.learners + [planned]).sorted { $0.name < $1.name }
            cluster.beginChange(.size, "adding the learner \(planned.name) on machine \(planned.hostName)", at: now)
        case .configure(let name, let settings): update(name, in: &cluster) { $0.settings = settings }
        case .forget(let name): update(name, in: &cluster) { $0 = $0.awaitingReturn }
        }
    }

    /// Stores what a change has done to a learner; nothing if it concerns another member.
    static func note(_ action: ClusterAction, _ result: ChangeResult, _ step: inout ChangeStep.Result) {
        guard let learner = step.record.status.learners.first(where: { $0.name == action.member }) else { return }
        switch action.type {
        case .join:
            update(learner.name, in: &step.record) {
                ($0.id, $0.lag, $0.dbSize, $0.revision) = (result.memberID, nil, nil, nil)
            }
        case .remove: update(learner.name, in: &step.record) { $0 = $0.awaitingReturn }
        case .restart: update(learner.name, in: &step.record) { $0.unhealthyTime = nil }
        case .retire:
            step.record.status.learners.removeAll { $0.name == learner.name }
            step.effects.append(.retirePorts(learner))
        default: break
        }
    }

    private static func update(_ name: String, in cluster: inout EtcdCluster, _ change: (inout MemberStatus) -> Void) {
        guard let index = cluster.status.learners.firstIndex(where: { $0.name == name }) else { return }
        change(&cluster.status.learners[index])
    }
}
