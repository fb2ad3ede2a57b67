import Model
import Testing

@testable import Plans

/// How a cluster changes between connections with and without TLS, simulated with the plan alone.
struct EncryptionPlanTests {
    /// A cluster that does what the plan decides, one step at a time.
    private struct Simulation {
        var situation: ClusterSituation
        var steps: [String] = []

        init(encrypted: Bool) {
            var spec = EtcdClusterSpec()
            (spec.version, spec.size) = ("3.5.30", 3)
            spec.tls = encrypted ? ClusterTLS() : nil
            situation = ClusterSituation(
                spec: spec, generation: 1, status: EtcdClusterStatus(), health: nil,
                installed: HostVersions(byHost: ["local": ["3.5.30"]]),
                now: Timestamp(secondsSinceEpoch: 1_000_000))
            situation.status.tls = ClusterTLSStatus()
            situation.status.tls?.trust = "t1"
            var health = HealthObservation(takenAt: situation.now, members: [])
            for number in 0..<3 {
                var member = MemberStatus()
                (member.name, member.id) = ("m-\(number)", "\(number + 1)")
                let scheme = encrypted ? "https" : "http"
                (member.endpoint, member.peerURL) = ("\(scheme)://a:1\(number)", "\(scheme)://a:2\(number)")
                member.settings = MemberSettings(of: spec)
                member.settings?.tls = encrypted ? .required : .off
                member.settings?.trust = encrypted ? "t1" : ""
                situation.status.members.append(member)
                situation.processes[member.name] = ProcessView(pid: 1, newRestarts: 0, message: "")
                let id = MemberID(UInt64(number + 1))
                var seen = MemberHealth(name: member.name, id: id, endpoint: member.endpoint, isLearner: false)
                seen.linearizableRead = .answered(.milliseconds(1))
                let sample = StatusSample(
                    clusterID: 9, memberID: id, version: "3.5.30", leader: 1, raftTerm: 1, raftIndex: 1,
                    raftAppliedIndex: 1, revision: 1, dbSize: 1, dbSizeInUse: 1, isLearner: false, alarms: [])
                seen.status = .answered(Timed(sample, .milliseconds(1)))
                health.members.append(seen)
            }
            situation.health = health
        }

        /// Takes one step; returns false if the members match the spec.
        mutating func step() -> Bool {
            let isEncrypted = situation.spec.tls != nil
            for index in situation.status.members.indices {
                let member = situation.status.members[index]
                guard member.otherPeerURL.isEmpty, !member.isMoved(toTLS: isEncrypted) else { continue }
                situation.status.members[index].otherPeerURL = MemberStatus.otherScheme(of: member.peerURL) + "9"
            }
            switch ClusterPlan(situation: situation).next() {
            case .done: return false
            case .configure(let name, let settings, let cause):
                #expect(cause == .certificates)
                update(name) { $0.settings = settings }
                steps.append("\(name) \(settings.tls.rawValue)")
            case .act(let action) where action.type == .changePeerURL:
                update(action.member) { $0.move() }
                steps.append("\(action.member) moves")
            case .hold, .wait:
                steps.append("waits")
                situation.oldClients = .gone
            case let other: Issue.record("unexpected: \(other)")
            }
            return true
        }

        private mutating func update(_ name: String, _ change: (inout MemberStatus) -> Void) {
            guard let index = situation.status.members.firstIndex(where: { $0.name == name }) else { return }
            change(&situation.status.members[index])
        }

        /// The first connection between two members that is impossible now.
        var gap: String? {
            for target in situation.status.members {
                let isEncrypted = target.peerURL.hasPrefix("https://")
                let accepts = target.settings?.tls == .optional || (target.settings?.tls == .required) == isEncrypted
                guard accepts else { return "\(target.name) does not listen at \(target.peerURL)" }
                for source in situation.status.members where isEncrypted && source.settings?.tls == .off {
                    return "\(source.name) has no certificate for \(target.peerURL)"
                }
            }
            return nil
        }
    }

