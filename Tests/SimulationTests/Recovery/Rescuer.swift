import Model

@testable import Plans

/// A person who runs `lodestone recover` whenever the cluster has no quorum, and believes what it states.
final class Rescuer {
    /// The data that is approved if it is among the choices; otherwise mostly the best one is.
    var favourite: String?
    private let simulator: Simulator
    private let user: User
    private var lastRequest: Timestamp?

    init(_ simulator: Simulator) {
        (self.simulator, user) = (simulator, User(simulator))
    }

    private var life: Life { simulator.life }

    /// Acts until the cluster has reached its spec; the faults end after some steps.
    func rescue(disturbedFor steps: Int) {
        for _ in 0..<steps where !life.hasFailed {
            act()
            simulator.step()
        }
        simulator.controller.restores.failures = 0
        simulator.settle(with: act)
    }

    func act() {
        guard let cluster = simulator.main.record, cluster.metadata.annotations[EtcdCluster.operationKey] == nil,
            cluster.status.operation?.state != .running
        else { return }
        let (operation, recovery) = (cluster.status.operation, cluster.status.recovery)
        if operation?.type == .survey, operation?.state == .succeeded, let choices = recovery?.choices {
            let usable = choices.filter { $0.revision != nil }
            let wanted = usable.first { $0.name == favourite }
            if let choice = wanted ?? (life.chance(70) ? usable.first : life.pick(usable)) { return approve(choice) }
        }
        guard simulator.main.raft?.hasQuorum != true || cluster.isRecoveryBegun,
            lastRequest.map({ life.now - $0 >= .seconds(10) }) ?? true
        else { return }
        for host in simulator.world.hosts where host.trouble == .destroyed && !host.isRemoved {
            guard operation?.message.contains("host remove \(host.name)") ?? false else { continue }
            host.isRemoved = true
            life.count("a host is removed", "USER \(host.name) is removed")
        }
        lastRequest = life.now
        life.note("USER a survey is requested")
        user.request(.survey)
    }

    private func approve(_ choice: RecoveryChoice) {
        let clients = simulator.main.clients
        let (lost, stated) = (clients.acknowledged.revision - (choice.revision ?? 0), choice.lostRevisions ?? 0)
        life.count(
            choice.isBackup ? "a backup is chosen" : "a member is chosen",
            "USER \(choice.name) is approved: revision \(choice.revision ?? 0), loss \(choice.loss?.rawValue ?? "") \(stated)"
        )
        life.count("the loss is \(choice.loss?.rawValue ?? "")")
        life.require(stated <= max(0, lost), .writesKept, "\(stated) revisions are stated as lost, and \(lost) are")
        clients.statedLoss = choice.loss == .exact ? Int(stated) : .max
        user.request(.recover) { $0.members = [choice.name] }
    }
}
