import Inspectors
import Model

@testable import Plans

/// A person who changes a cluster at any moment, within the rules of admission, and who acts when the status asks for it.
final class User {
    enum Edit: String, CaseIterable {
        case size = "the size is changed"
        case flag = "a flag is changed"
        case badFlag = "a flag is set that etcd rejects"
        case version = "the version is changed"
        case quota = "the quota is raised"
        case encryption = "TLS is switched"
        case pause = "the cluster is paused"
        case manualRepair = "repairs become manual"
        case hibernation = "the hibernation is switched"
        case operation = "an operation is requested"
        case drain = "a host is drained"
        case olderRecord = "an older record is restored"
        case deletion = "the record is deleted"
    }

    private let simulator: Simulator
    private var saved: EtcdCluster?
    private var requests = 0

    init(_ simulator: Simulator) { self.simulator = simulator }

    private var life: Life { simulator.life }
    private var controller: ControllerModel { simulator.controller }

    /// Backs up the records.
    func saveRecord() {
        guard let record = controller.record, !record.status.clusterID.isEmpty else { return }
        saved = record
        life.note("USER the records are saved")
    }

    func make(_ edit: Edit) {
        guard let cluster = controller.record, cluster.metadata.deletionTimestamp == nil else { return }
        var spec = cluster.spec
        var detail = ""
        switch edit {
        case .size:
            spec.size = life.pick([1, 3, 3, 5].filter { $0 != spec.size })
            detail = "\(spec.size ?? 0)"
        case .flag: spec.args["snapshot-count"] = "\(life.draw(1000...9999))"
        case .badFlag: spec.args[World.badFlag] = "1"
        case .version:
            guard spec.backup != nil else { return }
            spec.version = spec.version == "3.5.30" ? "3.5.33" : "3.5.30"
            detail = spec.version ?? ""
        case .quota: spec.storage.quota = ByteCount((spec.storage.quota ?? .gibibytes(2)).bytes + 1 << 30)
        case .encryption:
            guard simulator.world.hosts.count == 1 else { return }
            spec.tls = spec.tls == nil ? ClusterTLS() : nil
            spec.tls?.automatic = true
        case .pause: spec.paused.toggle()
        case .manualRepair: spec.repair = .manual
        case .hibernation:
            guard spec.backup != nil else { return }
            spec.hibernated.toggle()
        case .operation:
            let type = life.either(ClusterOperation.Kind.restart, .restart, .defragment, .moveLeader, .compact)
            request(type) { if type == .compact { $0.all = true } }
            detail = type.rawValue
        case .drain:
            guard let host = life.pick(simulator.world.hosts.filter { !$0.isOwn && !$0.homes.isEmpty }) else { return }
            (host.isDrained, detail) = (true, host.name)
            controller.wake()
        case .olderRecord:
            guard let saved else { return }
            controller.restore(saved)
            spec = saved.spec
        case .deletion: controller.edit { $0.metadata.deletionTimestamp = life.now }
        }
        life.count(edit.rawValue, "USER \(edit.rawValue) \(detail)")
        controller.edit { $0.spec = spec }
    }

    func request(_ type: ClusterOperation.Kind, _ configure: (inout ClusterOperation) -> Void = { _ in }) {
        requests += 1
        var operation = ClusterOperation()
        (operation.id, operation.type) = ("request-\(requests)", type)
        configure(&operation)
        controller.edit { $0.metadata.annotations[EtcdCluster.operationKey] = operation.request }
    }

    /// Takes back what keeps the controller from reaching the spec.
    func relent() {
        let untried = controller.record?.status.members.filter { $0.formerSettings == nil } ?? []
        if simulator.raft != nil, untried.contains(where: { $0.settings?.args[World.badFlag] != nil }) {
            life.count("a cluster has formed with stored flags that etcd rejects")
        }
        controller.edit { cluster in
            (cluster.spec.paused, cluster.spec.repair, cluster.spec.args[World.badFlag]) = (false, .automatic, nil)
            if life.chance(60) { cluster.spec.hibernated = false }
        }
    }

    /// Runs the `remove-member` that the condition Progressing names, or a finding once the controller has to wait.
    private func removeStray(of cluster: EtcdCluster, _ progress: Condition) {
        guard simulator.raft?.state.members.contains(where: \.isLearner) ?? false,
            cluster.metadata.annotations[EtcdCluster.operationKey] == nil, cluster.status.operation?.state != .running
        else { return }
        var advice = [progress.message]
        if progress.status == .false || progress.reason == "NotCompared" {
            let inspector = HealthInspector(thresholds: cluster.spec.inspections.health.thresholds, cluster: cluster)
            advice += inspector.inspect(Observer(simulator.world).observe(cluster)).findings.map(\.remedy)
        }
        let commands = advice.flatMap { Remedy(stored: $0).commands }.map(\.arguments)
        guard let name = commands.first(where: { $0.starts(with: ["lodestone", "remove-member"]) })?.last else {
            return
        }
        life.count("a user removes a learner", "USER \(name) is removed")
        request(.removeMember) { $0.members = [name] }
    }

    /// Ends the processes that the status names, and those that keep a cluster from forming.
    private func endHangingProcesses() {
        guard let status = controller.record?.status else { return }
        // The controller restarts the only member, unless it may be defragmenting.
        if status.members.count == 1, status.members[0].servingTime != nil, status.action?.type != .defragment {
            return
        }
        let isLate = life.now - Life.start > .seconds(1800) && status.clusterID.isEmpty
        let advice = status.conditions[.progressing]?.message ?? ""
        for home in simulator.world.homes {
            guard let process = home.process, process.hangs, isLate || advice.contains("`kill -9 \(process.pid)`")
            else { continue }
            life.count("a user ends a process that hangs", "USER \(home.name) is killed")
            simulator.world.exit(home, .crashing(1))
        }
    }

    /// Does what the status advises, where the controller stops on purpose.
    func help() {
        endHangingProcesses()
        for host in simulator.world.hosts where host.trouble == .destroyed && !host.isRemoved {
            let advice = controller.record?.status.lastOperation?.description ?? ""
            guard advice.contains("`lodestone host remove \(host.name) --force`") else { continue }
            host.isRemoved = true
            life.count("a deletion gives up a host", "USER \(host.name) is removed")
        }
        guard let cluster = controller.record, let progress = cluster.status.conditions[.progressing] else { return }
        let isStopped = progress.status == .false && progress.observedGeneration == cluster.metadata.generation
        // Only an older record lacks a learner; in all other lives the controller must manage alone.
        if life.counts[Edit.olderRecord.rawValue] != nil { removeStray(of: cluster, progress) }
        if isStopped, progress.reason == cluster.status.rollout?.stopReason {
            life.count("a stopped change is tried again", "USER the change is tried again")
            controller.edit { $0.spec.args["snapshot-count"] = "\(life.draw(10_000...99_999))" }
        }
    }
}
