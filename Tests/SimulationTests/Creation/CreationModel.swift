import Model

@testable import Plans

/// The effects of the stages that give a cluster its members, and what the hosts have of them.
enum CreationModel {
    fileprivate static func perform(
        _ effect: CreationEffect, for cluster: EtcdCluster, _ facts: inout CreationFacts, _ controller: ControllerModel
    ) throws {
        switch effect {
        case .requireReach: break
        case .plan:
            try requireNoLeftovers(of: cluster, controller)
            facts.members = try controller.members.planMembers(of: cluster)
            facts.incarnation = "token-\(controller.world.newID())"
        case .findAdoptable(let wish): facts.adoption = try adoption(wish, for: cluster, in: controller.world)
        case .findDeleted(let uid):
            facts.former = controller.store.clusters.deleted.last { $0.metadata.uid == uid }
            if facts.former == nil { throw ModelError("no cluster has the uid \(uid)") }
        }
    }

    static func requireNoLeftovers(of cluster: EtcdCluster, _ controller: ControllerModel) throws {
        if found(in: controller.world, for: cluster).contains(where: { $0.isRunning || $0.holdsData }) {
            throw AccessProblem(reason: "MembersExist", description: "members of an earlier cluster exist")
        }
        let silent = controller.world.hosts.filter { !$0.answers }.map(\.name)
        try UnheardHosts(for: cluster, controller.members.placement(for: cluster), silent: silent).requireNone()
    }

    /// The answer of the hosts; nil if they have no member that the record lacks.
    static func facts(for question: MemberSearch.Question, about cluster: EtcdCluster, in world: World) -> MemberSearch
        .Facts?
    {
        let found = found(in: world, for: cluster)
        var plain = cluster
        plain.spec.restore = nil
        guard !UnrecordedMembers(of: cluster, among: found).missing(listed: question.listed).isEmpty,
            let adoption = try? adoption(cluster.status.incarnation, for: plain, in: world)
        else { return nil }
        return MemberSearch.Facts(question, found: found, adopted: adoption.members)
    }

    private static func adoption(_ wish: String, for cluster: EtcdCluster, in world: World) throws -> Adoption {
        var adoption = try Adoption(of: found(in: world, for: cluster), wish, for: cluster)
        var versions: [String: String] = [:]
        for (index, member) in adoption.members.enumerated() {
            let address = MemberStatus.host(of: member.peerURL)
            if member.host.isEmpty {
                adoption.members[index].host = world.hosts.first { $0.address == address }?.name ?? HostName.own
            }
            let home = world.host(adoption.members[index].host)?.home(member.name, of: adoption.incarnation)
            versions[member.name] = home?.process?.launch.settings.version
        }
        adoption.note(versions)
        return adoption
    }

    /// What the files on the hosts that answer show.
    static func found(in world: World, for cluster: EtcdCluster) -> [FoundHome] {
        world.homes(of: cluster.metadata.name).filter(\.host.answers).map { home in
            var found = FoundHome(
                host: home.host.name, path: "/\(home.incarnation)/\(home.name)", incarnation: home.incarnation,
                name: home.name)
            (found.isRunning, found.holdsData) = (home.process != nil, home.data != nil)
            found.owner = FoundHome.Owner(
                cluster: cluster.displayName, clusterUID: cluster.metadata.uid, incarnation: home.incarnation,
                member: home.name)
            let launch = home.process?.launch ?? home.lastLaunch
            (found.clientURL, found.peerURL) = (launch?.clientURL, launch?.peerURL)
            guard let data = home.data else { return found }
            found.identity = FoundHome.Identity(member: data.id, cluster: data.raft.id)
            let members = data.state.members.map {
                FoundHome.Entry(
                    id: $0.id, name: $0.name, clientURL: $0.clientURL.isEmpty ? nil : $0.clientURL, peerURL: $0.peerURL,
                    isLearner: $0.isLearner)
            }
            found.stored =
                data.damage == .corrupt ? nil : FoundHome.MemberList(members: members, index: data.state.index)
            return found
        }
    }
}

extension ModelledStage where Facts == CreationFacts, Effect == CreationEffect {
    static func facts(of _: EtcdCluster, in _: ClusterPass, _: ControllerModel) -> CreationFacts { CreationFacts() }

    static func perform(
        _ effect: CreationEffect, for cluster: EtcdCluster, noting facts: inout CreationFacts,
        _ controller: ControllerModel
    ) throws {
        try CreationModel.perform(effect, for: cluster, &facts, controller)
    }
}

extension ClaimStage: ModelledStage {
    /// Hosts answer at once, or not at all.
    static func facts(of _: EtcdCluster, in _: ClusterPass, _: ControllerModel) -> Bool { false }
}

extension TakeOverStage: ModelledStage {}

extension PlanningStage: ModelledStage {}

extension UndeletionStage: ModelledStage {}

extension AdoptionStage: ModelledStage {}

extension ConfirmationStage: ModelledStage {}

extension SearchStage: ModelledStage {
    static func facts(of _: EtcdCluster, in _: ClusterPass, _: ControllerModel) -> Facts { .notSearched }

    static func perform(
        _ effect: Effect, for cluster: EtcdCluster, noting facts: inout Facts, _ controller: ControllerModel
    ) {
        switch effect {
        case .search(let question):
            facts = .searched(CreationModel.facts(for: question, about: cluster, in: controller.world))
        case .conclude: controller.clusters.observer(of: cluster).forgetMembers()
        }
    }

    static func isRoutine(_ effect: Effect) -> Bool { if case .search = effect { true } else { false } }
}
