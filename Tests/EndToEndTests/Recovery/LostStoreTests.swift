import Glibc
import Model
import TestSupport
import Testing

/// Record stores that are lost or copied, while the members of the clusters run.
@Suite(.timeLimit(.minutes(10)))
struct LostStoreTests {
    @Test("After the record store was lost, a new record adopts the running members without a restart or a lost write")
    func running() async throws {
        try await ControllerFixture.run { fixture, controller in
            try await fixture.apply(ControllerFixture.manifest("orders"))
            let old = try await fixture.waitForCluster("orders")
            let before = fixture.members.sorted()
            let writer = try await SteadyWriter.start(at: old.status.members[0].endpoint)
            try await writer.reach(20)
            try await Self.loseStore(of: fixture, &controller)
            let orphans = try await eventually("the report lists the members", timeout: .seconds(30)) {
                let output = try await fixture.lodestone("report", "--fail-on", "critical")
                return output.status == 3 ? output.output : nil
            }
            #expect(orphans.contains("OrphanMembers") && orphans.contains("lodestone adopt orders"), "\(orphans)")

            try await fixture.apply(ControllerFixture.manifest("orders"))
            let message = try await Self.refusal("MembersExist", fixture)
            #expect(fixture.members.sorted() == before)
            // The command in the message works as it stands.
            let command = try #require(message.firstMatch(of: /`lodestone (adopt [^`]+)`/)?.output.1)
            let output = try await fixture.succeed(all: command.split(separator: " ").map(String.init))
            #expect(output.contains("adopted 3 members"), "\(output)")

            let new = try await fixture.waitForCluster("orders")
            #expect(new.metadata.uid != old.metadata.uid)
            #expect(new.status.clusterID == old.status.clusterID && new.status.incarnation == old.status.incarnation)
            #expect(new.status.members.map(\.endpoint) == old.status.members.map(\.endpoint))
            #expect(new.status.members.map(\.peerURL) == old.status.members.map(\.peerURL))
            #expect(new.metadata.annotations[EtcdCluster.adoptionKey] == nil)
            #expect(fixture.members.sorted() == before)
            try await writer.reach(writer.acknowledged + 20)
            let keys = await writer.end()
            #expect(try await Self.keys(new.status.members[1].endpoint, "writer/").isSuperset(of: keys))
            // The members belong to the record in every respect: they are restarted, backed up and removed.
            kill(before[0], SIGKILL)
            try await eventually("the killed member is restarted", timeout: .seconds(60)) {
                fixture.members.count == 3 && !fixture.members.contains(before[0])
            }
            try await fixture.waitForCluster("orders")
            try await fixture.succeed("backup", "orders")
            let again = try await fixture.lodestone("adopt", "orders")
            #expect(again.status == 1 && again.errors.contains("has its own members already"), "\(again)")
            try await fixture.succeed("delete", "ec", "orders", "--unprotect")
            #expect(fixture.members.isEmpty)
        }
    }

    @Test("Stopped members are adopted and started; a member whose data is gone is reported and not started empty")
    func stopped() async throws {
        try await ControllerFixture.run { fixture, controller in
            try await fixture.apply(ControllerFixture.manifest("orders"))
            let old = try await fixture.waitForCluster("orders")
            let keys = (0..<50).map { "key/\($0)" }
            try await SteadyWriter.fill(old.status.members[0].endpoint, keys)
            try await controller.end()
            endMembers(under: fixture.data)
            let homes = "\(fixture.data)/members/default/orders/\(old.status.incarnation)"
            #expect(rename("\(homes)/orders-2", fixture.file("gone")) == 0)
            try await Self.loseStore(of: fixture, &controller)
            // Otherwise the member is replaced a second after it was reported.
            try await fixture.apply(ControllerFixture.manifest("orders", more: "  repair: Manual"))
            #expect(try await Self.refusal("MembersExist", fixture).contains(homes))
            let unknown = try await fixture.lodestone("adopt", "orders", "--incarnation", "other")
            #expect(unknown.status == 1 && unknown.errors.contains(old.status.incarnation), "\(unknown)")
            #expect(fixture.members.isEmpty)

            try await fixture.succeed("adopt", "orders")
            let new = try await fixture.waitForCluster("orders", .degraded)
            #expect(new.status.clusterID == old.status.clusterID)
            #expect(new.status.members.map(\.name) == old.status.members.map(\.name))
            #expect(new.status.members[2].message.contains("had data"), "\(new.status.members[2].message)")
            #expect(fixture.members.count == 2)
            #expect(try await Self.keys(new.status.members[0].endpoint, "key/") == Set(keys))
        }
    }

