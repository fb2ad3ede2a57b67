import Model

@testable import Plans

/// The loop of clusters, like `ClusterReconciler`, with what the controller remembers of their members.
final class ClusterModel {
    private(set) lazy var loop = controller.addLoop(over: controller.store.clusters) { [unowned self] in
        try reconcile(&$0)
    }
    /// The changes of members and users, and the counts of clients.
    private(set) lazy var changes: Board<Never, ChangeResult> = controller.addBoard(waking: loop)
    /// The work of restores and recoveries.
    private(set) lazy var restores: Board<RestoreProgress, RestoreResult> = controller.addBoard(waking: loop)

    private unowned let controller: ControllerModel
    private var observers: [String: Observer] = [:]

    private static let models = Dictionary(ClusterMode.All.models.map { (ObjectIdentifier($0), $0) }) { first, _ in
        first
    }

    init(_ controller: ControllerModel) {
        self.controller = controller
        loop.isQuiet = Self.isQuiet
        loop.longestRest = .seconds(110)
        controller.onKill { [unowned self] in observers = [:] }
        loop.follow(controller.store.clusters) { old, new in
            let (before, after) = (old?.status, new?.status)
            guard let copy = new ?? old, copy.isDrill,
                before?.restore?.phase != after?.restore?.phase || before?.phase != after?.phase
            else { return [] }
            return copy.metadata.ownerReferences.map(\.name)
        }
        loop.follow(controller.store.secrets) { [store = controller.store] old, new in
            guard let name = (new ?? old)?.metadata.name else { return [] }
            return store.clusters.all.filter {
                [$0.spec.auth?.secretRef.name, $0.status.tls?.clientSecret].contains(name)
            }
            .map(\.metadata.name)
        }
    }

    func observer(of cluster: EtcdCluster) -> Observer {
        if let observer = observers[cluster.metadata.uid] { return observer }
        let observer = Observer(controller)
        observers[cluster.metadata.uid] = observer
        return observer
    }

    private func reconcile(_ cluster: inout EtcdCluster) throws -> Outcome {
        ChangeModel(controller).retireFormerMembers(of: cluster)
        controller.budget.begin(cluster)
        var driver = ClusterDriver(over: cluster, at: controller.life.now)
        defer {
            cluster = driver.result
            controller.budget.end(cluster)
        }
        while let stage = driver.next() {
            guard let model = Self.models[ObjectIdentifier(stage)] else {
                controller.life.require(false, .modelled, "\(stage) is in no mode")
                break
            }
            guard let outcome = try model.run(&driver, controller) else { continue }
            if outcome != .settled { return outcome }
            break
        }
        return .again(after: .seconds(120), because: "the loop of hosts wakes a cluster whose members it has to retire")
    }

    /// Whether a pass has left everything as it was, as far as the choice of faults and of rest needs to know.
    private static func isQuiet(_ cluster: EtcdCluster, since base: EtcdCluster) -> Bool {
        let (new, old) = (cluster.status, base.status)
        return new.phase == old.phase && new.action == old.action && new.members.count == old.members.count
            && new.conditions[.progressing]?.reason == old.conditions[.progressing]?.reason
            && new.conditions[.usersReady]?.reason == old.conditions[.usersReady]?.reason
            && new.lastOperation == old.lastOperation && new.rollout == old.rollout && new.operation == old.operation
            && new.hibernation == old.hibernation && new.restore?.phase == old.restore?.phase
            && new.recovery?.phase == old.recovery?.phase && new.incarnation == old.incarnation
            && new.drill == old.drill && new.retirement == old.retirement
    }
}
