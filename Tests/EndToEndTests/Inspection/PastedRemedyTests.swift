import Etcd
import Glibc
import Model
import TestSupport
import Testing
import Transport

/// Each fault is provoked on real etcd, the commands of its remedy are run as printed, and the fault ends.
@Suite(.timeLimit(.minutes(10)), .enabled(if: RealEtcd.isAvailable(.v3_5_30), "an etcd is missing"))
struct PastedRemedyTests {
    /// A fault that the report shows as a finding.
    private struct Fault: Sendable {
        var cluster: String
        var code: FindingCode
        var provoke: @Sendable (EtcdClient) async throws -> Void
    }

    private static let faults = [
        Fault(cluster: "imported", code: .alarmNoSpace, provoke: fill),
        Fault(cluster: "imported", code: .memberUnreachable, provoke: addLearner),
        Fault(cluster: "local", code: .memberUnreachable, provoke: addLearner),
    ]
    private static let quick = "  inspections: {health: {interval: 2s}}"

    @Test("The commands of a finding's remedy end the finding")
    func findings() async throws {
        let engine = HTTPEngine(name: "remedies")
        defer { engine.shutdown() }
        try await withRealEtcd(quota: 4 << 20) { etcd in
            try await ControllerFixture.run { fixture, _ in
                try await fixture.apply(ControllerFixture.manifest("local", size: 1, more: Self.quick))
                try await fixture.apply(
                    """
                    apiVersion: lodestone.dev/v1alpha1
                    kind: EtcdCluster
                    metadata: {name: imported}
                    spec:
                      provider: Imported
                      endpoints: ["\(etcd.endpoints[0])"]
                    \(Self.quick)
                    """)
                for fault in Self.faults {
                    let members = try await fixture.waitForCluster(fault.cluster).status.members
                    let url = try #require(members.first { !$0.endpoint.isEmpty }).endpoint
                    let client = EtcdClient(engine: engine, endpoint: try Endpoint(url: url))
                    try await fault.provoke(client)
                    let commands = try await eventually("\(fault.code) is reported", timeout: .seconds(60)) {
                        try await Self.commands(for: fault, fixture)
                    }
                    #expect(!commands.isEmpty)
                    // The inspection's record can show a new member a moment before the cluster's record does.
                    let count = try await client.memberList(linearizable: false).members.count
                    try await fixture.wait(for: EtcdCluster.self, fault.cluster, until: "lists all members") {
                        $0.status.members.count == count
                    }
                    for command in commands { try await Self.run(command, fixture) }
                    try await eventually("\(fault.code) of \(fault.cluster) ends", timeout: .seconds(60)) {
                        try await Self.commands(for: fault, fixture) == nil
                    }
                    try await client.put(Array("after".utf8), [1])
                    #expect(try await client.status().databaseSize < 1 << 20)
                    #expect(try await client.memberList(linearizable: false).members.count == 1)
                }
            }
        }
    }