    @Test("TLS is switched on and off in three stages, each for all members, and the leader last")
    func stages() {
        var simulation = Simulation(encrypted: false)
        simulation.situation.spec.tls = ClusterTLS()
        while simulation.step() { #expect(simulation.gap == nil) }
        #expect(
            simulation.steps == [
                "m-1 Optional", "m-2 Optional", "m-0 Optional", "m-0 moves", "m-1 moves", "m-2 moves", "waits",
                "m-1 Required", "m-2 Required", "m-0 Required",
            ])
        simulation.steps = []
        simulation.situation.spec.tls = nil
        simulation.situation.oldClients = .quiet
        while simulation.step() { #expect(simulation.gap == nil) }
        #expect(simulation.steps.filter { $0.hasSuffix("Off") } == ["m-1 Off", "m-2 Off", "m-0 Off"])
        #expect(simulation.situation.status.members.allSatisfy { $0.endpoint.hasPrefix("http://") })
    }

    @Test(
        "A change can be turned back after every step, and members always reach each other", arguments: [true, false])
    func turnedBack(isEncrypted: Bool) {
        for count in 0..<12 {
            var simulation = Simulation(encrypted: isEncrypted)
            simulation.situation.spec.tls = isEncrypted ? nil : ClusterTLS()
            for _ in 0..<count where simulation.step() { #expect(simulation.gap == nil) }
            simulation.situation.spec.tls = isEncrypted ? ClusterTLS() : nil
            var rest = 40
            while simulation.step(), rest > 0 {
                rest -= 1
                #expect(simulation.gap == nil, "after \(count) steps: \(simulation.steps)")
            }
            #expect(rest > 0, "it does not end: \(simulation.steps)")
            let end: MemberTLS = isEncrypted ? .required : .off
            #expect(simulation.situation.status.members.allSatisfy { $0.settings?.tls == end })
        }
    }

    @Test(
        "A member that accepts only TLS starts again when all serve, but not for ever",
        arguments: [
            // Its settings are new; its starts so far; another member is down.
            (true, 1, false, "restart m-1"), (false, 0, false, "restart m-1"), (true, 9, false, "restart m-1"),
            (true, 1, true, "MembersMissing"), (true, 10, false, "revert m-1 OneWayOnly"),
            (false, 10, false, "configure m-2"),
        ] as [(Bool, Int64, Bool, String)])
    func oneWay(isNew: Bool, starts: Int64, isOtherDown: Bool, expected: String) {
        var simulation = Simulation(encrypted: false)
        simulation.situation.spec.tls = ClusterTLS()
        let former = simulation.situation.status.members[1].settings
        _ = simulation.step()
        var situation = simulation.situation
        situation.status.members[1].formerSettings = isNew ? former : nil
        situation.status.members[1].oneWayStarts = starts
        situation.health?.members[1].acceptsOnlyTLS = true
        if isOtherDown { situation.health?.members[2].linearizableRead = .notAsked }
        let decision = ClusterPlan(situation: situation).next()
        let text: String =
            switch decision {
            case .act(let action) where action.type == .restart: "restart \(action.member)"
            case .revert(let name, let reason, _): "revert \(name) \(reason)"
            case .configure(let name, _, _): "configure \(name)"
            case .wait(let reason, _): reason
            default: "\(decision)"
            }
        #expect(text == expected)
        // The restart is a repair, and waits for no turn.
        if case .act = decision { #expect(DisruptionPlan(situation: situation, decision: decision).need == nil) }
    }

    @Test(
        "A peer URL that only etcd knows is taken back before the member stops listening at it",
        arguments: [true, false])
    func lostMove(wasEncrypted: Bool) throws {
        var simulation = Simulation(encrypted: wasEncrypted)
        simulation.situation.spec.tls = wasEncrypted ? nil : ClusterTLS()
        for _ in 0..<3 { _ = simulation.step() }
        var situation = simulation.situation
        let member = situation.status.members[0]
        situation.health?.members[0].peerURLs = [member.otherPeerURL]
        situation.spec.tls = wasEncrypted ? ClusterTLS() : nil
        situation.oldClients = .gone
        guard case .act(let action) = ClusterPlan(situation: situation).next() else {
            Issue.record("the URL stays")
            return
        }
        var cluster = EtcdCluster()
        (cluster.spec, cluster.status) = (situation.spec, situation.status)
        cluster.status.action = action
        let entry = ConfirmedMembers.Entry(
            id: 1, name: member.name, peerURLs: [member.otherPeerURL], isLearner: false, answers: true, isServing: true,
            applied: 1)
        let change = try ChangeCalls(for: action, in: cluster, among: ConfirmedMembers(members: [entry], leader: 1))
        #expect(change.calls == [.update(1, peerURL: member.peerURL)])
        var step = ChangeStep(cluster, at: situation.now)
        step.follow(.succeeded(change.result), at: situation.now)
        #expect(step.step.record.status.members[0] == member)
    }

    @Test("Clients in the old way are waited for, and the plan says who they are")
    func oldClients() {
        var simulation = Simulation(encrypted: false)
        simulation.situation.spec.tls = ClusterTLS()
        for _ in 0..<6 { _ = simulation.step() }
        simulation.situation.oldClients = .connected(["m-1": 3])
        guard case .hold("WaitingForClients", let text) = ClusterPlan(situation: simulation.situation).next() else {
            Issue.record("it does not wait")
            return
        }
        #expect(text.hasPrefix("connections without TLS: 3 to m-1"))
        #expect(text.contains(EtcdCluster.dropOldClients))
    }

    @Test("Nothing changes without certificates")
    func withoutCertificates() {
        var simulation = Simulation(encrypted: false)
        simulation.situation.spec.tls = ClusterTLS()
        simulation.situation.status.tls = nil
        guard case .hold("CertificatesMissing", _) = ClusterPlan(situation: simulation.situation).next() else {
            Issue.record("it does not wait")
            return
        }
    }

    @Test("Members trust a new authority before the cluster grows")
    func growth() {
        var situation = Simulation(encrypted: true).situation
        situation.spec.size = 5
        situation.status.tls?.trust = "t2"
        for _ in 0..<3 {
            guard
                case .configure(let name, let settings, for: .certificates) = ClusterPlan(situation: situation).next(),
                let index = situation.status.members.firstIndex(where: { $0.name == name })
            else { break }
            situation.status.members[index].settings = settings
        }
        #expect(situation.status.members.map(\.settings?.trust) == ["t2", "t2", "t2"])
        #expect(ClusterPlan(situation: situation).next() == .extend(because: "spec.size is 5, and the cluster has 3"))
    }

    @Test("A member without a certificate does not join, and the status says why", arguments: [false, true])
    func uncertified(hasCertificate: Bool) {
        var (situation, cluster, facts) = (Simulation(encrypted: true).situation, EtcdCluster(), CertificateFacts())
        situation.health?.members.removeLast()
        situation.status.members[2].id = ""
        situation.status.members[2].joiningFor = .size
        (cluster.status, facts.trust, facts.members) = (situation.status, "t1", hasCertificate ? ["m-2": "pem"] : [:])
        situation.status = CertificateStep.report(cluster, facts).record.status
        let expected: ClusterPlan.Decision =
            hasCertificate
            ? .act(ClusterAction(.join, "m-2", for: .size, because: "m-2 is a new member"))
            : .hold(reason: "CertificatesMissing", CertificateStep.lack(of: situation.status.members[2]))
        #expect(ClusterPlan(situation: situation).next() == expected)
    }
}
