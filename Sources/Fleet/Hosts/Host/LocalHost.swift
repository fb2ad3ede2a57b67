import Glibc
public import Model
import Synchronization
import System
public import Transport

/// The machine of this process.
///
/// Its members are processes that outlive it. Below the data root, each has the home
/// `<namespace>/<cluster>/<incarnation>/<member>`.
public final class LocalHost: MemberHost {
    public struct Options: Sendable {
        /// The absolute path of the directory that holds the members' homes and the quarantine.
        public var root: String
        /// Directories with etcd binaries, as `<directory>/<version>/etcd`; they are searched before the default ones.
        public var binaries: [String]
        /// The ports members listen on.
        public var ports: ClosedRange<Int>
        /// The address members listen on.
        public var address: String
        /// The name of the machine in records.
        public var name: String
        /// The version of `lodestone`, for the machine's record.
        public var version: String
        /// Whether the members run again after a restart of this machine although no controller answers.
        public var keepsOrders = false
        /// Whether the machine is a Pod, whose address changes and whose limits Kubernetes enforces.
        public var isPod: Bool = false
        /// The executable of `lodestone`, which runs gateways; by default that of this process.
        public var program: String = OwnProgram.current.path
        /// The cgroups in which members get their limits.
        public var groups: ControlGroups = .ofThisService

        public init(
            root: String, binaries: [String] = [], ports: ClosedRange<Int> = 23790...24789,
            address: String = "127.0.0.1", name: String = LocalHost.localName, version: String = ""
        ) {
            self.root = root
            self.binaries = binaries
            self.ports = ports
            self.address = address
            self.name = name
            self.version = version
        }
    }

    /// The name of the controller's own machine in records.
    public static let localName = "local"

    /// The name of this machine in records.
    public let name: String
    let version: String
    /// The address at which the members listen.
    public let address: String

    let keepsOrders: Bool
    let isPod: Bool
    /// Whether the Pod ends, so that nothing starts any more.
    let isEnding: Mutex<Bool> = Mutex(false)
    let root: MemberDirectory
    package let quarantine: Quarantine
    package let supervisor: MemberSupervisor
    let instances: GatewaySupervisor
    let engine: HTTPEngine
    let verified: VerifiedSnapshots = VerifiedSnapshots()
    private let ports: PortAllocator
    package let binaries: EtcdBinaries
    let fetched: FetchedReleases
    private let rootLock = Mutex<DataRootLock?>(nil)

    /// Creates the host without reading any directory yet; `engine` fetches snapshots.
    public init(_ options: Options, engine: HTTPEngine) throws(NodeError) {
        root = try MemberDirectory(options.root)
        (address, name, version) = (options.address, options.name, options.version)
        (keepsOrders, isPod) = (options.keepsOrders, options.isPod)
        supervisor = MemberSupervisor(groups: options.groups)
        quarantine = Quarantine(root: root)
        instances = GatewaySupervisor(below: root, program: options.program)
        ports = PortAllocator(
            range: options.ports, address: ListeningAddress.of(host: options.address),
            file: "\(root.path)/.retired-ports", keptFile: "\(root.path)/.kept-ports")
        fetched = FetchedReleases(below: root)
        binaries = EtcdBinaries(
            directories: options.binaries, path: getenv("PATH").map { String(cString: $0) } ?? "",
            fetched: fetched.directory)
        self.engine = engine
    }

    /// Starts another etcd version on a copy of a member's files.
    public func rehearse(_ order: RehearsalOrder) async throws -> String? { try await order.obstacle(on: self) }

    /// Prevents other controllers from running members in the same directory, as long as this host exists.
    ///
    /// - Throws: `rootInUse` if another controller does so already.
    public func lockRoot() throws(NodeError) {
        let lock = try DataRootLock(root)
        rootLock.withLock { $0 = lock }
    }

    // MARK: The machine

    /// The installed etcd versions, as the binaries report them.
    public func installedVersions() async -> [String] { await binaries.distinctVersions() }

    /// The installed version that `wanted` names.
    public func installedVersion(for wanted: String) async throws -> String { try await binaries.find(wanted).version }

    /// Why an etcd version rejects flags, in etcd's words; nil if it accepts them.
    public func objection(to flags: [String: String], by version: String) async throws -> String? {
        try await binaries.objection(to: flags, by: version)
    }

    /// The space of the file system with the members' data.
    public func space() throws -> FileSystemSpace { try FileSystemSpace.at(root.path) }

    /// The releases of etcd that the machine gets from the controller.
    public var releases: any ReleaseReceiver { fetched }

    // MARK: Ports

    /// Allocates and reserves free ports.
    public func allocatePorts(_ count: Int) throws -> [Int] { try ports.allocate(count) }

    /// Reserves the ports of existing members.
    public func reservePorts(_ ports: [Int]) { self.ports.reserve(ports) }

    /// Releases ports that no client has used.
    public func releasePorts(_ ports: [Int]) { self.ports.release(ports) }

    /// Releases the ports of deleted members.
    public func retirePorts(_ ports: [Int]) throws { try self.ports.retire(ports) }

