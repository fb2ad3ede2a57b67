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

    /// Whether older records return through `lodestone controller restore`.
    var isRestoredByCommand = false
    private let simulator: Simulator
    private let subject: SimulatedCluster
    private var saved: EtcdCluster?
    private var requests = 0

    init(_ simulator: Simulator, of cluster: SimulatedCluster? = nil) {
        (self.simulator, subject) = (simulator, cluster ?? simulator.main)
    }

    private var life: Life { simulator.life }
    private var controller: ControllerModel { simulator.controller }

    /// Backs up the records.
    func saveRecord() {
        guard let record = subject.record, !record.status.clusterID.isEmpty else { return }
        saved = record
        life.note("USER the records are saved")
    }

    func make(_ edit: Edit) {
        guard let cluster = subject.record, cluster.metadata.deletionTimestamp == nil else { return }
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
            spec.tls = spec.tls == nil ? .withOwnAuthority : nil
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
            guard let host = life.pick(simulator.world.hosts.filter { !$0.isOwn && !$0.isRemoved && !$0.homes.isEmpty })
            else { return }
            (host.isDrained, detail) = (true, host.name)
            controller.clusters.loop.wakeAll()
        case .olderRecord:
            guard var saved else { return }
            // Without the annotation, the file with the records was copied back by hand.
            if isRestoredByCommand, UnfinishedWork.needsCheck(saved) {
                saved.metadata.annotations[EtcdCluster.unconfirmedKey] = EtcdCluster.uncheckedValue
            }
            let known = saved.hostedMembers.compactMap { simulator.world.home(of: $0, in: saved) }
            for home in subject.homes { home.isForgotten = !known.contains { $0 === home } }
            controller.kill()
            simulator.store.clusters.replace(saved)
            spec = saved.spec
        case .deletion: subject.delete()
        }
        life.count(edit.rawValue, "USER \(edit.rawValue) \(detail)")
        subject.edit { $0.spec = spec }
    }

    /// Without a Secret of its user, the controller makes one.
    func turnUsers(on isOn: Bool) {
        let secret = "\(subject.name)-root"
        life.note("USER users are turned \(isOn ? "on" : "off")")
        if simulator.store.secrets[secret] == nil, life.chance(50) {
            simulator.store.set(password: "first", in: secret)
        }
        subject.edit { cluster in
            var auth = cluster.spec.auth ?? ClusterAuth()
            (auth.secretRef, auth.enabled) = (LocalReference(name: secret), isOn)
            cluster.spec.auth = auth
        }
    }

    func changePassword() {
        guard let secret = subject.record?.spec.auth?.secretRef.name else { return }
        let password = "password-\(life.serialNumber())"
        life.count("the password is changed", "USER the password is changed to \(password)")
        simulator.store.set(password: password, in: secret)
    }

    /// Names a Secret with certificates that does not exist.
    func nameMissingCertificates() {
        guard subject.record?.spec.tls != nil else { return }
        life.note("USER a Secret with certificates is named")
        subject.edit { cluster in
            cluster.spec.tls = ClusterTLS()
            cluster.spec.tls?.secretRef = LocalReference(name: "missing")
        }
    }

    /// Asks for a backup, and returns its name.
    @discardableResult
    func backUp() -> String {
        guard let cluster = subject.record else { return "" }
        var backup = EtcdBackup(of: cluster, before: "loss", at: life.now)
        backup.metadata.name = "backup-\(life.serialNumber())"
        simulator.store.backups.create(backup)
        return backup.metadata.name
    }

    /// Makes a backup and waits for its end; returns the record if it has succeeded.
    @discardableResult
    func awaitBackup() -> EtcdBackup? {
        let (name, backups) = (backUp(), simulator.store.backups)
        simulator.run(atMost: 60) { [.succeeded, .failed].contains(backups[name]?.status.phase) }
        return backups[name].flatMap { $0.status.phase == .succeeded ? $0 : nil }
    }

    func request(_ type: ClusterOperation.Kind, _ configure: (inout ClusterOperation) -> Void = { _ in }) {
        requests += 1
        var operation = ClusterOperation()
        (operation.id, operation.type) = ("request-\(requests)", type)
        configure(&operation)
        subject.edit { $0.metadata.annotations[EtcdCluster.operationKey] = operation.request }
    }

    /// Takes back what keeps the controller from reaching the spec.
    func relent() {
        let untried = subject.record?.status.members.filter { $0.formerSettings == nil } ?? []
        if subject.raft != nil, untried.contains(where: { $0.settings?.args[World.badFlag] != nil }) {
            life.count("a cluster has formed with stored flags that etcd rejects")
        }
        subject.edit { cluster in
            (cluster.spec.paused, cluster.spec.repair, cluster.spec.args[World.badFlag]) = (false, .automatic, nil)
            if cluster.spec.tls?.secretRef != nil { cluster.spec.tls = .withOwnAuthority }
            if life.chance(60) { cluster.spec.hibernated = false }
        }
    }

    /// Runs the `remove-member` that the condition Progressing names, or a finding once the controller has to wait.
    private func removeStray(of cluster: EtcdCluster, _ progress: Condition) {
        guard subject.raft?.state.members.contains(where: \.isLearner) ?? false,
            cluster.metadata.annotations[EtcdCluster.operationKey] == nil, cluster.status.operation?.state != .running
        else { return }
        var advice = [progress.message]
        if progress.status == .false || progress.reason == "NotCompared" {
            let inspector = HealthInspector(thresholds: cluster.spec.inspections.health.thresholds, cluster: cluster)
            advice += inspector.inspect(Observer(controller).observe(cluster)).findings.map(\.remedy)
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
        guard let status = subject.record?.status else { return }
        // The controller restarts the only member, unless it may be defragmenting.
        if status.members.count == 1, status.members[0].servingTime != nil, status.action?.type != .defragment {
            return
        }
        let isLate = life.now - Life.start > .seconds(1800) && status.clusterID.isEmpty
        let advice = status.conditions[.progressing]?.message ?? ""
        for home in subject.homes {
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
            let (status, command) = (subject.record?.status, "`lodestone host remove \(host.name) --force`")
            let isDeleting = status?.lastOperation?.description.contains(command) ?? false
            guard isDeleting || status?.hibernation?.message.contains(command) ?? false else { continue }
            host.isRemoved = true
            life.count("a \(isDeleting ? "deletion" : "hibernation") gives up a host", "USER \(host.name) is removed")
        }
        guard let cluster = subject.record, let progress = cluster.status.conditions[.progressing] else { return }
        if progress.reason == EtcdCluster.olderRecordReason, cluster.isUnconfirmed {
            life.count("an older record is confirmed", "USER the record is confirmed")
            return subject.edit { $0.metadata.annotations[EtcdCluster.unconfirmedKey] = nil }
        }
        let isStopped = progress.status == .false && progress.observedGeneration == cluster.metadata.generation
        // Only an older record lacks a learner; in all other lives the controller must manage alone.
        if life.counts[Edit.olderRecord.rawValue] != nil { removeStray(of: cluster, progress) }
        if isStopped, progress.reason == cluster.status.rollout?.stopReason {
            life.count("a stopped change is tried again", "USER the change is tried again")
            subject.edit { $0.spec.args["snapshot-count"] = "\(life.draw(10_000...99_999))" }
        }
    }
}

extension ClusterTLS {
    static var withOwnAuthority: ClusterTLS {
        var tls = ClusterTLS()
        tls.automatic = true
        return tls
    }
}

extension BackupPolicy {
    /// After the first backup, most lives end before the next one.
    static var daily: BackupPolicy {
        var policy = BackupPolicy()
        policy.interval = .seconds(86_400)
        return policy
    }
}
