import Etcd
import Glibc
import Model
import TestSupport
import Testing
import Transport

/// The etcd version of a running cluster changes while clients use it.
@Suite(.timeLimit(.minutes(Soak.isLong ? 60 : 10)))
struct UpgradeTests {
    @Test(
        "A cluster under load is upgraded from 3.4 to 3.5 without a lost write, and what cannot work is refused before",
        .enabled(if: RealEtcd.isAvailable(.v3_5_30), "an etcd is missing"))
    func underLoad() async throws {
        let new = try #require(RealEtcd.Version.v3_5_30.directory)
        try await ControllerFixture.run(extraArguments: ["--etcd-dir", new, "--upgrade-watch", "3s"]) { fixture, _ in
            // Beside other tests, the leader can stall for a second, and an election would change the order of restarts.
            let timing = Soak.isLong ? "" : "  args: {election-timeout: \"4000\"}"
            try await fixture.apply(ControllerFixture.manifest("orders", more: timing))
            let before = try await fixture.wait(for: EtcdCluster.self, "orders", until: "runs and has a leader") {
                $0.status.phase == .running && !$0.status.leader.isEmpty
            }
            // The upgrade can be over in five seconds.
            let traffic = try ClientTraffic.start(
                at: before.status.members.map(\.endpoint), rate: Soak.rounds(60, long: ClientTraffic.usualRate))

            let missing = try await fixture.lodestone("upgrade", "orders", "--to", "3.5.99")
            #expect(
                missing.status == 1
                    && missing.errors.contains("installed versions: \(EtcdNumber.v3_4), \(EtcdNumber.v3_5_30)"),
                "\(missing)")
            let flag = try await fixture.apply(
                ControllerFixture.manifest("orders", more: "  args: {no-such-flag: \"1\"}"))
            #expect(flag.status == 1 && flag.errors.contains("remove it from spec.args"), "\(flag)")
            let plan = try await fixture.succeed("upgrade", "orders", "--to", EtcdNumber.v3_5_30, "--dry-run")
            #expect(plan.contains("\(before.status.leader) (leader)") && plan.contains("now: 3 of 3"), "\(plan)")
            #expect(try await fixture.record(EtcdCluster.self, "orders")?.spec.version == EtcdNumber.v3_4)

            try await fixture.succeed("upgrade", "orders", "--to", EtcdNumber.v3_5_30, "--wait", timeout: .seconds(240))
            let after = try #require(try await fixture.record(EtcdCluster.self, "orders"))
            let report = try await traffic.end()
            print("clients during the upgrade: \(report)")
            #expect(report.lost.isEmpty && report.stale == 0 && report.acknowledged > 100, "\(report)")
            if Soak.isLong {
                #expect(
                    report.longestGap < ClientTraffic.allowedGap, "a read failed for longer than an election: \(report)"
                )
            }

