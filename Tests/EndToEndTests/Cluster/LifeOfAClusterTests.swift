import Glibc
import Model
import TestSupport
import Testing

/// What a user does from the first apply to the deletion, with real members.
@Suite(.timeLimit(.minutes(15)))
struct LifeOfAClusterTests {
    @Test("A cluster is created, inspected, backed up, reported and deleted, and its data is quarantined")
    func wholeLife() async throws {
        try await ControllerFixture.run { fixture, _ in
            let applied = try await fixture.apply(
                ControllerFixture.manifest(
                    "orders",
                    more: "  backup: {interval: 1h, retention: {keepLast: 3}}\n"
                        + "  inspections: {checkup: {checks: {version: {enabled: false}}}}"))
            #expect(applied.status == 0 && applied.output.contains("etcdcluster/orders created"), "\(applied)")
            let cluster = try await fixture.waitForCluster("orders")
            #expect(cluster.status.members.count == 3)
            #expect(cluster.status.readyMembers == 3)
            #expect(cluster.status.members.count { $0.role == .leader } == 1)
            #expect(cluster.status.incarnation.hasPrefix("default-orders-"))
            #expect(fixture.members.count == 3)

            let inspected = try await fixture.succeed("inspect", "orders", "--fail-on", "critical")
            #expect(inspected.contains("3 members agree at revision"), "\(inspected)")
            // A requested backup that came first would postpone the scheduled one by its interval.
            try await fixture.wait(for: EtcdCluster.self, "orders", until: "has its scheduled backup") {
                $0.status.backup?.kept == 1
            }
            let backup = try await fixture.succeed("backup", "orders", "--wait", "--timeout", "60s", "-o", "json")
            #expect(try EtcdBackup(document: Value(json: backup)).status.phase == .succeeded)
            try await eventually("both backups are on record", timeout: .seconds(30)) {
                try await fixture.record(EtcdCluster.self, "orders")?.status.backup?.kept == 2
            }
            // One slow probe is a warning until the next inspection.
            let report = try await eventually("the report has no warning", timeout: .seconds(30)) {
                () -> ControllerFixture.Output? in
                let report = try await fixture.lodestone("report", "--fail-on", "warning")
                guard report.status == 0 else { throw TestSupportError("\(report)") }
                return report
            }
            #expect(report.output.contains("1 cluster: 1 OK"))
            _ = try Value(json: try await fixture.succeed("report", "-o", "json"))
            #expect(try await fixture.apply(ControllerFixture.manifest("orders")).output.contains("configured"))
            #expect(try await fixture.apply(ControllerFixture.manifest("orders")).output.contains("unchanged"))

            let slip = try await fixture.lodestone("delete", "ec", "orders")
            #expect(slip.status == 1 && slip.errors.contains("--unprotect"), "\(slip)")
            #expect(fixture.members.count == 3)
            try await fixture.succeed("delete", "ec", "orders", "--unprotect")
            try await eventually("the members have ended", timeout: .seconds(60)) { fixture.members.isEmpty }
            try await eventually("the record is gone", timeout: .seconds(30)) {
                try await fixture.record(EtcdCluster.self, "orders") == nil
            }
            #expect(directoryEntries(fixture.data + "/members/quarantine").count == 3)
            #expect(directoryEntries(fixture.data + "/members/default").isEmpty)
            #expect(directoryEntries(fixture.data + "/backups/default/orders").count == 1)
            #expect(try await fixture.records(EtcdInspection.self).isEmpty)
        }
    }

    @Test("A new cluster with the name of a deleted one never uses the old data")
    func madeAgain() async throws {
        try await ControllerFixture.run { fixture, _ in
            try await fixture.apply(ControllerFixture.manifest("again", size: 1, more: "  deletionPolicy: Delete"))
            let first = try await fixture.waitForCluster("again")
            try await fixture.succeed("backup", "again", "--wait")
            try await fixture.succeed("delete", "ec", "again", "--unprotect")
            try await eventually("the record is gone", timeout: .seconds(60)) {
                try await fixture.record(EtcdCluster.self, "again") == nil
            }
            #expect(directoryEntries(fixture.data + "/members/quarantine").isEmpty)
            try await fixture.apply(ControllerFixture.manifest("again", size: 1))
            let second = try await fixture.waitForCluster("again")
            #expect(first.status.incarnation != second.status.incarnation)
            #expect(first.status.clusterID != second.status.clusterID)
            try await fixture.succeed("backup", "again", "--wait")
            #expect(directoryEntries(fixture.data + "/backups/default/again").count == 2)
        }
    }

