import Model
import TestSupport
import Testing

/// Features together, on real etcd, beside an independent client, and without a restart of the controller.
@Suite(.enabled(if: Verifier.isInstalled && RealEtcd.isAvailable(.v3_5_30), "needs python3-h2 and etcd 3.5.30"))
struct FeatureTests {
    // Each test is a process, so these can run side by side.
    @Test(.timeLimit(.minutes(10)), arguments: cases([.local], .direct))
    func local(_ features: FeatureCase) async throws { try await Self.check(features) }

    @Test(.timeLimit(.minutes(10)), arguments: cases([.hosts, .imported], .direct))
    func elsewhere(_ features: FeatureCase) async throws { try await Self.check(features) }

    @Test(.timeLimit(.minutes(10)), arguments: cases([.local, .hosts, .imported], .gateway))
    func throughGateway(_ features: FeatureCase) async throws { try await Self.check(features) }

    @Test(
        .enabled(if: PodRig.isPossible, PodRig.needs), .timeLimit(.minutes(10)), .serialized,
        arguments: FeatureCase.chosen.filter { $0.provider == .pods })
    func inPods(_ features: FeatureCase) async throws {
        try await PodRig.run(features.testDescription) { try await Self.check(features, in: $0) }
    }

    private static func cases(_ providers: [FeatureCase.Provider], _ route: FeatureCase.Route) -> [FeatureCase] {
        FeatureCase.chosen.filter { providers.contains($0.provider) && $0.route == route }
    }

    private static func check(_ features: FeatureCase, in rig: PodRig? = nil) async throws {
        let start = ContinuousClock.now
        try await FeatureCluster.run(features, in: rig) { original in
            let controller = original.controller
            let verifier = try await Verifier(original.clientAccess, isPatient: features.isUnnoticed)
            try await Self.begin(features.beside, controller)

            var operation = FeatureOperation(original, verifier)
            try await operation.perform()
            let cluster = operation.cluster

            try await verifier.waitForProgress()
            try await verifier.pause()
            if features.isUnnoticed { #expect(verifier.errors.isEmpty, "\(verifier.errors.prefix(10))") }
            let compacts =
                [.fillQuota, .recover].contains(features.operation)
                || features.operation == .restore && features.route == .gateway
            try await verifier.expectContent(lost: operation.lost, mayBeCompacted: compacts)
            try await controller.succeed("backup", cluster.name, "--wait")
            try await Self.expectCaughtUp(features, original)
            try await Self.expectProtection(features, verifier.access)
            try await Self.expectGoodReport(cluster)
        }
        print("\(features.testDescription): \(ContinuousClock.now - start)")
    }

    private static func begin(_ beside: FeatureCase.Beside, _ controller: ControllerFixture) async throws {
        switch beside {
        case .nothing, .changeLog: break
        case .learner:
            try await controller.succeed("wait", "ec/orders", "--for", "condition=LearnersReady", "--timeout", "100s")
        case .standby: try await controller.succeed("migrate", "orders", "standby", "--standby", "--size", "1")
        case .trialRestore:
            try await controller.succeed("backup", "orders", "--wait")
            try await controller.succeed("backup", "drill", "orders", "--wait=false")
        }
    }

    /// What runs beside the original cluster has its newest revision.
    private static func expectCaughtUp(_ features: FeatureCase, _ original: FeatureCluster) async throws {
        let (controller, access) = (original.controller, try await original.access)
        let answer = try await ClientAccess.succeed("the revision is read") {
            try await access.etcdctl("get", "x", "--write-out=json")
        }
        let revision = try #require(try Value(json: answer)[path: "header", "revision"]?.integer)
        switch features.beside {
        case .nothing: break
        case .changeLog:
            try await controller.wait(for: EtcdCluster.self, "orders", until: "has logged the revision \(revision)") {
                $0.status.backup?.log?.revision ?? 0 >= revision
            }
        case .learner:
            let record = try await original.waitForLearner(at: revision)
            let list = try await ClientAccess.succeed("the members are listed") {
                try await access.etcdctl("member", "list")
            }
            #expect(list.split(separator: "\n").count { $0.hasSuffix("true") } == 1, "\(list)")
            let secret = try await controller.record(Secret.self, record.status.tls?.clientSecret ?? "none")
            #expect(secret?.text("endpoints")?.contains(record.status.learners[0].endpoint) != true)
        case .standby where features.operation == .recover:
            // The standby may hold what the recovery has lost, so it must stay as it is.
            try await controller.wait(for: EtcdMigration.self, "orders-to-standby", until: "has stopped following") {
                $0.status.conditions[.synced]?.status == .false
            }
        case .standby:
            try await controller.wait(for: EtcdMigration.self, "orders-to-standby", until: "has applied \(revision)") {
                $0.status.applied ?? 0 >= revision && $0.status.conditions[.synced]?.status == .true
            }
        case .trialRestore:
            // A recovery begins another history, for which the report asks for a new trial.
            if features.operation == .recover { try await controller.succeed("backup", "drill", "orders") }
            let record = try await controller.wait(for: EtcdCluster.self, "orders", until: "has a trial restore") {
                $0.status.drill?.history.isEmpty == false
            }
            #expect(record.status.drill?.history.first?.verdict == .passed, "\(record.status.drill?.history ?? [])")
        }
    }

    /// Each member still rejects a client that lacks one of the credentials.
    private static func expectProtection(_ features: FeatureCase, _ access: ClientAccess) async throws {
        for endpoint in access.endpoints {
            var (stranger, anonymous) = (access, access)
            (stranger.endpoints, stranger.certificate, stranger.key) = ([endpoint], "", "")
            (anonymous.endpoints, anonymous.password) = ([endpoint], "")
            if features.hasTLS {
                #expect(endpoint.hasPrefix("https://"))
                #expect(
                    try await stranger.etcdctl("get", "x", "--dial-timeout=500ms", "--command-timeout=500ms").status
                        != 0)
            }
            if features.hasUsers {
                let errors = try await anonymous.etcdctl("get", "x").errors
                #expect(errors.contains("user name is empty") || errors.contains("permission denied"), "\(errors)")
            }
        }
    }

    private static func expectGoodReport(_ cluster: FeatureCluster) async throws {
        try await eventually("the members agree and the report is OK", timeout: .seconds(20), poll: .seconds(2)) {
            let text = try await cluster.controller.succeed("inspect", cluster.name, "-o", "json")
            let document = try Value(json: text)
            let report = document["clusters"]?.array?.first ?? document
            let comparison = report["inspections"]?.array?.first { $0["type"] == "Consistency" }
            guard report["state"] == "OK", comparison?["verdict"] == "Consistent" else {
                throw TestSupportError("\(report["findings"]?.json ?? "") \(report["inspections"]?.json ?? text)")
            }
            return true
        }
    }
}