            #expect(
                after.status.members.allSatisfy {
                    $0.settings?.version == EtcdNumber.v3_5_30 && $0.formerSettings == nil
                })
            let last = after.status.members.max { $0.startTime ?? .distantPast < $1.startTime ?? .distantPast }
            #expect(last?.name == before.status.leader, "the leader is restarted last")
            let rollout = try #require(after.status.rollout)
            #expect(rollout.from == EtcdNumber.v3_4 && rollout.stopReason.isEmpty && rollout.readMicroseconds ?? 0 > 0)
            let backup = try #require(try await fixture.record(EtcdBackup.self, rollout.backup))
            #expect(backup.status.phase == .succeeded && backup.status.etcdVersion == EtcdNumber.v3_4)
            let back = try await fixture.lodestone("upgrade", "orders", "--to", EtcdNumber.v3_4)
            #expect(back.status == 1 && back.errors.contains("cannot read the data"), "\(back)")
        }
    }

    @Test(
        "One command upgrades a cluster under load from 3.4 through 3.5 to 3.6",
        .enabled(if: RealEtcd.isAvailable(.v3_5_30) && RealEtcd.isAvailable(.v3_6), "an etcd is missing"))
    func throughTwoReleases() async throws {
        let newest = RealEtcd.Version.v3_6.number
        let directories = try [RealEtcd.Version.v3_5_30, .v3_6].flatMap { ["--etcd-dir", try #require($0.directory)] }
        try await ControllerFixture.run(extraArguments: directories + ["--upgrade-watch", "3s"]) { fixture, _ in
            try await fixture.apply(ControllerFixture.manifest("orders"))
            let before = try await fixture.waitForCluster("orders")
            let traffic = try ClientTraffic.start(at: before.status.members.map(\.endpoint))
            let plan = try await fixture.succeed("upgrade", "orders", "--to", newest, "--dry-run")
            #expect(plan.contains(EtcdNumber.v3_5_30) && plan.contains(newest), "\(plan)")
            try await fixture.succeed("upgrade", "orders", "--to", newest, "--wait", timeout: .seconds(400))
            let report = try await traffic.end()
            print("clients during both upgrades: \(report)")
            #expect(report.lost.isEmpty && report.stale == 0 && report.acknowledged > 100, "\(report)")
            if Soak.isLong { #expect(report.longestGap < ClientTraffic.allowedGap, "\(report)") }

            let after = try #require(try await fixture.record(EtcdCluster.self, "orders"))
            #expect(after.status.members.map(\.version) == [newest, newest, newest])
            // The new release works with everything else: a flag, another size, a backup and its restore.
            try await fixture.apply(
                ControllerFixture.manifest(
                    "orders", size: 5, version: newest, more: "  args: {snapshot-count: \"5000\"}"))
            try await eventually("five members run with the flag", timeout: .seconds(180)) {
                let status = try await fixture.record(EtcdCluster.self, "orders")?.status
                guard let status, status.readyMembers == 5, status.phase == .running,
                    status.members.allSatisfy({ $0.settings?.args["snapshot-count"] == "5000" })
                else {
                    throw TestSupportError("\(String(describing: status?.conditions[.progressing]))")
                }
                return true
            }
            try await fixture.succeed("backup", "orders", "--name", "last")
            try await fixture.succeed("restore", "copy", "--from-backup", "last", "--size", "1")
            let copy = try await fixture.waitForCluster("copy")
            let backup = try #require(try await fixture.record(EtcdBackup.self, "last"))
            #expect(copy.status.version == newest && copy.status.restore?.hashKV == backup.status.hashKV)
        }
    }

    @Test(
        "An idle cluster, whose log still has the entries of 3.5, is upgraded through 3.6 to 3.7",
        .enabled(if: [RealEtcd.Version.v3_5_30, .v3_6, .v3_7].allSatisfy(RealEtcd.isAvailable), "an etcd is missing"))
    func idleThroughTwoReleases() async throws {
        let newest = RealEtcd.Version.v3_7.number
        try await ControllerFixture.run(extraArguments: FeatureCluster.etcdDirectories) { fixture, _ in
            try await fixture.apply(ControllerFixture.manifest("orders", size: 1, version: EtcdNumber.v3_5_30))
            let endpoint = try await fixture.waitForCluster("orders").status.members[0].endpoint
            let engine = HTTPEngine(name: "idle")
            defer { engine.shutdown() }
            let client = EtcdClient(engine: engine, endpoint: try Endpoint(url: endpoint))
            try await client.put("k", "v")
            let plan = try await fixture.succeed("upgrade", "orders", "--to", newest, "--dry-run")
            #expect(plan.contains("before etcd 3.6, restart") && plan.contains("before etcd 3.7, restart"), "\(plan)")
            try await fixture.succeed(
                "upgrade", "orders", "--to", newest, "--rehearse", "--wait", timeout: .seconds(400))
            #expect(try await client.get("k")?.valueText == "v")
            #expect(try await client.status().version == newest)
        }
    }

    @Test(
        "A cluster under load is downgraded by one minor version, although the controller is killed on the way",
        .enabled(if: RealEtcd.isAvailable(.v3_5_30) && RealEtcd.isAvailable(.v3_6), "an etcd is missing"),
        arguments: [RealEtcd.Version.v3_6, .v3_7].filter(RealEtcd.isAvailable))
    func downgrade(from present: RealEtcd.Version) async throws {
        let former: RealEtcd.Version = present == .v3_6 ? .v3_5_30 : .v3_6
        let directories = try [former, present].flatMap { ["--etcd-dir", try #require($0.directory)] }
        try await ControllerFixture.run(extraArguments: directories + ["--upgrade-watch", "3s"]) {
            fixture, controller in
            try await fixture.apply(ControllerFixture.manifest("orders", version: present.number))
            let before = try await fixture.waitForCluster("orders")
            let traffic = try ClientTraffic.start(at: before.status.members.map(\.endpoint), rate: 60)
            let plan = try await fixture.succeed("upgrade", "orders", "--to", former.number, "--dry-run")
            #expect(plan.contains("enable etcd's downgrade"), "\(plan)")
            try await fixture.succeed("upgrade", "orders", "--to", former.number)
            _ = try await fixture.wait(for: EtcdCluster.self, "orders", until: "converts its data") {
                $0.status.downgradingTo == (present == .v3_6 ? "3.5" : "3.6")
            }
            try await fixture.killAndStart(&controller)
            try await fixture.succeed("upgrade", "orders", "--to", former.number, "--wait", timeout: .seconds(400))
            let report = try await traffic.end()
            print("clients during the downgrade: \(report)")
            #expect(report.lost.isEmpty && report.stale == 0 && report.acknowledged > 100, "\(report)")
            let after = try #require(try await fixture.record(EtcdCluster.self, "orders")).status
            #expect(after.members.allSatisfy { $0.version == former.number } && after.downgradingTo == nil)
            #expect(
                after.clusterID == before.status.clusterID && after.members.map(\.id) == before.status.members.map(\.id)
            )
        }
    }

    @Test(
        "A change of the version and the change to TLS continue after kills of the controller at random moments",
        .enabled(if: Soak.isLong && RealEtcd.isAvailable(.v3_5_30), "only in make soak"))
    func killed() async throws {
        var random = SeededRandom(seed: TestSeed.of("killed upgrades"))
        let new = try #require(RealEtcd.Version.v3_5_30.directory)
        try await ControllerFixture.run(extraArguments: ["--etcd-dir", new, "--upgrade-watch", "1s"]) {
            fixture, controller in
            for round in 0..<10 {
                let name = "orders\(round)"
                try await fixture.apply(ControllerFixture.manifest(name))
                let plain = try await fixture.waitForCluster(name).status.members.map(\.endpoint)
                let traffic = try ClientTraffic.start(at: plain)
                for tls in ["", "  tls: {automatic: true}"] {
                    try await fixture.apply(ControllerFixture.manifest(name, version: EtcdNumber.v3_5_30, more: tls))
                    for _ in 0..<10 {
                        try await Task.sleep(for: .milliseconds(Int.random(in: 0...2500, using: &random)))
                        try await fixture.killAndStart(&controller)
                    }
                    try await eventually("the members match the spec", timeout: .seconds(240)) {
                        let cluster = try await fixture.record(EtcdCluster.self, name)
                        guard let cluster, cluster.status.observedGeneration == cluster.metadata.generation else {
                            return false
                        }
                        return cluster.status.readyMembers == 3 && cluster.status.action == nil
                            && cluster.status.conditions[.progressing]?.reason == "UpToDate"
                            && cluster.status.members.allSatisfy {
                                $0.version == EtcdNumber.v3_5_30 && ($0.settings?.tls == .required) == !tls.isEmpty
                            }
                    }
                    // Plain connections would delay the change to TLS.
                    guard tls.isEmpty else { continue }
                    let report = try await traffic.end()
                    print("clients during the upgrade with kills: \(report)")
                    #expect(report.lost.isEmpty && report.stale == 0 && report.acknowledged > 100, "\(report)")
                }
                #expect(fixture.members.count == 3)
                try await fixture.succeed("delete", "ec", name, "--unprotect")
                try await eventually("no member is left", timeout: .seconds(60)) { fixture.members.isEmpty }
            }
        }
    }
}

extension Timestamp {
    fileprivate static let distantPast = Timestamp(secondsSinceEpoch: 0)
}
