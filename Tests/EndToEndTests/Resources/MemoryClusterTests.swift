import Glibc
import Model
import TestSupport
import Testing

/// Clusters with limits and with their data in memory, across a restart of their machine.
@Suite(.timeLimit(.minutes(10)))
struct MemoryClusterTests {
    @Test("After a restart of the machine, one cluster has its backup, and another one is empty but has its users")
    func restart() async throws {
        try await ControllerFixture.run { fixture, controller in
            defer { Self.loseMemory(of: fixture) }
            let tuning = "  tuning: {heartbeatInterval: 20ms, electionTimeout: 100ms}\n"
            try await fixture.wait(for: EtcdHost.self, "local", until: "has a size") { $0.status.memory != nil }
            let huge = try await fixture.apply(ControllerFixture.manifest("huge", more: "  resources: {memory: 60Ti}"))
            #expect(huge.status != 0 && huge.errors.contains("room for 0 of 3 members"), "\(huge)")
            let specs = [
                "kept":
                    "  storage: {medium: Memory, quota: 64Mi}\n  backup: {interval: 1h}\n  resources: {memory: 512Mi}",
                "empty":
                    "  storage: {medium: Memory, quota: 64Mi, acceptDataLoss: true}\n"
                    + "  auth: {enabled: true, secretRef: {name: root}}",
            ]
            for (name, more) in specs {
                let output = try await fixture.apply(ControllerFixture.manifest(name, size: 1, more: tuning + more))
                try #require(output.status == 0, "\(output)")
            }
            let old = try await fixture.wait(for: EtcdCluster.self, "kept", until: "is in memory") {
                $0.status.phase == .running && $0.status.conditions[.storageApplied]?.status == .true
            }
            #expect(old.status.conditions[.resourcesEnforced]?.reason == "NotAService")
            // The scheduled backup must not overtake the writes or the requested one.
            try await fixture.wait(for: EtcdCluster.self, "kept", until: "has its first backup") {
                $0.status.backup?.lastSuccessTime != nil
            }
            let endpoint = old.status.members[0].endpoint
            try await SteadyWriter.fill(endpoint, ["saved"])
            try await fixture.succeed("backup", "kept", "--wait")
            try await SteadyWriter.fill(endpoint, ["lost"])
            try await fixture.wait(for: EtcdCluster.self, "empty", until: "has users") {
                $0.status.conditions["UsersReady"]?.status == .true
            }

            controller.signal(SIGKILL)
            try await controller.waitForExit()
            Self.loseMemory(of: fixture)
            controller = try await fixture.start()
            try await fixture.waitUntilReady()

            for name in specs.keys {
                let new = try await fixture.wait(for: EtcdCluster.self, name, until: "is back", timeout: .seconds(240))
                {
                    $0.status.recovery?.phase == .succeeded && $0.status.phase == .running
                        && $0.status.revision ?? 0 > RevisionRaise.usual
                        && $0.status.conditions[.storageApplied]?.status == .true
                }
                #expect(new.status.recovery?.choices.first?.isBackup == (name == "kept"))
                #expect(new.status.lastErrors.contains { $0.code == "MemoryDataLost" })
                try await eventually("\(name) has what it must have", timeout: .seconds(120)) {
                    let keys = try await Etcdctl.attempt(
                        new.status.members[0].endpoint, ["get", "", "--prefix", "--keys-only"])
                    guard name == "kept" else { return keys.errors.contains("user name is empty") }
                    if keys.status == 0 { #expect(keys.output == "saved\n\n", "\(new.status.restore?.message ?? "")") }
                    return keys.status == 0
                }
            }
        }
    }

    @Test("Passwords that were replaced and users that were deleted since the backup do not return with it")
    func passwords() async throws {
        @Sendable func manifest(password: String, users: String) -> String {
            let secrets = ["root", "app", "former"].map {
                "apiVersion: v1\nkind: Secret\nmetadata: {name: \($0)}\nstringData: {password: \(password)}\n---\n"
            }
            let more = """
                  storage: {medium: Memory}
                  args: {bcrypt-cost: "4"}
                  backup: {interval: 1h}
                  auth: {enabled: true, secretRef: {name: root}, users: [\(users)]}
                """
            return secrets.joined() + ControllerFixture.manifest("orders", size: 1, more: more)
        }
        try await ControllerFixture.run { fixture, controller in
            defer { Self.loseMemory(of: fixture) }
            let users = ["app", "former"].map { "{name: \($0), roles: [root], secretRef: {name: \($0)}}" }
            let output = try await fixture.apply(manifest(password: "first", users: users.joined(separator: ", ")))
            try #require(output.status == 0, "\(output)")
            let endpoint = try await fixture.wait(for: EtcdCluster.self, "orders", until: "has users and a backup") {
                $0.status.conditions["UsersReady"]?.status == .true && $0.status.backup?.lastSuccessTime != nil
            }.status.members[0].endpoint
            @Sendable func accepts(_ user: String) async throws -> Bool {
                try await Etcdctl.attempt(endpoint, ["--user", user, "get", "a"]).status == 0
            }
            try await fixture.succeed("backup", "orders", "--wait")
            try await fixture.apply(manifest(password: "second", users: users[0]))
            try await fixture.wait(for: EtcdCluster.self, "orders", until: "has one user") {
                $0.status.conditions["UsersReady"]?.message.contains("1 user ") == true
            }

            controller.signal(SIGKILL)
            try await controller.waitForExit()
            Self.loseMemory(of: fixture)
            controller = try await fixture.start()
            try await fixture.waitUntilReady()

            try await fixture.wait(for: EtcdCluster.self, "orders", until: "is back", timeout: .seconds(240)) {
                $0.status.recovery?.phase == .succeeded && $0.status.phase == .running
            }
            for user in ["root:first", "app:first", "former:first"] { #expect(try await !accepts(user), "\(user)") }
            for user in ["root:second", "app:second"] {
                try await eventually("\(user) logs in", timeout: .seconds(120)) { try await accepts(user) }
            }
        }
    }

    /// Ends the members and deletes their data in memory, as a restart of the machine does.
    private static func loseMemory(of fixture: ControllerFixture) {
        endMembers(under: fixture.data)
        for name in directoryEntries("/dev/shm") where name.hasPrefix("lodestone-member-") {
            guard readTextFile("/dev/shm/\(name)/owner")?.contains("home=\(fixture.data)/") == true else { continue }
            removeTree("/dev/shm/\(name)")
        }
    }
}
