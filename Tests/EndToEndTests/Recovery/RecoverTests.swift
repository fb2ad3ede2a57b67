import Glibc
import Model
import TestSupport
import Testing

/// A cluster whose majority loses its data, recovered as a person would do it.
@Suite(.timeLimit(.minutes(10)))
struct RecoverTests {
    @Test("Two of three members are destroyed, then all three: the stated loss is the real one, and the endpoints stay")
    func lifeAfterDeath() async throws {
        try await ControllerFixture.run { fixture, _ in
            try await fixture.apply(
                ControllerFixture.manifest("orders", more: "  backup: {interval: 1h, log: {interval: 1s}}"))
            let old = try await fixture.waitForCluster("orders")
            let keys = (0..<300).map { "key/\($0)" }
            try await SteadyWriter.fill(old.status.members[0].endpoint, keys)
            // The other two members are a quorum, so the survivor may lag until it has answered a linearizable read.
            #expect(try await Self.keys(old.status.members[1].endpoint) == Set(keys))
            let early = try await fixture.lodestone("recover", "orders", "--yes")
            #expect(early.status == 1 && early.errors.contains("a quorum serves"), "\(early)")

            try Self.destroy(["orders-0", "orders-2"], of: old, fixture)
            try await Self.waitUntilLost("orders", fixture)
            let clock = ContinuousClock()
            let planning = clock.now
            let plan = try await fixture.succeed("recover", "orders", "--dry-run", "-o", "json")
            if Soak.isLong { #expect(clock.now - planning < .seconds(30)) }
            let choices = try Self.choices(plan)
            let best = try #require(choices.first)
            #expect(best.name == "orders-1" && best.loss == .unknown && best.revision == 301, "\(plan)")
            #expect(choices.filter { $0.revision == nil }.map(\.name) == ["orders-0", "orders-2"])

            let carrying = clock.now
            let output = try await fixture.succeed("recover", "orders", "--yes")
            if Soak.isLong { #expect(clock.now - carrying < .seconds(120)) }
            let new = try await fixture.waitForCluster("orders")
            #expect(new.status.clusterID != old.status.clusterID && new.status.incarnation != old.status.incarnation)
            #expect(new.status.members.map(\.endpoint) == old.status.members.map(\.endpoint))
            let raised = 301 + RevisionRaise.usual
            #expect(new.status.restore?.keys == best.keys && new.status.restore?.revision == raised, "\(output)")
            for member in new.status.members { #expect(try await Self.keys(member.endpoint) == Set(keys)) }

            // A backup of the new history exists, and the log follows it. Then nothing else is left.
            try await eventually("the new history is backed up", timeout: .seconds(60)) {
                let backup = try await fixture.record(EtcdCluster.self, "orders")?.status.backup
                return backup?.kept == 1 && backup?.log?.revision ?? 0 >= raised
            }
            try await SteadyWriter.fill(new.status.members[0].endpoint, ["late"])
            let last = try await eventually("the last write is logged", timeout: .seconds(30)) { () -> EtcdCluster? in
                let cluster = try await fixture.record(EtcdCluster.self, "orders")
                return cluster?.status.backup?.log?.revision ?? 0 > raised ? cluster : nil
            }
            try Self.destroy(["orders-0", "orders-1", "orders-2"], of: last, fixture)
            try await Self.waitUntilLost("orders", fixture)
            try await fixture.succeed("recover", "orders", "--yes")
            let again = try await fixture.waitForCluster("orders")
            #expect(try await Self.keys(again.status.members[2].endpoint) == Set(keys + ["late"]))
        }
    }

    @Test("While the storage cannot be read, --yes chooses nothing, and no member is given up for a backup")
    func unreadStorage() async throws {
        try await ControllerFixture.run { fixture, _ in
            try await fixture.apply(
                ControllerFixture.manifest("orders", more: "  backup: {interval: 1h, log: {interval: 1s}}"))
            let old = try await fixture.waitForCluster("orders")
            try await SteadyWriter.fill(old.status.members[1].endpoint, ["a", "b"])
            try await eventually("the last write is logged", timeout: .seconds(60)) {
                let backup = try await fixture.record(EtcdCluster.self, "orders")?.status.backup
                return backup?.kept == 1 && backup?.log?.revision ?? 0 >= 3
            }
            let storage = "\(fixture.data)/backups"
            try #require(rename(storage, fixture.file("unmounted")) == 0)
            try Self.destroy(["orders-0", "orders-2"], of: old, fixture)
            try await Self.waitUntilLost("orders", fixture)

            let unattended = try await fixture.lodestone("recover", "orders", "--yes")
            #expect(unattended.status == 1 && unattended.errors.contains("add --from orders-1"), "\(unattended)")
            let choices = try #require(try await fixture.record(EtcdCluster.self, "orders")?.status.recovery?.choices)
            let backup = try #require(choices.first { $0.isBackup && $0.revision != nil }).name
            let named = try await fixture.lodestone("recover", "orders", "--from", backup, "--yes", "--timeout", "40s")
            #expect(named.status == 1 && named.errors.contains("so nothing was changed"), "\(named)")
            #expect(try await fixture.record(EtcdCluster.self, "orders")?.status.incarnation == old.status.incarnation)

            // After a check, the record calls the backup lost, and does so for a while after the mount has returned.
            #expect(try await fixture.lodestone("backup", "verify", backup).status == 1)
            #expect(try await fixture.record(EtcdBackup.self, backup)?.status.phase == .lost)
            let later = try await fixture.lodestone("recover", "orders", "--yes")
            #expect(later.status == 1 && later.errors.contains("add --from orders-1"), "\(later)")
            try #require(rename(fixture.file("unmounted"), storage) == 0)
            let plan = try await fixture.succeed("recover", "orders", "--dry-run", "-o", "json")
            let found = try #require(try Self.choices(plan).first { $0.isBackup })
            try await fixture.succeed("recover", "orders", "--from", found.name, "--yes")
            try await fixture.waitForCluster("orders")
            #expect(try await Self.keys(old.status.members[0].endpoint) == ["a", "b"])
        }
    }

    @Test("A serving cluster is set back at its endpoints, and the printed command returns to the former state")
    func setBack() async throws {
        try await ControllerFixture.run { fixture, _ in
            try await fixture.apply(
                ControllerFixture.manifest("orders", more: "  backup: {interval: 1h, log: {interval: 1s}}"))
            let old = try await fixture.waitForCluster("orders")
            let endpoint = old.status.members[0].endpoint
            try await eventually("the log follows a backup", timeout: .seconds(60)) {
                let backup = try await fixture.record(EtcdCluster.self, "orders")?.status.backup
                return backup?.kept == 1 && backup?.log?.revision != nil
            }
            try await SteadyWriter.fill(endpoint, ["a", "b"])
            try await SteadyWriter.fill(endpoint, ["c", "d", "e"])
            try await eventually("the last write is logged", timeout: .seconds(30)) {
                try await fixture.record(EtcdCluster.self, "orders")?.status.backup?.log?.revision ?? 0 >= 6
            }
            let unknown = try await fixture.lodestone("recover", "orders", "--at-revision", "99", "--yes")
            #expect(unknown.status == 1, "\(unknown)")
            let plan = try await fixture.succeed("recover", "orders", "--at-revision", "3", "--dry-run")
            #expect(plan.contains("3 revisions so far") && plan.contains("3 created"), "\(plan)")
            #expect(try await fixture.record(EtcdCluster.self, "orders")?.status.clusterID == old.status.clusterID)

            let output = try await fixture.succeed("recover", "orders", "--at-revision", "3", "--yes")
            let new = try await fixture.waitForCluster("orders")
            #expect(new.status.members.map(\.endpoint) == old.status.members.map(\.endpoint))
            #expect(new.status.restore?.revision == 3 + RevisionRaise.usual, "\(output)")
            for member in new.status.members { #expect(try await Self.keys(member.endpoint) == ["a", "b"]) }

            let undo = try #require(Remedy(stored: output).commands.last)
            try await fixture.succeed(all: Array(undo.arguments.dropFirst()) + ["--yes"])
            let last = try await fixture.waitForCluster("orders")
            #expect(last.status.restore?.revision == 6 + 2 * RevisionRaise.usual)
            #expect(try await Self.keys(endpoint) == ["a", "b", "c", "d", "e"])
        }
    }

    /// Takes the data of members away while they run, and then kills them at once.
    private static func destroy(_ names: [String], of cluster: EtcdCluster, _ fixture: ControllerFixture) throws {
        let homes = "\(fixture.data)/members/default/\(cluster.metadata.name)/\(cluster.status.incarnation)"
        for name in names {
            try #require(rename("\(homes)/\(name)/data", fixture.file("gone-\(name)-\(cluster.status.clusterID)")) == 0)
        }
        for member in cluster.status.members where names.contains(member.name) {
            if let pid = member.pid { kill(pid_t(pid), SIGKILL) }
        }
    }

    private static func waitUntilLost(_ name: String, _ fixture: ControllerFixture) async throws {
        try await eventually("no member serves", timeout: .seconds(60)) {
            let phase = try await fixture.record(EtcdCluster.self, name)?.status.phase ?? .unknown
            return [.quorumLost, .failed].contains(phase)
        }
    }

    private static func choices(_ text: String) throws -> [RecoveryChoice] {
        var decoding = Decoding()
        return (try Value(json: text).array ?? []).compactMap { RecoveryChoice.decode($0, &decoding) }
    }

    private static func keys(_ endpoint: String) async throws -> Set<String> {
        // A read fails if the leader changes meanwhile.
        let output = try await ClientAccess.succeed("\(endpoint) lists its keys") {
            try await Etcdctl.attempt(endpoint, ["get", "", "--prefix", "--keys-only"])
        }
        return Set(output.split(separator: "\n").map(String.init))
    }
}
