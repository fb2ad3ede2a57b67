import Archive
import Etcd
import Model
public import Hosts
public import Transport

/// The contract of `MemberHost` as checks that every implementation has to pass, with real etcd processes.
///
/// The host must be empty and needs `version`.
public struct MemberHostConformance: Sendable {
    private let host: any MemberHost
    private let engine: HTTPEngine
    private let version: String
    private let cluster = "team/orders"

    /// Checks a host; `engine` connects to its members.
    public init(_ host: any MemberHost, engine: HTTPEngine, version: String = "3.4") {
        self.host = host
        self.engine = engine
        self.version = version
    }

    /// Runs every check; the first broken promise is thrown as a sentence.
    public func run() async throws {
        try await portsAreGivenOnce()
        try await missingVersionsAreNamed()
        let member = try await spec("orders-0", of: "old")
        try await membersRunAsAsked(member)
        try await quarantineGivesBack(member)
        try await snapshotsBecomeMembers(member)
        try await leftDataIsRead(member)
        try await host.destroy(member.identity)
        try require(await host.homes().isEmpty, "a destroyed home is gone")
    }

    // MARK: Promises

    private func portsAreGivenOnce() async throws {
        let ports = try await host.allocatePorts(3)
        try require(Set(ports).count == 3, "three ports are three different ones")
        let others = try await host.allocatePorts(3)
        try require(Set(ports).isDisjoint(with: others), "a port is given once")
        try require(await host.portsInUse(among: ports).isEmpty, "a given port is free")
        try await host.releasePorts(ports + others)
    }

    private func missingVersionsAreNamed() async throws {
        let installed = try await host.installedVersions()
        let found = try await host.installedVersion(for: version)
        try require(installed.contains(found), "the version found is installed")
        var member = try await spec("orders-9", of: "none")
        member.version = "2.0.1"
        do {
            try await host.ensureRunning(member)
        } catch let error as NodeError {
            guard case .binaryMissing("2.0.1", _, _) = error else { throw error }
            return
        }
        throw broken("a member whose version is not installed is refused")
    }

    private func membersRunAsAsked(_ member: MemberSpec) async throws {
        try require(await host.isUntouched(member.identity), "a new member is untouched")
        guard case .running(let pid, _) = try await host.ensureRunning(member) else {
            throw broken("a new member runs")
        }
        try await put("k", "first", to: member)
        guard case .running(pid, _) = try await host.ensureRunning(member) else {
            throw broken("a running member is not started again")
        }
        var other = member
        other.extraArguments = ["snapshot-count": "5000"]
        let reports = try await host.observe([member, other])
        try require(
            reports.map { $0.process?.hasFlagsOfSpec } == [true, false], "other flags than those of the spec are seen")
        let found = try await host.installedVersion(for: version)
        try require(reports[0].process?.version == found, "the version of a process is known")
        let home = try await host.homes().first
        try require(home?.owner == member.identity && home?.pid == pid, "a running member has a home with its process")
        let examined = try await host.examine(cluster).first
        try require(examined?.identity != nil, "the IDs of a running member can be read")
        try require(await host.examine("team/other").isEmpty, "only members of the named cluster are examined")

        let connections = try await withClient(of: member) { client in
            _ = try await client.get("k")
            return try await host.connections(to: [member.clientURL, "http://127.0.0.1:1"])
        }
        try require(connections.map { $0.clients.isEmpty } == [false, true], "the clients of a member are listed")
        try require(connections[1].connections == nil, "the connections to a closed port are unknown")

        let log = try await host.log(of: member.identity, from: nil, limit: 100)
        try require(log.bytes.count == 100, "the end of the log is read up to the limit")
        let start = try await host.log(of: member.identity, from: 0, limit: 50)
        try require(start.end == 50 && start.bytes.count == 50, "the log is read from a position")

        try await host.stop(member.identity, grace: .seconds(5))
        try require(await !host.isRunning(member.identity), "a stopped member does not run")
        try require(await !host.isUntouched(member.identity), "a member with data is not untouched")
    }

