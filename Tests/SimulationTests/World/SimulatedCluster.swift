import Model

@testable import Plans

/// One cluster as its user and its clients see it, with the promises that the controller makes to them.
final class SimulatedCluster {
    let name: String
    let clients: Clients
    /// Whether the end of a life waits until it has reached its spec.
    var isAwaited = true
    let world: World
    unowned let controller: ControllerModel
    /// The last time at which a member served, also at a private address.
    private var answerTime: Timestamp?
    /// The last time at which a member served clients, and at which all voting members did.
    private var servedTime: (one: Timestamp?, all: Timestamp?)
    /// The passwords that root has had while clients were served, the present one last.
    private var passwords: [String] = []

    init(_ name: String, _ controller: ControllerModel) {
        (self.name, self.controller, world) = (name, controller, controller.world)
        clients = Clients(of: name, in: controller.world)
    }

    var life: Life { world.life }
    /// Nil before its creation and after its deletion.
    var record: EtcdCluster? { controller.store.clusters[name] }
    /// The etcd cluster of the stored record.
    var raft: Raft? { record.flatMap(world.raft(of:)) }
    var homes: [Home] { world.homes(of: name) }

    /// Changes the record as a user does.
    func edit(_ change: (inout EtcdCluster) -> Void) {
        controller.store.clusters.edit(name, change)
        wake()
    }

    func delete() { controller.store.clusters.delete(name) }

    func wake() { controller.clusters.loop.wake(name) }

    /// Notes who serves, and lets the clients work.
    func work() {
        let serving = homes.filter(\.serves)
        if !serving.isEmpty { answerTime = life.now }
        let open = serving.filter(\.servesClients)
        if let raft = open.first?.data?.raft {
            servedTime.one = life.now
            if open.count >= raft.voters.count { servedTime.all = life.now }
            requireNoFormerPassword(in: raft)
        }
        clients.work()
    }

    // MARK: Promises

    /// Checks what a pass has stored.
    func check(_ cluster: EtcdCluster, since base: EtcdCluster) {
        if life.isNarrated, Self.summary(of: cluster) != Self.summary(of: base) { life.note(Self.summary(of: cluster)) }
        if let restore = cluster.status.restore, restore.phase != base.status.restore?.phase {
            life.count("phase \(restore.phase.rawValue)", "restore: \(restore.phase.rawValue): \(restore.message)")
        }
        // A status that is kept while an observation runs, or while the controller starts, claims nothing new.
        let limit = EtcdCluster.evidenceLimit
        guard life.now - controller.startTime > limit || cluster.status.observedTime != base.status.observedTime,
            !controller.clusters.observer(of: cluster).isAwaited
        else { return }
        let served = cluster.status.isFollowing ? (one: answerTime, all: nil) : servedTime
        for (type, time) in [(ConditionType.ready, served.all), (.available, served.one)]
        where cluster.status.conditions[type]?.status == .true {
            life.require(
                time.map { life.now - $0 <= limit } ?? false, .freshEvidence,
                "\(type) of \(name) is True, but was last so at \(time.map { "\($0 - Life.start)" } ?? "no time")")
        }
    }

    private static func summary(of cluster: EtcdCluster) -> String {
        let status = cluster.status
        let members = (status.members + status.learners).map { "\($0.name)\($0.isJoining ? " (joins)" : "")" }
        let progress = status.conditions[.progressing].map { "; \($0.reason): \($0.message)" } ?? ""
        return "\(cluster.metadata.name): \(status.phase.rawValue) with \(members.joined(separator: ", "))\(progress)"
    }

    /// Checks that clients find no password that was replaced, unless the user or a warning says so.
    private func requireNoFormerPassword(in raft: Raft) {
        let users = raft.state.keys.users
        guard users.isEnabled, let password = users.rootPassword, password != passwords.last, let record else { return }
        let isAnnounced =
            controller.store.password(of: record) == password || controller.users.warned.contains(raft.origin[0])
        life.require(
            !passwords.contains(password) || isAnnounced, .passwordWorks,
            "\(name) accepts \(password) again, which \(passwords.last ?? "") has replaced")
        passwords.append(password)
    }

    /// Checks, in a serving cluster that has reached its spec, that the Secret's password opens it, and no other one.
    func requireWorkingPassword() {
        guard let record, record.status.phase == .running, record.spec.provider == .local,
            record.spec.auth?.enabled ?? false, let users = raft?.state.keys.users
        else { return }
        let password = controller.store.password(of: record)
        life.require(users.isEnabled, .passwordWorks, "\(name) serves without a password")
        life.require(
            users.rootPassword == password, .passwordWorks,
            "\(name) requires \(users.rootPassword ?? ""), and the Secret has \(password ?? "")")
        let published = controller.connections.client(of: record).password
        life.require(published == password, .passwordWorks, "the Secret for clients of \(name) has \(published ?? "")")
        life.count("the password works")
    }
}
