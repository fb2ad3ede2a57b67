import Archive
import Etcd
import Model
import Hosts
import Synchronization
import TestSupport
import Transport

@testable import Controller

/// A machine in the test process, with its own directory and loopback address, that can stop answering.
final class TestMachine: MemberHost {
    /// An instance of a gateway with this port never answers.
    static let hangingPort = 1

    let inner: LocalHost
    /// The directory with the homes of its members.
    let path: String
    private let silence = Mutex(false)
    private let firewall = Mutex(false)
    private let called = Mutex<[String]>([])

    init(_ inner: LocalHost, at path: String) { (self.inner, self.path) = (inner, path) }

    /// Whether every call fails, as if the network was cut.
    var isSilent: Bool {
        get { silence.withLock(\.self) }
        set { silence.withLock { $0 = newValue } }
    }

    /// Whether a member whose snapshot it shall fetch refuses the connection.
    var isBehindFirewall: Bool {
        get { firewall.withLock(\.self) }
        set { firewall.withLock { $0 = newValue } }
    }

    /// The members that it had to start, and the clean-ups of its quarantine, in order.
    var calls: [String] { called.withLock(\.self) }

    private func answering() throws -> LocalHost {
        if isSilent { throw TestSupportError("no answer") }
        return inner
    }

    var name: String { inner.name }
    var address: String { inner.address }
    var changes: AsyncStream<MemberChange> { inner.changes }