    private func quarantineGivesBack(_ member: MemberSpec) async throws {
        let entry = try await host.quarantine(member.identity, reason: "a test", copy: nil, record: nil)
        try require(await host.quarantined() == [entry].compactMap(\.self), "a home in quarantine is listed")
        try require(await host.homes().isEmpty, "a home in quarantine is no home of a member")
        var stranger = member.identity
        stranger.incarnation = "other"
        do {
            try await host.takeBack(entry?.name ?? "", for: stranger)
            throw broken("a home is given back only to its member")
        } catch NodeError.foreignData {}
        // A record that was created again has another uid.
        var heir = member
        heir.identity.clusterUID = "again"
        heir.mustHoldData = true
        try await host.takeBack(entry?.name ?? "", for: heir.identity)
        try await host.takeBack(entry?.name ?? "", for: heir.identity)
        try require(await host.quarantined().isEmpty, "a home that was given back has left the quarantine")
        guard case .running = try await host.ensureRunning(heir) else { throw broken("it runs again") }
        try await require(get("k", from: heir) == "first", "it has its data")
        try await host.stop(heir.identity, grace: .seconds(5))
        try await host.handOver(to: member.identity)
    }

    private func snapshotsBecomeMembers(_ source: MemberSpec) async throws {
        try await host.ensureRunning(source)
        try await put("k", "second", to: source)
        try await backupsAreStaged(source)
        let uid = "copy"
        let staged = try await host.stage(
            .member(
                try Endpoint(url: source.clientURL), nil, etcdVersion: host.installedVersion(for: version),
                subject: "a snapshot"), for: uid
        ) { _, _ in }
        try await host.stop(source.identity, grace: .seconds(5))
        guard let content = staged.figures?.content else { throw broken("a staged snapshot has figures") }
        var figures = DataFigures(of: content, etcdVersion: try await host.installedVersion(for: version))

        var members = [try await spec("copy-0", of: uid), try await spec("copy-1", of: uid)]
        let peers = members.flatMap(\.initialCluster)
        for index in members.indices {
            members[index].initialCluster = peers
            members[index].mustHoldData = true
        }
        figures.keys += 1
        do {
            try await host.createData(of: members, matching: figures) { _ in }
            throw broken("data with other figures is refused")
        } catch let error as ArchiveError where error.code == .contradiction {}
        figures.keys -= 1
        try await host.createData(of: members, matching: figures) { _ in }
        try await host.createData(of: members, matching: figures) { _ in }
        try await host.removeStaged(for: uid)
        for member in members {
            guard case .running = try await host.ensureRunning(member) else { throw broken("created members run") }
        }
        for member in members { try await require(get("k", from: member) == "second", "they have the snapshot's data") }
        for member in members {
            try await host.stop(member.identity, grace: .zero)
            try await host.verifyData(of: member.identity, matching: figures)
            try await host.destroy(member.identity)
        }
    }

