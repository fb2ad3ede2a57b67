import Etcd
import Model
import Glibc
import Synchronization
import TestSupport
import Transport

@testable import Replication

/// A source, a destination restored from its snapshot, and the spool with the recorded changes between them.
struct ExactPair: Sendable {
    let source: RealEtcd
    let destination: RealEtcd
    let from: EtcdEndpoints
    let to: EtcdEndpoints
    let spoolDirectory: String
    let credentials: EtcdCredentials?
    let engine: HTTPEngine

    /// The last reported progress.
    final class Report: Sendable {
        private let state = Mutex(ReplicationProgress())
        var now: ReplicationProgress { state.withLock { $0 } }
        func take(_ progress: ReplicationProgress) { state.withLock { $0 = progress } }
    }

    /// Starts a replication as a new process does after a kill: all its state comes from the disk.
    func replicate(_ report: Report, window: Int = 64) async throws {
        var options = ExactReplication.Options()
        options.leaseInterval = .milliseconds(300)
        options.idleCheckInterval = .milliseconds(200)
        options.silence = .seconds(8)
        options.window = window
        options.massDeletion = ExactWorkload.massDeletion
        let spool = try RevisionSpool(directory: spoolDirectory)
        try await ExactReplication(source: from, destination: to, spool: spool, options: options).run {
            report.take($0)
        }
    }

    /// Runs a replication beside `body` and stops it afterwards.
    ///
    /// If the replication fails, `body` ends too.
    func whileReplicating(window: Int = 64, _ body: @escaping @Sendable (Report) async throws -> Void) async throws {
        let report = Report()
        try await withThrowingTaskGroup(of: Bool.self) { group in
            group.addTask {
                try await replicate(report, window: window)
                return false
            }
            group.addTask {
                // Before its watch is open, a compaction of the source may end the replication. That is correct.
                let revision = try await from.clients[0].put("/begun", "x").header.revision
                try await eventually("it replicates", timeout: .seconds(30)) { report.now.applied >= revision }
                try await body(report)
                return true
            }
            defer { group.cancelAll() }
            while let isDone = try await group.next(), !isDone {}
        }
    }

    /// Freezes the source, waits until the destination has every change, and proves that both are equal.
    func prove(_ report: Report, freezes: Bool = true) async throws -> ExactEvidence {
        let freeze = SourceFreeze(from, tag: RaisedAlarm.freezeTag(of: "a"))
        if freezes { try await freeze.activate() }
        let revision = try await ClusterHead.read(from).revision
        try await eventually("revision \(revision) is applied", timeout: .seconds(60), poll: .milliseconds(25)) {
            guard report.now.applied >= revision else { throw TestSupportError("\(report.now)") }
            return true
        }
        // Leases without keys are compared only from time to time. Those that have ended are revoked then.
        let evidence = try await eventually("both ends are equal", timeout: .seconds(20)) {
            let evidence = try await ExactProof(source: from, destination: to).prove(at: revision)
            guard evidence.isEqual else { throw TestSupportError("\(evidence.differences.prefix(5))") }
            return evidence
        }
        if freezes { try await freeze.deactivate() }
        return evidence
    }
}

extension ExactPair {
    /// The same pair with other clients for the destination.
    init(_ pair: ExactPair, to: EtcdEndpoints) {
        self.init(
            source: pair.source, destination: pair.destination, from: pair.from, to: to,
            spoolDirectory: pair.spoolDirectory, credentials: pair.credentials, engine: pair.engine)
    }
}

/// The releases, sizes and security settings of both clusters of a pair.
struct ExactSetting: Sendable, CustomStringConvertible {
    var source = RealEtcd.Version.v3_4
    var destination = RealEtcd.Version.v3_4
    var members = (source: 1, destination: 1)
    var hasTLS = false
    var hasAuthentication = false

    var description: String {
        "\(source) \(members.source)→\(destination) \(members.destination)"
            + (hasTLS ? ", TLS" : "") + (hasAuthentication ? ", auth" : "")
    }
}

