public import Archive
public import Etcd
public import Model

/// A machine that runs etcd members: everything that is done to their processes and files.
///
/// A host can be at the other end of a connection. Only values and bytes are passed, never a path to open, a process or
/// a file. Members are named by their identity, and snapshots by the uid of the cluster for which they are. Paths in
/// results are for messages.
///
/// Every call can be repeated after an interruption.
public protocol MemberHost: Sendable {
    /// The name of the machine in records.
    var name: String { get }
    var address: String { get }

    // MARK: The machine

    /// What the machine reports about itself: its space, memory, disk and clock.
    ///
    /// - Returns: a status without conditions, whose `observedTime` is that of the machine's clock.
    /// - Throws: `NodeError` if the data root cannot be read, or not be written although it has space.
    func facts() async throws -> EtcdHostStatus

    /// The installed etcd versions, as the binaries report them.
    func installedVersions() async throws -> [String]

    /// The installed version that `wanted` names, such as `3.5.30` for `3.5`.
    ///
    /// - Throws: `NodeError` (`binaryMissing`).
    func installedVersion(for wanted: String) async throws -> String

    /// Why an etcd version rejects flags, in etcd's words; nil if it accepts them.
    func objection(to flags: [String: String], by version: String) async throws -> String?

    func space() async throws -> FileSystemSpace

    /// The releases of etcd that the machine gets from the controller.
    var releases: any ReleaseReceiver { get }

    // MARK: Ports

    /// Allocates and reserves free ports; see `PortAllocator`.
    func allocatePorts(_ count: Int) async throws -> [Int]

    func reservePorts(_ ports: [Int]) async throws

    /// Releases ports that no client has used.
    func releasePorts(_ ports: [Int]) async throws

    /// Releases the ports of deleted members, which are allocated again as late as possible.
    func retirePorts(_ ports: [Int]) async throws

    /// Keeps the port of a gateway's instance for the next instance of the same owner.
    func keepPort(_ port: Int, for owner: String) async throws

    /// The free ports that are kept for an owner, the latest first.
    func keptPorts(for owner: String) async throws -> [Int]

    /// The ports at which a process listens now.
    func portsInUse(among ports: [Int]) async throws -> [Int]

    /// The open connections to client URLs of members, in the order of `urls` and without the members' names.
    ///
    /// - Throws: `NodeError` if the kernel's list cannot be read.
    func connections(to urls: [String]) async throws -> [MemberConnections]

    // MARK: Processes

    /// The changes of members' processes, for one consumer.
    var changes: AsyncStream<MemberChange> { get }

    /// Detects exits and restarts crashed members until the task is cancelled.
    func run() async

    /// Starts the member if its process does not run, and keeps it running.
    ///
    /// - Returns: the state of the member. If it cannot be started, the state is `blocked` with the error.
    /// - Throws: `NodeError` (`binaryMissing`).
    @discardableResult
    func ensureRunning(_ member: MemberSpec) async throws -> MemberState

    /// Watches a member, but neither starts nor restarts it.
    func leaveAlone(_ member: MemberSpec) async throws

    /// Observes the processes of members without changing anything; the reports have the order of `members`.
    func observe(_ members: [MemberSpec]) async throws -> [HostedMemberReport]

    /// Whether a process uses the data of the member.
    func isRunning(_ member: MemberIdentity) async throws -> Bool

    /// Stops the process of a member, and kills it if it still runs after `grace`.
    func stop(_ member: MemberIdentity, grace: Duration) async throws

    /// Ends the process of a member that hangs, after it has written the stacks of all its goroutines to its log.
    func writeStacks(of member: MemberIdentity) async throws

    /// Reads a part of the member's log.
    ///
    /// - Parameters:
    ///   - member: the member.
    ///   - position: the end of the part before; nil for the end of the log, also from before the last start.
    ///   - limit: the size limit in bytes.
    /// - Returns: the part.
    /// - Throws: `NodeError` if the log cannot be read.
    func log(of member: MemberIdentity, from position: Int?, limit: Int) async throws -> MemberLogPart

    // MARK: Gateways

    /// Starts an instance of a gateway if its process does not run, keeps it running, and gives it the configuration.
    ///
    /// - Throws: an error that says why no process answers.
    func runGateway(_ configuration: GatewayConfiguration) async throws -> GatewayReport

    /// Gives an order to an instance, without starting it.
    ///
    /// - Throws: an error that says why no process answers.
    func askGateway(_ instance: String, _ order: GatewayOrder) async throws -> GatewayReport

    /// The instances on the machine, with or without a process.
    func gateways() async throws -> [String]

    /// Ends the process of an instance after its calls, and deletes its configuration and its log.
    func removeGateway(_ instance: String) async throws

    /// Reads a part of the log of an instance, like that of a member.
    func log(ofGateway instance: String, from position: Int?, limit: Int) async throws -> MemberLogPart

    // MARK: Homes

    /// The homes and processes of all members on the machine, with or without a record.
    func homes() async throws -> [MemberHome]

    /// The members of a cluster, in all its incarnations, with what their files show.
    ///
    /// - Parameter cluster: the cluster as `namespace/name`.
    /// - Returns: the members.
    /// - Throws: `NodeError` if a directory cannot be read.
    func examine(_ cluster: String) async throws -> [FoundMember]