    private func leftDataIsRead(_ member: MemberSpec) async throws {
        let (identity, uid) = (member.identity, member.identity.clusterUID)
        let left = try await host.survey(identity, in: nil, version: version)
        try require(left.keys == 1 && left.revision == 3, "the data of a stopped member is read: \(left)")
        let changed = try await host.changedKeys(of: identity, after: [2, 3], through: 3)
        try require(changed == [1, 0], "the keys that were changed after a revision are counted")
        var prints = try await host.lastWrites(of: identity, upTo: 3)
        try require(prints.map(\.revision) == [2, 3], "the last writes are listed")
        try require(await host.hasWrites(prints, in: identity) == true, "the data has its own writes")
        prints[1].checksum &+= 1
        try require(await host.hasWrites(prints, in: identity) == false, "another write at a revision is a fork")
        try await host.removeStaged(for: uid)
        try require(await host.staged(for: uid, from: 0, limit: 9).size == 0, "removed copies are gone")
        let entry = try await host.quarantine(identity, reason: "a test", copy: nil, record: nil)
        try require(entry?.lastWrite != nil, "a home in quarantine with data says when it was written")
        try require(
            await host.survey(identity, in: entry?.name, version: version) == left, "quarantine changes nothing")
        let figures = try await host.extract(identity, in: entry?.name, version: version)
        try require(
            figures.content.revision == 3 && figures.content.hashKV == left.hashKV, "a snapshot has the same data")
        let piece = try await host.staged(for: uid, from: 4, limit: 9)
        try require(piece.bytes.count == 9 && piece.size == figures.size, "the snapshot is read in pieces")
        try await host.removeStaged(for: uid)
        do {
            _ = try await host.survey(identity, in: nil, version: version)
            throw broken("a member without data has nothing to read")
        } catch NodeError.dataLost {}
        try await host.takeBack(entry?.name ?? "", for: identity)
    }

    /// A backup in a directory of this machine, which another one cannot read itself.
    private func backupsAreStaged(_ source: MemberSpec) async throws {
        let directory = try TemporaryDirectory("backups")
        let id = BackupID(
            cluster: ClusterIncarnation(namespace: "team", name: "orders", incarnation: "old"), name: "b1")
        let manifest = try await withClient(of: source) { client in
            let status = try await client.status()
            return try await BackupPipeline(
                storage: try DirectoryStorage(path: directory.path), writer: "test", scratch: directory.path
            ).run(
                id,
                from: BackupPipeline.Origin(
                    clusterID: status.header.clusterID, memberName: source.identity.member,
                    memberID: status.header.memberID, endpoint: source.clientURL, etcdVersion: status.version),
                try await client.snapshot())
        }
        for _ in 1...2 {
            let staged = try await host.stage(.backup(id, in: .directory(directory.path), keys: nil), for: "backup") {
                _, _ in
            }
            try require(staged.manifest == manifest, "a staged backup has its manifest")
        }
        try await host.removeStaged(for: "backup")
        do {
            let lost = BackupID(cluster: id.cluster, name: "b2")
            _ = try await host.stage(.backup(lost, in: .directory(directory.path), keys: nil), for: "backup") { _, _ in
            }
            throw broken("a missing backup is reported")
        } catch let error as ArchiveError where error.code == .notFound {}
        try await host.removeStaged(for: "backup")
    }

    // MARK: Members

    private func spec(_ name: String, of uid: String) async throws -> MemberSpec {
        let ports = try await host.allocatePorts(2)
        let urls = ports.map { "http://\(host.address):\($0)" }
        return MemberSpec(
            identity: MemberIdentity(cluster: cluster, clusterUID: uid, incarnation: uid, member: name),
            version: version, clientURL: urls[0], peerURL: urls[1], initialCluster: [.init(name: name, url: urls[1])])
    }

    private func withClient<Result>(
        of member: MemberSpec, _ body: (EtcdClient) async throws -> Result
    ) async throws -> Result {
        let client = EtcdClient(engine: engine, endpoint: try Endpoint(url: member.clientURL))
        defer { client.close() }
        return try await body(client)
    }

    private func put(_ key: String, _ value: String, to member: MemberSpec) async throws {
        try await withClient(of: member) { client in
            try await eventually("\(member.identity) takes a write", timeout: .seconds(30)) {
                try await client.put(key, value)
                return true
            }
        }
    }

    private func get(_ key: String, from member: MemberSpec) async throws -> String? {
        try await withClient(of: member) { client in
            try await eventually("\(member.identity) answers", timeout: .seconds(30)) {
                try await client.get(key)?.valueText
            }
        }
    }

    private func require(_ holds: Bool, _ promise: String) throws {
        guard holds else { throw broken(promise) }
    }

    private func broken(_ promise: String) -> TestSupportError {
        TestSupportError("The host \(host.name) breaks a promise: \(promise).")
    }
}