    /// Keeps the port of a gateway's instance for the next instance of the same owner.
    public func keepPort(_ port: Int, for owner: String) throws { try ports.keep(port, for: owner) }

    /// The free ports that are kept for an owner.
    public func keptPorts(for owner: String) throws -> [Int] { try ports.kept(for: owner) }

    /// Permits the allocation of ports that were retired longer than `age` ago.
    func forgetPorts(retiredBefore age: Duration) throws { try ports.forgetRetired(olderThan: age) }

    /// The ports at which a process listens now.
    public func portsInUse(among ports: [Int]) -> [Int] { ports.filter { !self.ports.isFree($0) } }

    /// The open connections to client URLs of members.
    public func connections(to urls: [String]) async throws -> [MemberConnections] { try await SocketTable.read(urls) }

    // MARK: Processes

    /// The changes of members' processes, for one consumer.
    public var changes: AsyncStream<MemberChange> { supervisor.changes }

    /// Restarts crashed members and gateways, and rotates their logs, until the task is cancelled.
    public func run() async {
        async let gateways: Void = instances.run()
        async let logs: Void = MemberLog.keepRotating { await self.supervisor.logPaths + self.instances.logPaths }
        await supervisor.run()
        await gateways
        await logs
    }

    /// Starts the member if its process does not run, and keeps it running.
    @discardableResult
    public func ensureRunning(_ member: MemberSpec) async throws -> MemberState {
        let placed = try await place(member)
        guard !isEnding.withLock(\.self) else { return await supervisor.observe(placed.directory).state }
        await MemberLauncher.moveData(of: placed)
        let state = await supervisor.ensureRunning(placed)
        // Without the order, the member runs until the machine restarts, and then waits for a controller.
        if state.isRunning { try? order(of: member.identity)?.keep(member) }
        return state
    }

    /// Watches a member, but neither starts nor restarts it.
    public func leaveAlone(_ member: MemberSpec) async throws {
        // A missing etcd binary does not matter for a member that is not started.
        let binary = (try? await binaries.find(member.version))?.path ?? ""
        try order(of: member.identity)?.drop()
        await supervisor.leaveAlone(PlacedMember(member, binary: binary, directory: try home(of: member.identity)))
    }

    /// Observes the processes of members without changing anything.
    public func observe(_ members: [MemberSpec]) async throws -> [HostedMemberReport] {
        let installed = await binaries.all()
        var reports: [HostedMemberReport] = []
        for member in members {
            let directory = try home(of: member.identity)
            reports.append(await HostedMemberReport(of: member, in: directory, under: supervisor, installed))
        }
        return reports
    }

    /// Whether a process uses the data of the member.
    public func isRunning(_ member: MemberIdentity) async throws -> Bool {
        await supervisor.isRunning(try home(of: member))
    }

    /// Stops the process of a member, and kills it if it still runs after `grace`.
    public func stop(_ member: MemberIdentity, grace: Duration) async throws {
        try order(of: member)?.drop()
        try await supervisor.stop(try home(of: member), grace: grace, force: true)
    }

    /// Ends the process of a member that hangs, after it has written the stacks of all its goroutines to its log.
    public func writeStacks(of member: MemberIdentity) async throws {
        try await supervisor.writeStacks(try home(of: member))
    }

    public func log(of member: MemberIdentity, from position: Int?, limit: Int) throws -> MemberLogPart {
        try MemberLog(path: try home(of: member).logPath).part(from: position, limit: limit)
    }

    // MARK: Gateways

    /// Starts an instance of a gateway if its process does not run, and gives it the configuration.
    public func runGateway(_ configuration: GatewayConfiguration) async throws -> GatewayReport {
        guard !isEnding.withLock(\.self) else { return try await instances.ask(configuration.instance, GatewayOrder()) }
        return try await instances.run(configuration)
    }

    public func askGateway(_ instance: String, _ order: GatewayOrder) async throws -> GatewayReport {
        try await instances.ask(instance, order)
    }

    public func gateways() throws -> [String] { try instances.instances() }

    /// Ends an instance, and deletes its files.
    public func removeGateway(_ instance: String) async throws { try await instances.remove(instance) }

    public func log(ofGateway instance: String, from position: Int?, limit: Int) throws -> MemberLogPart {
        try MemberLog(path: try instances.directory(of: instance).logPath).part(from: position, limit: limit)
    }

    // MARK: Places

    /// The home of a member.
    ///
    /// - Throws: `invalidSpec` if a name is missing, because the path then stands for the homes of several members.
    package func home(of member: MemberIdentity) throws(NodeError) -> MemberDirectory {
        let names = member.cluster.split(separator: "/", omittingEmptySubsequences: false)
        guard names.count == 2, !(names + [member.incarnation[...], member.member[...]]).contains("") else {
            throw .invalidSpec(member: member.longDescription, problem: "its identity is incomplete")
        }
        return try MemberDirectory("\(root.path)/\(member.cluster)/\(member.incarnation)/\(member.member)")
    }

    /// Finds the binary and the home of a member.
    func place(_ member: MemberSpec) async throws -> PlacedMember {
        PlacedMember(
            member, binary: try await binaries.find(member.version).path, directory: try home(of: member.identity))
    }
}
