import Model

@testable import Plans

/// The facts and effects of the stages that give a cluster its members and their certificates.
enum CreationModel {
    static func create(_ controller: ControllerModel, _ cluster: inout EtcdCluster, _ pass: inout ClusterPass) throws
        -> Outcome?
    {
        let now = pass.now
        let perform: (CreationEffect, EtcdCluster, inout CreationFacts) throws -> Void = {
            try Self.perform($0, for: $1, &$2, controller)
        }
        if let end = try controller.take(CreationStep.claim(cluster, expectsAnswers: false), &cluster, { _, _ in }) {
            return end
        }
        do {
            return try controller.rounds(
                &cluster, from: CreationFacts(), { CreationStep.takeOver($0, $1, now: now) }, perform: perform)
                ?? controller.rounds(
                    &cluster, from: CreationFacts(), { CreationStep.plan($0, $1, now: now) }, perform: perform)
        } catch let problem as AccessProblem {
            return try controller.take(CreationStep.refuse(cluster, problem, now: now), &cluster) { _, _ in }
        }
    }

    /// The stage that changes the homes of an undeletion or an adoption.
    static func finish(by step: @escaping (EtcdCluster, CreationFacts) -> CreationStep.Result)
        -> ControllerModel.Feature
    {
        { controller, cluster, _ in
            try controller.rounds(&cluster, from: CreationFacts(), step) { try perform($0, for: $1, &$2, controller) }
        }
    }

    private static func perform(
        _ effect: CreationEffect, for cluster: EtcdCluster, _ facts: inout CreationFacts, _ controller: ControllerModel
    ) throws {
        switch effect {
        case .requireReach: break
        case .plan:
            let silent = controller.world.hosts.filter { !$0.answers }.map(\.name)
            try UnheardHosts(for: cluster, controller.members.placement(for: cluster), silent: silent).requireNone()
            facts.members = try controller.members.planMembers(of: cluster)
            facts.incarnation = "token-\(controller.world.newID())"
        case .members(let effect): try controller.perform(effect, for: cluster)
        case .findAdoptable(let wish): facts.adoption = try adoption(wish, for: cluster, in: controller.world)
        case .findDeleted(let uid):
            guard controller.deleted?.metadata.uid == uid else { throw ModelError("no cluster has the uid \(uid)") }
            facts.former = controller.deleted
        }
    }

    /// Certificates never expire, and all members trust them.
    static func issueCertificates(_ controller: ControllerModel, _ cluster: inout EtcdCluster, _: inout ClusterPass)
        throws
        -> Outcome?
    {
        cluster = CertificateStep.settle(cluster).record
        guard CertificateStep.isEncrypted(cluster) else {
            if cluster.status.tls != nil { cluster = CertificateStep.cleared(cluster).record }
            return nil
        }
        var (facts, urls) = (CertificateFacts(), [String: String]())
        facts.trust = "authority"
        for member in cluster.status.members where CertificateStep.lacksOtherPeerURL(member, in: cluster) {
            urls[member.name] = try controller.members.planOtherPeerURL(of: member)
        }
        cluster = CertificateStep.distribute(cluster, facts, rootPassword: nil, otherPeerURLs: (urls, nil)).record
        cluster = CertificateStep.report(cluster, facts).record
        return nil
    }

    static func search(_ controller: ControllerModel, _ cluster: inout EtcdCluster, _ pass: inout ClusterPass) throws
        -> Outcome?
    {
        guard let question = MemberSearch.question(about: cluster, pass.observed) else { return nil }
        let facts = facts(for: question, about: cluster, in: controller.world)
        return try controller.take(MemberSearch.step(cluster, facts), &cluster) { _, _ in controller.forgetMembers() }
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
        world.homes.filter(\.host.answers).map { home in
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
