import Model
import TestSupport
import Testing

/// An old source that follows the destination after the cut-over.
@Suite(.serialized, .timeLimit(.minutes(15)))
struct WayBackTests {
    @Test("A rollback keeps all writes, leases and roles, also after a kill of the controller")
    func rollback() async throws {
        try await ControllerFixture.run { fixture, controller in
            let (old, new) = try await migrate(fixture)
            try await Etcdctl.succeed(new, "put", "after", "1")
            try await fixture.killAndStart(&controller)
            let lease = try #require(
                try await Etcdctl.run(new, ["lease", "grant", "900"]).split(separator: " ").dropFirst().first)
            try await Etcdctl.succeed(new, "put", "leased", "1", "--lease", String(lease))
            try await Etcdctl.succeed(new, "role", "add", "later")
            // Until the new controller follows, the status may be that of the killed one.
            try await eventually("the old source gets changes again", timeout: .seconds(180)) {
                try await Etcdctl.run(old, ["get", "leased"]).contains("leased")
            }
            try await wait(for: .inStep, fixture)
            try await eventually("describe shows the way back", timeout: .seconds(180)) {
                try await fixture.succeed("describe", "em", "move").contains("a rollback keeps all writes")
            }

            let writer = try await SteadyWriter.start(at: new)
            try await writer.reach(50)
            let output = try await fixture.succeed("migrate", "rollback", "move")
            #expect(output.contains("RolledBack") && output.contains("with all writes"), "\(output)")
            let acknowledged = await writer.end()
            let revision = try #require(
                try await fixture.record(EtcdMigration.self, "move-back")?.status.frozenRevision)
            let keys = try await Etcdctl.run(old, ["get", "", "--prefix", "--keys-only"]).split(separator: "\n")
            #expect(acknowledged.union(["after"]).subtracting(keys.map(String.init)).isEmpty)
            #expect(try await Etcdctl.run(old, ["lease", "timetolive", String(lease), "--keys"]).contains("leased"))
            #expect(try await Etcdctl.run(old, ["role", "list"]).contains("later"))
            try await Etcdctl.succeed(old, "put", "back", "1")
            try await fixture.release("new", from: "move")
            #expect(try await Etcdctl.hash(old, at: revision) == Etcdctl.hash(new, at: revision))
            #expect(try await fixture.record(EtcdMigration.self, "move-back") == nil)
            try await Etcdctl.succeed(new, "put", "late", "1")
        }
    }

    @Test("A write of a client to the old source ends the way back, freezes the source and is reported")
    func forgottenClient() async throws {
        try await ControllerFixture.run { fixture, _ in
            let (old, new) = try await migrate(fixture)
            try await Etcdctl.succeed(new, "put", "after", "1")
            try await wait(for: .inStep, fixture)
            try await Etcdctl.succeed(old, "put", "forgotten", "1")
            try await wait(for: .broken, fixture)
            try await eventually("the write is reported", timeout: .seconds(120)) {
                try await fixture.record(EtcdMigration.self, "move")?.status.conditions[.sourceFrozen]?.reason
                    == "WritesAfterCutover"
            }
            try await fixture.awaitStop(of: "old")
            try await Etcdctl.succeed(new, "put", "newer", "1")
            let refusal = try await fixture.lodestone("migrate", "rollback", "move")
            #expect(refusal.status == 1 && refusal.errors.contains("would lose 1 write"), "\(refusal.errors)")
            #expect(try await fixture.record(EtcdMigration.self, "move")?.spec.goal == .migrated)
            try await fixture.succeed("migrate", "rollback", "move", "--yes")
            try await Etcdctl.succeed(old, "put", "again", "1")
            let watch = try await Etcdctl.attempt(old, ["watch", "after", "--rev", "3"])
            #expect(watch.errors.contains("compacted"), "a client of the destination must read again: \(watch)")
            try await eventually("the report counts the key that only the destination has") {
                try await fixture.lodestone("report", "-o", "json").output.contains("1 key exists only in new")
            }
        }
    }

    @Test("The old source restores no time at which the destination served, also after the migration is deleted")
    func interlude() async throws {
        try await ControllerFixture.run { fixture, _ in
            let (old, new) = try await migrate(fixture, spec: "  backup: {interval: 1h, log: {interval: 1s}}\n")
            try await Etcdctl.succeed(new, "put", "after", "1")
            try await wait(for: .inStep, fixture)
            let away = Timestamp.now.wholeSeconds - .seconds(1)
            try await fixture.succeed("migrate", "rollback", "move")
            try await fixture.succeed("delete", "em", "move", "--timeout", "120s")
            try await Etcdctl.succeed(old, "put", "back", "1")
            try await eventually("later times are promised", timeout: .seconds(120)) {
                try await fixture.record(EtcdCluster.self, "old")?.status.backup?.log?.sinceTime ?? away > away
            }
            let spans = try #require(try await fixture.record(EtcdCluster.self, "old")?.restoreMap?.spans)
            #expect(!spans.contains { $0.from <= away && away <= $0.to })
            let export = ["snapshot", "export", "ec/old", fixture.file("past.db"), "--at-time"]
            let refusal = try await fixture.lodestone(all: export + ["\(away)"])
            #expect(refusal.status == 1 && refusal.errors.contains("new served the clients"), "\(refusal.errors)")
            let back = try #require(spans.last).from
            let later = try await fixture.lodestone(all: export + ["\(back)"])
            #expect(later.status == 0, "\(later.errors)")
        }
    }

    @Test("After a rollback, the old source requires the users of its record, although the destination required none")
    func usersTurnedOff() async throws {
        try await ControllerFixture.run { fixture, controller in
            try await createPassword(fixture)
            let spec = "  auth: {enabled: true, secretRef: {name: root}}\n  args: {bcrypt-cost: \"4\"}\n"
            let (old, new) = try await migrate(fixture, spec: spec, login: Self.login, options: ["--freeze", "None"])
            try await wait(for: .inStep, fixture)
            try await fixture.patch(EtcdCluster.self, "new", ["spec": ["auth": ["enabled": false]]])
            try await eventually("the old source follows", timeout: .seconds(180)) { try await isOpen(old) }
            try await fixture.wait(for: EtcdCluster.self, "old", until: "it shows that its users wait") {
                $0.status.conditions["UsersReady"]?.reason == "Frozen"
            }
            try await Etcdctl.succeed(new, "put", "after", "1")
            try await fixture.killAndStart(&controller)
            try await fixture.succeed("migrate", "rollback", "move")
            try await fixture.wait(for: EtcdCluster.self, "old", until: "it has its users") {
                $0.status.conditions["UsersReady"]?.status == .true
            }
            #expect(try await !isOpen(old))
            #expect(try await Etcdctl.run(old, ["get", "after"] + Self.login).contains("after"))
        }
    }

    @Test("Users that are turned on at the destination reach an old source of etcd 3.4 by the printed advice")
    func usersTurnedOn() async throws {
        try await ControllerFixture.run { fixture, _ in
            try await createPassword(fixture)
            let spec = "  args: {bcrypt-cost: \"4\"}\n"
            let (old, new) = try await migrate(fixture, spec: spec, options: ["--freeze", "None"])
            try await wait(for: .inStep, fixture)
            let users: Value = ["spec": ["auth": ["enabled": true, "secretRef": ["name": "root"]]]]
            try await fixture.patch(EtcdCluster.self, "new", users)
            try await fixture.wait(for: EtcdMigration.self, "move", until: "it names the step") {
                $0.status.wayBack?.state == .notInStep
                    && $0.status.wayBack?.message.contains("give old the same spec.auth as new") == true
            }
            #expect(try await isOpen(old))
            try await fixture.patch(EtcdCluster.self, "old", users)
            try await wait(for: .inStep, fixture)
            _ = try await Etcdctl.run(new, ["put", "after", "1"] + Self.login)
            try await fixture.succeed("migrate", "rollback", "move")
            #expect(try await !isOpen(old))
            #expect(try await Etcdctl.run(old, ["get", "after"] + Self.login).contains("after"))
        }
    }

    private static let login = ["--user", "root:word"]

    private func createPassword(_ fixture: ControllerFixture) async throws {
        try await fixture.succeed(
            "create", "secret", "root", "--from-literal=username=root", "--from-literal=password=word")
    }

    /// Whether a member serves a client without a user; any other failure is an error.
    private func isOpen(_ endpoint: String) async throws -> Bool {
        let result = try await Etcdctl.attempt(endpoint, ["get", "before"])
        guard result.status == 0 || result.errors.contains("user name is empty") else {
            throw TestSupportError(result.errors)
        }
        return result.status == 0
    }

    /// Moves a cluster with a way back; returns the endpoints of source and destination.
    private func migrate(
        _ fixture: ControllerFixture, spec: String = "", login: [String] = [], options: [String] = []
    ) async throws -> (old: String, new: String) {
        try await fixture.apply(ControllerFixture.manifest("old", size: 1, more: spec))
        let old = try await fixture.waitForCluster("old").status.members[0].endpoint
        try await fixture.succeed("wait", "ec/old")
        _ = try await Etcdctl.run(old, ["put", "before", "1"] + login)
        try await fixture.succeed(
            all: ["migrate", "old", "new", "--name", "move", "--automatic", "--way-back"] + options)
        return (old, try await fixture.waitForCluster("new").status.members[0].endpoint)
    }

    private func wait(for state: MigrationWayBackState, _ fixture: ControllerFixture) async throws {
        try await eventually("the way back is \(state.rawValue)", timeout: .seconds(180), poll: .milliseconds(250)) {
            let wayBack = try await fixture.record(EtcdMigration.self, "move")?.status.wayBack
            guard wayBack?.state == state else { throw TestSupportError("\(String(describing: wayBack))") }
            return true
        }
    }
}

extension Etcdctl {
    fileprivate static func succeed(_ endpoint: String, _ arguments: String...) async throws {
        _ = try await run(endpoint, arguments)
    }
}
