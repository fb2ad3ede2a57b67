import Hosts
import Model

@testable import Plans

/// The deletion of old data, like `QuarantineKeeper` and the hosts; ``QuarantineRule`` and `QuarantineExpiry` decide.
///
/// It takes the first step after its time, and so adds no step to a life.
final class QuarantineModel: Activity {
    static let day = Duration.seconds(86_400)
    static let age = day * 7

    /// The homes whose data a user has asked for.
    var awaited: [Home] = []
    private unowned let controller: ControllerModel
    /// What the process on each host remembers.
    private var memories: [String: QuarantineExpiry] = [:]
    private var due = Life.start

    init(_ controller: ControllerModel) {
        self.controller = controller
        controller.add(self)
        controller.onKill { [unowned self] in
            memories[HostName.own] = nil
            due = life.now
        }
    }

    private var life: Life { controller.life }

    func restartAgents() { memories = [:] }

    func work() {
        guard due <= life.now else { return }
        due = life.now + QuarantineRule.interval
        let limit = QuarantineRule.limit(Self.age, sparing: controller.store.clusters.all)
        for host in controller.world.hosts where host.answers && !host.isRemoved { purge(host, olderThan: limit) }
    }

    private func purge(_ host: Host, olderThan limit: Duration) {
        let names = host.quarantine.map { "\($0.time.secondsSinceEpoch)-\($0.home.name)" }
        let homes = Dictionary(zip(names, host.quarantine.map(\.noted))) { first, _ in first }
        let expired = memories[host.name, default: QuarantineExpiry()].due(
            among: homes, olderThan: limit, now: life.now + host.clockError, uptime: life.now - Life.start)
        for index in names.indices.reversed() where expired.contains(names[index]) {
            let entry = host.quarantine.remove(at: index)
            let promised = Self.age + (awaited.contains { $0 === entry.home } ? Self.day * 31 : .zero)
            life.count("data is deleted", "\(entry.home.name) is deleted from the quarantine of \(host.name)")
            life.require(
                life.now - entry.time >= promised, .quarantineLasts,
                "\(entry.home.name) is deleted after \((life.now - entry.time) / Self.day) of \(promised / Self.day) days"
            )
            entry.home.data = nil
        }
    }
}