    @Test("A stopped change ends by its remedy, and the alarm CORRUPT by its own, also without a directory for backups")
    func stoppedWork() async throws {
        let engine = HTTPEngine(name: "remedies")
        defer { engine.shutdown() }
        try await ControllerFixture.run(extraArguments: ["--backup-dir", "/dev/null/backups"]) { fixture, _ in
            func commands(_ code: FindingCode) async throws -> [[String]] {
                let fault = Fault(cluster: "local", code: code) { _ in }
                return try await eventually("\(code) is reported", timeout: .seconds(90)) {
                    try await Self.commands(for: fault, fixture)
                }
            }
            try await fixture.apply(ControllerFixture.manifest("local", size: 1, more: Self.quick))
            let member = try await fixture.waitForCluster("local").status.members[0]
            let edit = "\n  storage: {quota: 3Gi}\n  args: {auth-token: jwtt}"
            try await fixture.apply(ControllerFixture.manifest("local", size: 1, more: Self.quick + edit))
            try await Self.run(try #require(try await commands(.workStopped).first), fixture)
            try await fixture.wait(for: EtcdCluster.self, "local", until: "has the quota") {
                $0.status.members[0].settings?.quota == .gibibytes(3) && $0.status.phase == .running
                    && $0.status.conditions[.progressing]?.reason == "UpToDate"
            }

            let client = EtcdClient(engine: engine, endpoint: try Endpoint(url: member.endpoint))
            _ = try await client.activateAlarm(EtcdAlarm(memberID: 0, kind: .corrupt))
            let remedy = try await commands(.alarmCorrupt)
            // A comparison counts from the second after the alarm on.
            try await eventually("the remedy ends the alarm", timeout: .seconds(60), poll: .seconds(1)) {
                for command in remedy { _ = try await fixture.call(Array(command.dropFirst())) }
                return try await client.status().errors.isEmpty
            }
            try await client.put(Array("after".utf8), [1])
        }
    }

    @Test("The steps for a differing member of an Imported cluster replace it")
    func differingMember() async throws {
        try await withRealEtcd(members: 3) { etcd in
            _ = try await etcd.etcdctl("put", "key", "needle-in-the-haystack")
            try await eventually("the last member has the key") {
                try await etcd.etcdctl("get", "key", endpoint: 2).contains("needle")
            }
            let wrong = etcd.members[2]
            try await etcd.stop(2)
            #expect(try damage(wrong.dataDirectory + "/member/snap/db", at: "needle-in") > 0)
            try await etcd.restart(2)
            try await ControllerFixture.run { fixture, _ in
                try await fixture.apply(
                    """
                    apiVersion: lodestone.dev/v1alpha1
                    kind: EtcdCluster
                    metadata: {name: orders}
                    spec:
                      provider: Imported
                      endpoints: ["\(etcd.endpoints.joined(separator: "\", \""))"]
                      inspections: {health: {interval: 2s}, consistency: {interval: 3s}}
                    """)
                let found = try await fixture.wait(for: EtcdInspection.self, "orders-consistency", until: "finds it") {
                    $0.status.verdict == .diverged
                }
                let finding = try #require(found.status.findings.first)
                #expect(finding.message.hasPrefix("\(wrong.name) holds different data: "))
                let commands = finding.remedySteps.commands.map(\.arguments)
                try #require(commands.count == 3, "\(finding.remedy)")
                try await Self.run(commands[0], fixture)
                try await etcd.stop(2)
                try #require(rename(wrong.dataDirectory, wrong.dataDirectory + ".old") == 0)
                var printed = ""
                for command in commands.dropFirst() { printed = try await Self.runWhenHealthy(command) }
                let peers = try #require(printed.firstMatch(of: /ETCD_INITIAL_CLUSTER="(.*)"/)).1
                let new = try await ChildProcess.start(
                    "\(try #require(etcd.version.directory))/etcd",
                    [
                        "--name", wrong.name, "--data-dir", wrong.dataDirectory, "--listen-client-urls",
                        wrong.clientURL,
                        "--advertise-client-urls", wrong.clientURL, "--listen-peer-urls", wrong.peerURL,
                        "--initial-advertise-peer-urls", wrong.peerURL, "--initial-cluster", String(peers),
                        "--initial-cluster-state=existing",
                    ], output: wrong.logFile)
                defer { new.signal(SIGKILL) }
                try await fixture.wait(for: EtcdInspection.self, "orders-consistency", until: "finds 3 that agree") {
                    $0.status.verdict == .consistent && $0.status.evidence.count == 3
                }
            }
        }
    }

    /// Runs a command of etcdctl as the remedy says: again while etcd answers "unhealthy cluster".
    private static func runWhenHealthy(_ command: [String]) async throws -> String {
        let tools = try #require(RealEtcd.Version.v3_5_30.directory)
        let result = try await eventually("etcd takes the change", timeout: .seconds(60), poll: .seconds(1)) {
            let result = try await ChildProcess.run("\(tools)/etcdctl", Array(command.dropFirst()))
            return result.status != 0 && result.errors.contains("unhealthy cluster") ? nil : result
        }
        try #require(result.status == 0, "\(command): \(result.errors)")
        return result.output
    }

    @Test("The commands of a refused downgrade and of a migration that was created again copy the data")
    func migrations() async throws {
        let new = try #require(RealEtcd.Version.v3_5_30.directory)
        try await ControllerFixture.run(extraArguments: ["--etcd-dir", new]) { fixture, _ in
            try await fixture.apply(ControllerFixture.manifest("orders", size: 1, version: EtcdNumber.v3_5_30))
            try await fixture.waitForCluster("orders")
            try await fixture.succeed("load", "orders", "--keys", "20")

            let refusal = try await fixture.lodestone("upgrade", "orders", "--to", EtcdNumber.v3_4)
            try await Self.run(try #require(Remedy(stored: refusal.errors).commands.first).arguments, fixture)
            let copy = try #require(try await fixture.record(EtcdMigration.self, "orders-to-orders-v3-4"))
            #expect(copy.status.phase == .ready && copy.status.proof?.verdict == .equal)
            #expect(try await fixture.waitForCluster("orders-v3-4").status.version == EtcdNumber.v3_4)

            try await fixture.succeed("migrate", "orders", "next")
            try await fixture.succeed("delete", "em", "orders-to-next")
            try await fixture.waitForCluster("next", .failed)
            try await Self.run(try await Self.remedyForAnotherMigration(fixture).arguments, fixture)
            try await eventually("the migration is ready", timeout: .seconds(90)) {
                try await fixture.record(EtcdMigration.self, "orders-to-next")?.status.phase == .ready
            }

            // After a cut-over, the destination has the newest data and must stay.
            try await fixture.succeed("migrate", "approve", "orders-to-next")
            try await fixture.succeed("delete", "em", "orders-to-next")
            try await fixture.succeed("annotate", "ec", "orders", "\(ClusterRetirement.release)=next")
            #expect(try await Self.remedyForAnotherMigration(fixture) == "lodestone delete em orders-to-next")
        }
    }

    /// Creates the migration again, and returns the command that its refusal names.
    private static func remedyForAnotherMigration(_ fixture: ControllerFixture) async throws -> ShellCommand {
        try await fixture.succeed("migrate", "orders", "next", "--wait=false")
        return try await eventually("the migration refuses its destination", timeout: .seconds(60)) {
            let status = try await fixture.record(EtcdMigration.self, "orders-to-next")?.status
            guard let status, status.conditions[.ready]?.reason == "DestinationNotNew" else { return nil }
            return Remedy(stored: status.message).commands.first
        }
    }

    @Test("A member has its whole log in a raft snapshot before it gets etcd 3.6, and v2 keys stop the change before")
    func raftSnapshot() async throws {
        // A stand-in for etcd 3.6 that keeps the names of the raft snapshots which it finds, and ends.
        let binaries = try TemporaryDirectory("etcd-3.6")
        let seen = binaries.file("seen")
        try writeTextFile(
            binaries.file("etcd"),
            """
            #!/bin/sh
            for argument; do case $argument in
            --version) echo "etcd Version: 3.6.14"; exit 0;;
            --data-dir=*) /bin/ls "${argument#*=}/member/snap" > \(seen);;
            esac; done
            exit 2
            """, mode: 0o755)
        let directories = [try #require(RealEtcd.Version.v3_5_30.directory), binaries.path]
        let engine = HTTPEngine(name: "raft snapshot")
        defer { engine.shutdown() }
        try await ControllerFixture.run(extraArguments: directories.flatMap { ["--etcd-dir", $0] }) { fixture, _ in
            let flag = "  args: {enable-v2: \"true\"}"
            try await fixture.apply(
                ControllerFixture.manifest("orders", size: 1, version: EtcdNumber.v3_5_30, more: flag))
            let member = try await fixture.waitForCluster("orders").status.members[0]
            let store = try EtcdV2Store(engine: engine, url: member.endpoint)
            _ = try await store.put("/old", "1")
            try await fixture.apply(ControllerFixture.manifest("orders", size: 1, version: "3.6.14"))
            #expect(try await Self.stopped(for: "V2DataPresent", fixture).status.members[0].pid == member.pid)

            _ = try await store.delete("/old")
            let index = try await EtcdClient(engine: engine, endpoint: try Endpoint(url: member.endpoint)).status()
                .raftIndex
            let after = try await Self.stopped(for: "MemberEnded", fixture)
            let snapshots = (readTextFile(seen) ?? "").matches(of: /-(\w+)\.snap/).compactMap {
                UInt64($0.1, radix: 16)
            }
            #expect(snapshots.max() ?? 0 >= index)
            #expect(after.status.members[0].settings == member.settings, "it writes no more snapshots than before")
        }
    }

    private static func stopped(for reason: String, _ fixture: ControllerFixture) async throws -> EtcdCluster {
        try await eventually("the upgrade stops with \(reason)", timeout: .seconds(120)) { () -> EtcdCluster? in
            let cluster = try await fixture.record(EtcdCluster.self, "orders")
            let condition = cluster?.status.conditions[.progressing]
            guard condition?.reason == reason else { throw TestSupportError("\(String(describing: condition))") }
            return cluster
        }
    }

    /// The commands of the remedy for a fault; nil if the report does not have its finding.
    private static func commands(for fault: Fault, _ fixture: ControllerFixture) async throws -> [[String]]? {
        let report = try Value(
            json: try await fixture.call(["report", "--cluster", fault.cluster, "-o", "json"]).output)
        let findings = report["clusters"]?.array?.first?["findings"]?.array ?? []
        return findings.first { $0["code"]?.string == fault.code.rawValue }.map { finding in
            (finding["steps"]?.array ?? []).compactMap { $0["command"]?.array?.compactMap(\.string) }
        }
    }

    private static func run(_ command: [String], _ fixture: ControllerFixture) async throws {
        let arguments = Array(command.dropFirst())
        guard command.first != "lodestone" else {
            let result = try await fixture.lodestone(all: arguments)
            try #require(result.status == 0, "\(command): \(result.errors)")
            return
        }
        let tools = try #require(RealEtcd.Version.v3_5_30.directory)
        // etcdctl refuses a variable beside its option, and some remedies have --command-timeout.
        let result = try await ChildProcess.run(
            "\(tools)/\(command[0])", arguments, environment: ["PATH": "/usr/bin:/bin", "ETCDCTL_DIAL_TIMEOUT": "20s"])
        #expect(result.status == 0, "\(command): \(result.errors)")
    }

    /// Overwrites one key until etcd rejects writes.
    @Sendable private static func fill(_ client: EtcdClient) async throws {
        try await eventually("the database is full", timeout: .seconds(60), poll: .milliseconds(5)) {
            do throws(EtcdError) {
                try await client.put(Array("state".utf8), [UInt8](repeating: 7, count: 100_000))
                return false
            } catch {
                return error.code == .noSpace
            }
        }
    }

    @Sendable private static func addLearner(_ client: EtcdClient) async throws {
        _ = try await client.memberAdd(peerURLs: ["http://127.0.0.1:\(try FreePort.next())"], isLearner: true)
    }
}
