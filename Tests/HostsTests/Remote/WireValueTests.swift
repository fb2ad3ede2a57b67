import Archive
import Crypto
import Etcd
import Model
import Testing
import Transport

@testable import Hosts

/// Values that cross the connection to another machine arrive as they were sent.
struct WireValueTests {
    /// The value after it was sent as text.
    private func sent<Content: WireValue>(_ value: Content) throws -> Content {
        try Content.read(Value(json: value.written.jsonBytes))
    }

    private static let member = MemberIdentity(
        cluster: "team/orders", clusterUID: "u", incarnation: "i", member: "orders-0")

    private static let problems: [NodeError] = [
        .invalidSpec(member: "m", problem: "p"), .reservedFlag(member: "m", flag: "name", reason: "r"),
        .binaryMissing(wanted: "3.5", found: [EtcdBinary(path: "/usr/bin/etcd", version: "3.4.23")], searched: ["/a"]),
        .binaryNotExecutable(member: "m", path: "/a"), .inUse(directory: "/a", pid: 7), .rootInUse(directory: "/a"),
        .locked(directory: "/a"), .foreignData(directory: "/a", wanted: member, found: member),
        .copiedData(directory: "/a", original: "/b", member: member), .unmarkedData(directory: "/a"),
        .dataLost(directory: "/a", member: member), .insufficientSpace(directory: "/a", available: 1, needed: 2),
        .portsExhausted(range: 1...9, reserved: 3),
        .restoreFailed(member: "m", problem: "w"),
        .replayFailed(member: "m", reason: .diskFull, evidence: ["e"]),
        .stillRunning(directory: "/a", pid: 7, after: .milliseconds(1500)),
        .otherFileSystem(directory: "/a", quarantine: "/b"), .notInQuarantine(entry: "e", quarantine: "/b"),
        .storageUnusable(member: "m", problem: "p"), .system(call: "open", path: "/a", code: 13),
    ]

    @Test("Errors keep their case, on which the controller decides", arguments: problems)
    func nodeErrors(error: NodeError) throws {
        #expect(try sent(error) == error)
        let read = WireFailure.read(WireFailure.write(error), of: "rack2")
        #expect(read as? NodeError == error)
        #expect(try sent(MemberState.blocked(error)) == .blocked(error))
    }

    @Test("Errors of storages and members keep their code, their text and whether they can be retried")
    func otherErrors() throws {
        let archive = ArchiveError(.contradiction, "backup b1", "the hash differs", remedy: "use another")
        #expect(WireFailure.read(WireFailure.write(archive), of: "rack2") as? ArchiveError == archive)
        let etcd = EtcdError(
            .compacted, "compacted", endpoint: "http://a:1", wasSent: .unknown, isIdempotent: true, compactRevision: 5)
        #expect(WireFailure.read(WireFailure.write(etcd), of: "rack2") as? EtcdError == etcd)
    }

    @Test("An error that only a later version knows keeps its text")
    func laterErrors() throws {
        let later: Value = ["kind": "node", "error": ["diskOnFire", "/a"], "message": "The disk burns."]
        let error = WireFailure.read(later, of: "rack2")
        #expect("\(error)" == "machine \"rack2\": The disk burns.")
        let state = try MemberState.read(["blocked", ["diskOnFire", "/a"], "The disk burns."])
        guard case .blocked(let problem) = state else { throw WireError("\(state)") }
        #expect(problem.description.contains("The disk burns"))
    }

    @Test("The state of a member arrives with the end of its process")
    func states() throws {
        let exit = MemberExit(
            member: Self.member, status: .code(2), reason: .portInUse, at: .now, evidence: ["e"], isRestarted: true)
        for state: MemberState in [
            .running(pid: 5, since: .now), .stopping(pid: 5), .stopped, .exited(exit),
            .backingOff(until: .now, failures: 3, last: exit),
        ] {
            #expect(try sent(state) == state)
        }
    }

    @Test("A machine can open the same bucket with the same credentials", arguments: [true, false])
    func buckets(usesPathStyle: Bool) throws {
        let place = try S3Place(
            url: "https://s3.example.org:9000", certificateAuthority: "PEM", bucket: "etcd", prefix: "a/b",
            region: "eu", usesPathStyle: usesPathStyle,
            credentials: S3Credentials(accessKeyID: "id", secretAccessKey: "key", sessionToken: "token"),
            proxy: .at("http://proxy:3128"))
        let read = try sent(place)
        #expect(read.endpoint == place.endpoint)
        #expect(read.credentials == place.credentials)
        #expect(
            [read.bucket, read.prefix, read.region, "\(read.usesPathStyle)"] == [
                "etcd", "a/b", "eu", "\(usesPathStyle)",
            ])
    }

    @Test("The keys of backups arrive, and the current one with them")
    func keys() throws {
        let keys = try BackupKeyring(
            entries: [
                "k1": [UInt8](repeating: 1, count: 32), "k2": [UInt8](repeating: 2, count: 32),
                BackupKeyring.currentEntry: Array("k2".utf8),
            ], source: "Secret \"keys\"")
        #expect(try sent(keys) == keys)
    }

    @Test("Fields and arguments that only a later version knows are ignored")
    func laterFields() throws {
        var spec = MemberSpec(
            identity: Self.member, version: "3.5.30", clientURL: "https://a:1", peerURL: "https://a:2",
            initialCluster: [.init(name: "orders-0", url: "https://a:2")], initialState: .existing,
            quotaBytes: 1 << 33, extraArguments: ["snapshot-count": "5000"], mustHoldData: true)
        spec.certificates = MemberCertificates(own: "o", authorities: "a", trust: "t", peerName: "p")
        spec.processors = 2
        var written = spec.written
        written["colour"] = "red"
        written["identity"]?["rack"] = 7
        #expect(try MemberSpec.read(written) == spec)
        var facts = EtcdHostStatus()
        facts.disk = HostCapacity(total: ByteCount(9), available: ByteCount(5))
        var known = facts.written
        known["disk"]?["speed"] = "fast"
        known["fans"] = [1, 2]
        #expect(try EtcdHostStatus.read(known) == facts)
    }
}