/// Provides a pair in the order of a migration: open the watch, then take the snapshot, all of it under writes.
func withExactPair(
    _ setting: ExactSetting = ExactSetting(), writing: (@Sendable (EtcdClient) async throws -> Void)? = nil,
    _ body: @Sendable (ExactPair) async throws -> Void
) async throws {
    let secrets = setting.hasTLS ? try TLSFixture() : nil
    let credentials = setting.hasAuthentication ? EtcdCredentials(user: "root", password: "secret") : nil
    let engine = HTTPEngine()
    defer { engine.shutdown() }
    let endpoints = { (etcd: RealEtcd, credentials: EtcdCredentials?) throws -> EtcdEndpoints in
        let clients = try etcd.endpoints.map { url in
            EtcdClient(
                engine: engine, endpoint: try Endpoint(url: url, tls: secrets?.client), credentials: credentials)
        }
        return EtcdEndpoints(clients[0], Array(clients.dropFirst()))
    }
    try await withRealEtcd(members: setting.members.source, version: setting.source, tls: secrets?.server) { source in
        let plain = try endpoints(source, nil)
        for number in 0..<50 { try await plain.clients[0].put("/pods/pod-\(number)", "first") }
        let lease = try await plain.clients[0].leaseGrant(timeToLive: .seconds(600), id: 77)
        try await plain.clients[0].put("/leased", "x", lease: .id(lease.id))
        if credentials != nil {
            try await plain.clients[0].userAdd("root", password: "secret")
            try await plain.clients[0].roleAdd("reader")
            try await plain.clients[0].userGrantRole("root", role: "root")
            try await plain.clients[0].authEnable()
        }
        let from = try endpoints(source, credentials)
        let directory = "\(source.scratchDirectory)/spool"
        let snapshot = "\(source.scratchDirectory)/seed.db"
        try await withThrowingTaskGroup(of: Void.self) { group in
            let spool = try RevisionSpool(directory: directory)
            let isSynced = Mutex(false)
            group.addTask {
                try await SourceRecorder(from, into: spool).run { progress in
                    isSynced.withLock { $0 = $0 || progress.isSynced }
                }
            }
            if let writing { group.addTask { try await writing(from.clients[0]) } }
            try await eventually("the source is watched") { isSynced.withLock { $0 } }
            // A member that answers a linearizable read has every change that the spool does not have.
            _ = try await ClusterHead.read(EtcdEndpoints(from.clients[0]))
            let login = credentials.map { ["--user", "\($0.user):\($0.password)"] } ?? []
            try await source.save(snapshot, login)
            group.cancelAll()
            while true {
                do {
                    guard try await group.next() != nil else { break }
                } catch is CancellationError {} catch let error as EtcdError where error.code == .cancelled {}
            }
        }
        try await withRealEtcd(
            members: setting.members.destination, version: setting.destination, tls: secrets?.server,
            extraArguments: ["--max-request-bytes", "\(32 << 20)"],
            environment: ["GOMAXPROCS": "1"], snapshot: snapshot
        ) { destination in
            try await body(
                ExactPair(
                    source: source, destination: destination, from: from, to: try endpoints(destination, credentials),
                    spoolDirectory: directory, credentials: credentials, engine: engine))
        }
    }
}

extension RealEtcd {
    /// Saves a snapshot of the first member.
    func save(_ path: String, _ login: [String]) async throws {
        let flags =
            ["--endpoints", endpoints[0]] + login
            + (tls.map { ["--cacert", $0.authority, "--cert", $0.certificate, "--key", $0.key] } ?? [])
        let result = try await ChildProcess.run(
            "/usr/bin/etcdctl", flags + ["snapshot", "save", path],
            environment: [
                "ETCDCTL_API": "3", "ETCDCTL_COMMAND_TIMEOUT": "20s", "ETCDCTL_DIAL_TIMEOUT": "20s",
                "PATH": "/usr/bin:/bin",
            ])
        guard result.status == 0 else { throw TestSupportError(result.errors) }
    }
}