    @Test("A controller on a copy of the records or of the whole data directory leaves the original members alone")
    func copied() async throws {
        try await ControllerFixture.run { fixture, controller in
            try await fixture.apply(ControllerFixture.manifest("orders", size: 1))
            let orders = try await fixture.waitForCluster("orders")
            let before = fixture.members
            let marker = "\(fixture.data)/members/default/orders/\(orders.status.incarnation)/orders-0/lodestone-member"
            try await controller.end()
            for (name, hasMembers) in [("records", false), ("everything", true)] {
                let copy = fixture.file(name)
                _ = try await ChildProcess.run("/bin/cp", ["-a", fixture.data, copy])
                if !hasMembers { removeTree("\(copy)/members") }
            }
            controller = try await fixture.start()
            try await fixture.waitUntilReady()
            // The marker gets this line in a pass after the member's start.
            let owner = try await eventually("the marker is complete", timeout: .seconds(60)) {
                readTextFile(marker).flatMap { $0.contains("has-held-data=yes") ? $0 : nil }
            }
            for (name, reason) in [("records", "had data"), ("everything", "is a copy of")] {
                let copy = fixture.file(name)
                let other = try await ChildProcess.start(
                    ControllerFixture.executable,
                    ["controller", "--data-dir", copy, "--listen", "127.0.0.1:\(try FreePort.next())"]
                        + ControllerFixture.etcdArguments, output: fixture.file("\(name).log"))
                func run(_ arguments: String...) async throws -> ChildProcess.Output {
                    try await ChildProcess.run(
                        ControllerFixture.executable, arguments,
                        environment: ["PATH": "/usr/bin:/bin", "LODESTONE_KUBECONFIG": "\(copy)/kubeconfig"])
                }
                let seen = try await eventually("the copy reports its member", timeout: .seconds(60)) {
                    let output = try await run("get", "ec", "orders", "-o", "json")
                    guard output.status == 0 else { return nil as EtcdCluster? }
                    let cluster = try EtcdCluster(document: Value(json: output.output))
                    return cluster.status.conditions[.ready]?.reason == "AddressesInUse" ? cluster : nil
                }
                #expect(seen.status.members[0].message.contains(reason), "\(seen.status.members[0].message)")
                #expect(try await run("backup", "orders", "--timeout", "5s").status != 0)
                #expect(try await run("delete", "ec", "orders", "--unprotect").status == 0)
                try await other.end()
                #expect(runningMembers(under: copy).isEmpty)
            }
            #expect(fixture.members == before && readTextFile(marker) == owner)
            #expect(try await fixture.waitForCluster("orders").status.members[0].pid == orders.status.members[0].pid)
        }
    }

    // MARK: Help

    /// Ends the controller, deletes its record store and starts it again.
    static func loseStore(of fixture: ControllerFixture, _ controller: inout ChildProcess) async throws {
        try await controller.end()
        for name in directoryEntries(fixture.data) where name.hasPrefix("store") || name.hasSuffix(".sqlite") {
            removeTree("\(fixture.data)/\(name)")
        }
        controller = try await fixture.start()
        try await fixture.waitUntilReady()
        #expect(try await fixture.records(EtcdCluster.self).isEmpty, "\(directoryEntries(fixture.data))")
    }

    /// Waits until the cluster is not ready for a reason; returns the message.
    private static func refusal(_ reason: String, _ fixture: ControllerFixture) async throws -> String {
        try await eventually("the cluster reports \(reason)", timeout: .seconds(30)) {
            let ready = try await fixture.record(EtcdCluster.self, "orders")?.status.conditions[.ready]
            return ready?.reason == reason ? ready?.message : nil
        }
    }

    private static func keys(_ endpoint: String, _ prefix: String) async throws -> Set<String> {
        // A read fails if the leader changes meanwhile.
        try await eventually("\(endpoint) lists its keys", timeout: .seconds(30)) { () -> Set<String>? in
            let output = try await Etcdctl.attempt(endpoint, ["get", "--prefix", prefix, "--keys-only"])
            guard output.status == 0 else { throw TestSupportError(output.errors) }
            return Set(output.output.split(separator: "\n").map(String.init))
        }
    }
}
