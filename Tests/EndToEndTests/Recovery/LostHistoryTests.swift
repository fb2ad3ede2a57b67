import Glibc
import Model
import TestSupport
import Testing

/// Clusters of one member whose files are damaged or gone.
@Suite(.timeLimit(.minutes(5)))
struct LostHistoryTests {
    private static func manifest(of etcd: RealEtcd) -> String {
        """
        apiVersion: lodestone.dev/v1alpha1
        kind: EtcdCluster
        metadata: {name: cp}
        spec:
          provider: Imported
          endpoints: ["\(etcd.endpoints[0])"]
          backup: {interval: 1h, retention: {keepLast: 1}, log: {interval: 1s}}
        """
    }

    @Test(
        "An imported member that starts empty is critical, and the former backup stays the latest until it is accepted")
    func emptyStart() async throws {
        try await withRealEtcd { etcd in
            try await ControllerFixture.run { fixture, _ in try await Self.loseData(of: etcd, fixture) }
        }
    }

    @Test("Another history with a higher revision is critical too, and no backup of it becomes the latest")
    func fork() async throws {
        try await withRealEtcd { etcd in
            try await ControllerFixture.run { fixture, controller in
                try await SteadyWriter.fill(etcd.endpoints[0], ["former/1", "former/2"])
                try await fixture.apply(Self.manifest(of: etcd))
                try await fixture.wait(for: EtcdCluster.self, "cp", until: "has a log") {
                    $0.status.backup?.log?.revision == 3
                }
                controller.signal(SIGKILL)
                try await controller.waitForExit()
                try await etcd.kill(0)
                try #require(rename(etcd.members[0].dataDirectory, "\(etcd.scratchDirectory)/gone") == 0)
                try await etcd.restart(0)
                try await SteadyWriter.fill(etcd.endpoints[0], (0..<5).map { "new/\($0)" })
                controller = try await fixture.start()
                try await fixture.waitUntilReady()
                // It fails or is stored apart, depending on whether the log has noticed the fork.
                _ = try await fixture.lodestone("backup", "cp", "--name", "other")
                try await eventually("the report is critical", timeout: .seconds(60)) {
                    try await fixture.succeed("report", "-o", "json").contains("does not continue its stored history")
                }
                try await fixture.succeed("restore", "back", "--source-cluster", "cp", "--latest", "--size", "1")
                #expect(try await fixture.record(EtcdCluster.self, "back")?.status.restore?.keys == 2)
                try await fixture.succeed("accept", "cp")
                try await fixture.wait(for: EtcdCluster.self, "cp", until: "records the present data") {
                    $0.status.backup?.log?.revision == 6 && $0.status.phase == .running
                }
            }
        }
    }

    private static func loseData(of etcd: RealEtcd, _ fixture: ControllerFixture) async throws {
        @discardableResult
        func wait(_ what: String, _ isMet: (EtcdCluster) async throws -> Bool) async throws -> EtcdCluster {
            try await eventually(what, timeout: .seconds(60)) { () -> EtcdCluster? in
                guard let cluster = try await fixture.record(EtcdCluster.self, "cp") else { return nil }
                return try await isMet(cluster) ? cluster : nil
            }
        }
        try await SteadyWriter.fill(etcd.endpoints[0], (0..<20).map { "key/\($0)" })
        try await fixture.apply(Self.manifest(of: etcd))
        let former = try await wait("a backup exists") { $0.status.backup?.revision == 21 }
        try await etcd.kill(0)
        try #require(rename(etcd.members[0].dataDirectory, "\(etcd.scratchDirectory)/gone") == 0)
        try await etcd.restart(0)

        try await fixture.succeed("backup", "cp", "--name", "empty")
        #expect(
            try await fixture.record(EtcdBackup.self, "empty")?.status.incarnation.hasSuffix("-unaccepted") ?? false)
        try await eventually("the report is critical", timeout: .seconds(60)) {
            try await fixture.succeed("report", "-o", "json").contains("RevisionWentBack")
        }
        let lost = try await wait("the cluster is degraded") { $0.status.phase == .degraded }
        #expect(lost.status.backup?.lastBackup == former.status.backup?.lastBackup)
        try await fixture.succeed("restore", "back", "--source-cluster", "cp", "--latest", "--size", "1")
        #expect(try await fixture.record(EtcdCluster.self, "back")?.status.restore?.keys == 20)

        #expect(try await fixture.lodestone("accept", "cp", "--lost-revision", "20").status == 1)
        try await fixture.succeed("accept", "cp", "--lost-revision", "21")
        try await wait("the present data is the latest") {
            $0.status.phase == .running && $0.status.backup?.revision == 1
        }
        try await SteadyWriter.fill(etcd.endpoints[0], (0..<3).map { "new/\($0)" })
        let logged = try await wait("the new changes are recorded") { $0.status.backup?.log?.revision == 4 }
        #expect(logged.status.backup?.log?.incarnation != former.status.incarnation)
        let name = try #require(former.status.backup?.lastBackup)
        #expect(try await fixture.record(EtcdBackup.self, name)?.status.phase == .succeeded)
        try await fixture.succeed("restore", "new", "--source-cluster", "cp", "--latest", "--size", "1")
        #expect(try await fixture.record(EtcdCluster.self, "new")?.status.restore?.keys == 3)
    }

    @Test("The first recover uses the database of a member whose log is damaged, and increases its revision")
    func damagedLog() async throws {
        try await ControllerFixture.run { fixture, _ in
            try await fixture.apply(ControllerFixture.manifest("orders", size: 1))
            let cluster = try await fixture.waitForCluster("orders")
            let member = try #require(cluster.status.members.first)
            try await SteadyWriter.fill(member.endpoint, (0..<50).map { "key/\($0)" })
            // A snapshot makes etcd write its database.
            try await fixture.succeed("backup", "orders")
            let pid = pid_t(try #require(member.pid))
            suspend(pid)
            let home = "\(fixture.data)/members/default/orders/\(cluster.status.incarnation)/orders-0"
            // Inside a record: etcd takes a damaged length for a torn write, cuts the log there, and starts.
            let log = "\(home)/data/member/wal/0000000000000000-0000000000000000.wal"
            try #require(try damage(log, at: "key/20") == 1)
            kill(pid, SIGKILL)

            let output = try await fixture.succeed("recover", "orders", "--yes")
            #expect(output.contains("write-ahead log is damaged") && output.contains("unknown"), "\(output)")
            let restore = try await fixture.waitForCluster("orders").status.restore
            #expect(restore?.backup == "orders-0" && restore?.keys == 50)
            #expect(restore?.revision == 51 + RevisionRaise.usual && restore?.compactRevision ?? 0 > 51)
        }
    }
}