    @Test("A member killed with -9 is reported and restarted")
    func killedMember() async throws {
        try await ControllerFixture.run { fixture, _ in
            try await fixture.apply(ControllerFixture.manifest("orders"))
            let cluster = try await fixture.waitForCluster("orders")
            let follower = try #require(cluster.status.members.first { $0.role == .follower })
            let pid = try #require(follower.pid.map { Int32($0) })
            let start = ContinuousClock.now
            kill(pid, SIGKILL)
            try await eventually("the record shows it", timeout: .seconds(30), poll: .milliseconds(50)) {
                let member = try await fixture.record(EtcdCluster.self, "orders")?.status.members
                    .first { $0.name == follower.name }
                return member?.phase != .running || member?.restarts == 1
            }
            let noticed = ContinuousClock.now - start
            print("The record showed it after \(noticed), including the time of the requests.")
            let after = try await eventually("the member is back", timeout: .seconds(60)) {
                let cluster = try await fixture.record(EtcdCluster.self, "orders")
                let member = cluster?.status.members.first { $0.name == follower.name }
                return cluster?.status.phase == .running && member?.restarts == 1 ? member : nil
            }
            #expect(after.pid != follower.pid)
            #expect(after.id == follower.id)
        }
    }

    @Test("Members serve after the controller is killed, and the next controller adopts them")
    func adoption() async throws {
        try await ControllerFixture.run { fixture, controller in
            try await fixture.apply(ControllerFixture.manifest("orders"))
            try await fixture.waitForCluster("orders")
            let before = fixture.members.sorted()
            #expect(before.count == 3)
            controller.signal(SIGKILL)
            try await controller.waitForExit()
            #expect(fixture.members.sorted() == before)
            controller = try await fixture.start()
            try await fixture.waitUntilReady()
            try await fixture.waitForCluster("orders")
            #expect(fixture.members.sorted() == before)
            #expect(
                try await fixture.record(EtcdCluster.self, "orders")?.status.members.allSatisfy { $0.restarts == 0 }
                    == true)
            // A clean stop leaves them as well.
            try await controller.end()
            #expect(fixture.members.sorted() == before)
            controller = try await fixture.start()
            try await fixture.waitUntilReady()
        }
    }

    @Test("A member that lost its data is replaced, and with spec.repair Manual it is never started empty")
    func lostData() async throws {
        try await ControllerFixture.run { fixture, controller in
            try await fixture.apply(ControllerFixture.manifest("orders", more: "  repair: Manual"))
            let cluster = try await fixture.waitForCluster("orders")
            let victim = try #require(cluster.status.members.first { $0.role == .follower })
            try await controller.end()
            let pid = try #require(victim.pid.map { Int32($0) })
            kill(pid, SIGKILL)
            try await eventually("it has ended") { !fixture.members.contains(pid) }
            let home = "\(fixture.data)/members/default/orders/\(cluster.status.incarnation)/\(victim.name)/data"
            removeTree(home)
            controller = try await fixture.start()
            try await fixture.waitUntilReady()
            let member = try await eventually("the record shows it", timeout: .seconds(60)) {
                try await fixture.record(EtcdCluster.self, "orders")?.status.members
                    .first { $0.name == victim.name && $0.phase == .failed }
            }
            #expect(member.message.contains(home.dropLast("/data".count)), "\(member.message)")
            #expect(fixture.members.count == 2)
            #expect(try await fixture.lodestone("report", "--fail-on", "warning").status == 3)

            try await fixture.apply(ControllerFixture.manifest("orders"))
            let replacement = try await eventually("it is replaced", timeout: .seconds(60)) {
                let cluster = try await fixture.record(EtcdCluster.self, "orders")
                let member = cluster?.status.members.first { $0.name == victim.name }
                return cluster?.status.phase == .running && member?.isVoter ?? false && member?.phase == .running
                    ? member : nil
            }
            #expect(replacement.id != victim.id && replacement.endpoint == victim.endpoint)
            #expect(directoryEntries(fixture.data + "/members/quarantine").count == 1)
        }
    }
}