    func run() async { await inner.run() }
    func facts() async throws -> EtcdHostStatus { try await answering().facts() }
    func installedVersions() async throws -> [String] { try await answering().installedVersions() }
    func installedVersion(for wanted: String) async throws -> String {
        try await answering().installedVersion(for: wanted)
    }
    func objection(to flags: [String: String], by version: String) async throws -> String? {
        try await answering().objection(to: flags, by: version)
    }
    func space() async throws -> FileSystemSpace { try answering().space() }
    var releases: any ReleaseReceiver { inner.releases }
    func allocatePorts(_ count: Int) async throws -> [Int] { try answering().allocatePorts(count) }
    func reservePorts(_ ports: [Int]) async throws { try answering().reservePorts(ports) }
    func releasePorts(_ ports: [Int]) async throws { try answering().releasePorts(ports) }
    func keepPort(_ port: Int, for owner: String) async throws { try answering().keepPort(port, for: owner) }
    func keptPorts(for owner: String) async throws -> [Int] { try answering().keptPorts(for: owner) }
    func retirePorts(_ ports: [Int]) async throws { try answering().retirePorts(ports) }
    func portsInUse(among ports: [Int]) async throws -> [Int] { try answering().portsInUse(among: ports) }
    func connections(to urls: [String]) async throws -> [MemberConnections] {
        try await answering().connections(to: urls)
    }
    func ensureRunning(_ member: MemberSpec) async throws -> MemberState {
        called.withLock { $0.append(member.identity.member) }
        return try await answering().ensureRunning(member)
    }
    func runGateway(_ configuration: GatewayConfiguration) async throws -> GatewayReport {
        if configuration.port == Self.hangingPort {
            called.withLock { $0.append(configuration.instance) }
            try await Task.sleep(for: .seconds(3600))
        }
        return try await answering().runGateway(configuration)
    }
    func askGateway(_ instance: String, _ order: GatewayOrder) async throws -> GatewayReport {
        try await answering().askGateway(instance, order)
    }
    func gateways() async throws -> [String] { try answering().gateways() }
    func removeGateway(_ instance: String) async throws { try await answering().removeGateway(instance) }
    func log(ofGateway instance: String, from position: Int?, limit: Int) async throws -> MemberLogPart {
        try answering().log(ofGateway: instance, from: position, limit: limit)
    }
    func leaveAlone(_ member: MemberSpec) async throws { try await answering().leaveAlone(member) }
    func observe(_ members: [MemberSpec]) async throws -> [HostedMemberReport] {
        try await answering().observe(members)
    }
    func isRunning(_ member: MemberIdentity) async throws -> Bool { try await answering().isRunning(member) }
    func stop(_ member: MemberIdentity, grace: Duration) async throws {
        try await answering().stop(member, grace: grace)
    }
    func writeStacks(of member: MemberIdentity) async throws { try await answering().writeStacks(of: member) }
    func log(of member: MemberIdentity, from position: Int?, limit: Int) async throws -> MemberLogPart {
        try answering().log(of: member, from: position, limit: limit)
    }
    func homes() async throws -> [MemberHome] { try await answering().homes() }
    func examine(_ cluster: String) async throws -> [FoundMember] { try await answering().examine(cluster) }
    func isUntouched(_ member: MemberIdentity) async throws -> Bool { try await answering().isUntouched(member) }
    func handOver(to member: MemberIdentity) async throws { try answering().handOver(to: member) }
    func quarantine(
        _ member: MemberIdentity, reason: String, copy: Quarantine.Copy?, record: String?
    ) async throws -> Quarantine.Entry? {
        try await answering().quarantine(member, reason: reason, copy: copy, record: record)
    }
    func destroy(_ member: MemberIdentity) async throws { try await answering().destroy(member) }
    func quarantined() async throws -> [Quarantine.Entry] { try answering().quarantined() }
    func takeBack(_ entry: String, for member: MemberIdentity) async throws {
        try answering().takeBack(entry, for: member)
    }
    func purgeQuarantine(olderThan age: Duration) async throws -> [Quarantine.Entry] {
        called.withLock { $0.append("purge") }
        return try await answering().purgeQuarantine(olderThan: age)
    }
    func receivedBytes(for cluster: String) async throws -> Int64 { try answering().receivedBytes(for: cluster) }
    func receive(_ bytes: [UInt8], at offset: Int64, for cluster: String) async throws -> Int64 {
        try await answering().receive(bytes, at: offset, for: cluster)
    }
    func stage(
        _ source: SnapshotSource, for cluster: String, progress: @escaping @Sendable (Int, Int) -> Void
    ) async throws -> StagedSnapshot {
        var source = source
        if isBehindFirewall, case .member(_, let credentials, let version, let subject) = source {
            called.withLock { $0.append("refused") }
            let closed = try Endpoint(url: "http://127.0.0.1:\(try FreePort.next())")
            source = .member(closed, credentials, etcdVersion: version, subject: subject)
        }
        return try await answering().stage(source, for: cluster, progress: progress)
    }
    func replay(
        _ changes: SnapshotChanges, for cluster: String, progress: @escaping @Sendable (Double) -> Void
    ) async throws -> SnapshotFigures {
        try await answering().replay(changes, for: cluster, progress: progress)
    }
    func createData(
        of members: [MemberSpec], matching figures: DataFigures,
        progress: @escaping @Sendable (Int) -> Void
    ) async throws {
        try await answering().createData(of: members, matching: figures, progress: progress)
    }
    func verifyData(of member: MemberIdentity, matching figures: DataFigures) async throws {
        try await answering().verifyData(of: member, matching: figures)
    }
    func staged(for cluster: String, from offset: Int64, limit: Int) async throws -> StagedPiece {
        try await answering().staged(for: cluster, from: offset, limit: limit)
    }
    func removeStaged(for cluster: String) async throws { try await answering().removeStaged(for: cluster) }
    func survey(_ member: MemberIdentity, in entry: String?, version: String) async throws -> SurvivingData {
        try await answering().survey(member, in: entry, version: version)
    }
    func changedKeys(
        of member: MemberIdentity, after revisions: [Int64], through last: Int64
    ) async throws -> [Int64] {
        try await answering().changedKeys(of: member, after: revisions, through: last)
    }
    func lastWrites(of member: MemberIdentity, upTo revision: Int64) async throws -> [WritePrint] {
        try await answering().lastWrites(of: member, upTo: revision)
    }
    func hasWrites(_ prints: [WritePrint], in member: MemberIdentity) async throws -> Bool? {
        try await answering().hasWrites(prints, in: member)
    }
    func extract(_ member: MemberIdentity, in entry: String?, version: String) async throws -> SnapshotFigures {
        try await answering().extract(member, in: entry, version: version)
    }
    func rehearse(_ order: RehearsalOrder) async throws -> String? { try await answering().rehearse(order) }
}

/// Machines at the addresses 127.0.0.2, 127.0.0.3 and so on, by name.
struct TestMachines: HostConnector {
    let machines: [String: TestMachine]

    init(_ names: [String], in directory: String, engine: HTTPEngine) throws {
        var machines: [String: TestMachine] = [:]
        for (index, name) in names.enumerated() {
            machines[name] = TestMachine(
                try LocalHost(
                    LocalHost.Options(
                        root: "\(directory)/\(name)", ports: FreePort.range(of: 40), address: "127.0.0.\(index + 2)",
                        name: name, version: "9.9.9"),
                    engine: engine), at: "\(directory)/\(name)")
        }
        self.machines = machines
    }

    func host(_ record: EtcdHost) throws -> any MemberHost {
        guard let machine = machines[record.metadata.name] else { throw TestSupportError("no such machine") }
        return machine
    }
}