    /// Whether no process runs for the member and it has never had data.
    func isUntouched(_ member: MemberIdentity) async throws -> Bool

    /// Makes a member of a new record the owner of the home with its name and incarnation.
    func handOver(to member: MemberIdentity) async throws

    /// Moves the home of a stopped member into quarantine; see `Quarantine.take`.
    ///
    /// - Returns: the entry; nil if the member has no home.
    @discardableResult
    func quarantine(
        _ member: MemberIdentity, reason: String, copy: Quarantine.Copy?, record: String?
    ) async throws -> Quarantine.Entry?

    /// Deletes the home of a stopped member permanently.
    func destroy(_ member: MemberIdentity) async throws

    /// The homes in quarantine, the oldest first.
    func quarantined() async throws -> [Quarantine.Entry]

    /// Moves a home out of quarantine, so that its member can run again.
    ///
    /// - Parameters:
    ///   - entry: the name of the entry.
    ///   - member: the member; it must have the incarnation and the name of the home's owner.
    /// - Throws: `NodeError` (`notInQuarantine`, `foreignData`, `unmarkedData`).
    func takeBack(_ entry: String, for member: MemberIdentity) async throws

    /// Deletes homes that were quarantined longer than `age` ago, and forgets the ports of deleted members.
    func purgeQuarantine(olderThan age: Duration) async throws -> [Quarantine.Entry]

    // MARK: Data for new members

    /// The number of bytes of a sent snapshot that the host has.
    func receivedBytes(for cluster: String) async throws -> Int64

    /// Stores a piece of a sent snapshot, and returns the position after it.
    func receive(_ bytes: [UInt8], at offset: Int64, for cluster: String) async throws -> Int64

    /// Gets a snapshot and verifies it; files of an interrupted attempt are removed.
    ///
    /// - Parameters:
    ///   - source: where the host gets it, without a detour.
    ///   - cluster: the uid of the new cluster.
    ///   - progress: receives the number of received bytes and the expected number.
    /// - Returns: the figures of the snapshot.
    /// - Throws: `ArchiveError`, `EtcdError`.
    func stage(
        _ source: SnapshotSource, for cluster: String, progress: @escaping @Sendable (Int, Int) -> Void
    ) async throws -> StagedSnapshot

    /// Replays a change log onto the staged snapshot.
    ///
    /// - Returns: the figures of the result.
    /// - Throws: `ArchiveError`.
    func replay(
        _ changes: SnapshotChanges, for cluster: String, progress: @escaping @Sendable (Double) -> Void
    ) async throws -> SnapshotFigures

    /// Creates the data of new members from the staged snapshot, and verifies it.
    ///
    /// - Parameters:
    ///   - members: the members of one cluster; finished data of an interrupted attempt is only verified.
    ///   - figures: the figures that every member must have; a raise of the revision that was deferred is made now.
    ///   - progress: receives the number of finished members.
    /// - Throws: `NodeError`, `ArchiveError`.
    func createData(
        of members: [MemberSpec], matching figures: DataFigures,
        progress: @escaping @Sendable (Int) -> Void
    ) async throws

    /// Verifies the data of a stopped member that has run since it was created.
    ///
    /// - Throws: `ArchiveError` with the code `contradiction` if it differs.
    func verifyData(of member: MemberIdentity, matching figures: DataFigures) async throws

    /// Reads a piece of the staged snapshot, which another host needs.
    func staged(for cluster: String, from offset: Int64, limit: Int) async throws -> StagedPiece

    /// Removes the staged snapshot of a cluster, and the copies of surveyed data.
    func removeStaged(for cluster: String) async throws

    // MARK: Upgrades

    /// Starts another etcd version on a copy of a member's files, without a network; the member can be running.
    ///
    /// - Returns: why the version does not serve the same data; nil if it does.
    /// - Throws: why the rehearsal could not be made.
    func rehearse(_ order: RehearsalOrder) async throws -> String?

    // MARK: Data that is left

    /// Applies the log of a stopped member to a copy of its data, and reads the result.
    ///
    /// The data itself is not changed.
    ///
    /// - Parameters:
    ///   - member: the member.
    ///   - entry: the name of its home in quarantine; nil if it is at its place.
    ///   - version: the etcd version that wrote the data.
    /// - Returns: what the copy contains.
    /// - Throws: `NodeError` if etcd cannot use the data; `ArchiveError` if it is damaged.
    func survey(_ member: MemberIdentity, in entry: String?, version: String) async throws -> SurvivingData

    /// How many keys of surveyed data were changed after each of several revisions.
    func changedKeys(of member: MemberIdentity, after revisions: [Int64], through last: Int64) async throws -> [Int64]

    /// The last writes of surveyed data up to a revision.
    func lastWrites(of member: MemberIdentity, upTo revision: Int64) async throws -> [WritePrint]

    /// Whether surveyed data has these writes; nil if a compaction hides the answer.
    func hasWrites(_ prints: [WritePrint], in member: MemberIdentity) async throws -> Bool?

    /// Makes the staged snapshot of a cluster from the data of a stopped member; the arguments are those of `survey`.
    func extract(_ member: MemberIdentity, in entry: String?, version: String) async throws -> SnapshotFigures
}
