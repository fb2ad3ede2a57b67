import Model

@testable import Plans

/// A gateway with its facts, whose passes are taken without hosts.
struct GatewayWorld {
    var gateway = EtcdGateway()
    var facts = GatewayFacts()
    var now = Timestamp(secondsSinceEpoch: 1_800_000_000)
    /// What the hosts with these names answer in place of a good report.
    var answers: [String: GatewayResult] = [:]
    /// The calls of all passes, as `run orders-0`.
    private(set) var calls: [String] = []
    private(set) var reasons: [String] = []
    private var nextPort = 24000

    /// The gateway of a Local cluster with TLS, which has a member on each of three machines.
    init(replicas: Int = 2) {
        gateway.metadata = ObjectMeta(name: "orders")
        (gateway.metadata.uid, gateway.spec.clusterRef.name, gateway.spec.replicas) = ("uid", "orders", replicas)
        facts.hosts = [HostView(name: "local", isOwn: true, address: "127.0.0.1")]
        facts.hosts += ["a", "b", "c"].enumerated().map { HostView(name: $1, address: "10.0.0.\($0 + 1)") }
        facts.clusters["orders"] = Self.cluster("orders")
        facts.front = GatewayFront(hasTLS: true, verifiesClients: true)
    }

    static func cluster(
        _ name: String, members: [String: String] = ["a": "https://10.0.0.1:2379", "b": "https://10.0.0.2:2379"]
    ) -> EtcdCluster {
        var cluster = EtcdCluster()
        cluster.metadata = ObjectMeta(name: name)
        (cluster.status.phase, cluster.status.clusterID, cluster.status.incarnation) = (.running, "abc", "\(name)-1")
        cluster.status.members = members.sorted { $0.key < $1.key }.map { host, url in
            var member = MemberStatus()
            (member.name, member.host, member.endpoint, member.peerURL) = ("\(name)-\(host)", host, url, url + "0")
            return member
        }
        return cluster
    }

    var ready: String { gateway.status.conditions[.ready].map { "\($0.status.rawValue) \($0.reason)" } ?? "" }
    var message: String { gateway.status.conditions[.ready]?.message ?? "" }
    var places: [String] { gateway.status.instances.map(\.host) }
    var findings: [String] { gateway.status.findings.map { "\($0.severity.rawValue) \($0.code.rawValue)" } }

    mutating func change(host name: String, _ edit: (inout HostView) -> Void) {
        for index in facts.hosts.indices where facts.hosts[index].name == name { edit(&facts.hosts[index]) }
    }

    /// Makes a host silent since some seconds.
    mutating func silence(_ name: String, for seconds: Int = 0) {
        let since = now - .seconds(seconds)
        change(host: name) { $0.silentSince = since }
        answers[name] = .silent("no route")
    }

    /// Takes enough passes for any change.
    mutating func settle() {
        for _ in 0..<8 { pass() }
    }

    /// Takes one pass, as `GatewayReconciler` does.
    mutating func pass() {
        var driver = StageDriver<GatewayStep>()
        while true {
            switch driver.next(&gateway, &now) {
            case .read:
                var read = facts
                read.front = nil
                driver.take(read)
            case .perform(let effect, var known):
                perform(effect, noting: &known)
                driver.take(known)
            case .record(let events): reasons += events.map(\.reason)
            case .end: return
            }
        }
    }

    private mutating func perform(_ effect: GatewayEffect, noting known: inout GatewayFacts) {
        switch effect {
        case .follow, .releaseAbandonedHolds, .judgeTraffic, .askForRoom: break
        case .configure: known.front = facts.front
        case .call(let planned):
            for instance in gateway.status.instances {
                guard let call = planned[instance.number] else { continue }
                calls.append("\(call) \(instance.name)")
                var report = GatewayReport()
                (report.startTime, report.leader) = (Timestamp(secondsSinceEpoch: 1_700_000_000), "orders-a")
                (report.cluster, report.epoch) = (gateway.clusterName, gateway.route?.epoch ?? 0)
                known.results[instance.number] =
                    answers[instance.host] ?? (call == .remove ? .removed : .report(report))
            }
        case .allocatePorts(var sites):
            for index in sites.indices where sites[index].port == nil {
                sites[index].port = nextPort
                nextPort += 1
            }
            known.sites = sites
        }
    }
}
