public import Archive
public import Etcd
public import Model

extension RemoteHost: MemberHost {
    // MARK: The machine

    public func installedVersions() async throws -> [String] { try await perform(HostCalls.installedVersions) }

    /// The installed version that `wanted` names.
    public func installedVersion(for wanted: String) async throws -> String {
        try await perform(HostCalls.installedVersion, wanted)
    }

    /// Why an etcd version rejects flags; nil if it accepts them.
    public func objection(to flags: [String: String], by version: String) async throws -> String? {
        try await perform(HostCalls.objection, flags, version)
    }

    /// The space of the file system with the members' data.
    public func space() async throws -> FileSystemSpace { try await perform(HostCalls.space) }

    /// The releases of etcd that the machine gets from the controller.
    public var releases: any ReleaseReceiver { RemoteReleases(host: self) }

    // MARK: Ports

    /// Allocates and reserves free ports.
    public func allocatePorts(_ count: Int) async throws -> [Int] {
        try await perform(HostCalls.allocatePorts, count)
    }

    /// Reserves the ports of existing members.
    public func reservePorts(_ ports: [Int]) async throws { _ = try await perform(HostCalls.reservePorts, ports) }

    /// Releases ports that no client has used.
    public func releasePorts(_ ports: [Int]) async throws { _ = try await perform(HostCalls.releasePorts, ports) }

    /// Releases the ports of deleted members.
    public func retirePorts(_ ports: [Int]) async throws { _ = try await perform(HostCalls.retirePorts, ports) }

    /// Keeps the port of a gateway's instance for the next instance of the same owner.
    public func keepPort(_ port: Int, for owner: String) async throws {
        _ = try await perform(HostCalls.keepPort, port, owner)
    }

    /// The free ports that are kept for an owner.
    public func keptPorts(for owner: String) async throws -> [Int] { try await perform(HostCalls.keptPorts, owner) }

    /// The ports at which a process listens now.
    public func portsInUse(among ports: [Int]) async throws -> [Int] {
        try await perform(HostCalls.portsInUse, ports)
    }

    /// The open connections to client URLs of members.
    public func connections(to urls: [String]) async throws -> [MemberConnections] {
        try await perform(HostCalls.connections, urls)
    }

    // MARK: Processes

    /// Starts the member if its process does not run, and keeps it running.
    @discardableResult
    public func ensureRunning(_ member: MemberSpec) async throws -> MemberState {
        try await perform(HostCalls.ensureRunning, member)
    }

    /// Watches a member, but neither starts nor restarts it.
    public func leaveAlone(_ member: MemberSpec) async throws { _ = try await perform(HostCalls.leaveAlone, member) }

    /// Observes the processes of members without changing anything.
    public func observe(_ members: [MemberSpec]) async throws -> [HostedMemberReport] {
        try await perform(HostCalls.observe, members.map(\.withoutCertificates))
    }

    /// Whether a process uses the data of the member.
    public func isRunning(_ member: MemberIdentity) async throws -> Bool {
        try await perform(HostCalls.isRunning, member)
    }

    /// Stops the process of a member, and kills it if it still runs after `grace`.
    public func stop(_ member: MemberIdentity, grace: Duration) async throws {
        _ = try await perform(HostCalls.stop, member, grace)
    }

    /// Ends the process of a member that hangs, after it has written its stacks to its log.
    public func writeStacks(of member: MemberIdentity) async throws {
        _ = try await perform(HostCalls.writeStacks, member)
    }

    public func log(of member: MemberIdentity, from position: Int?, limit: Int) async throws -> MemberLogPart {
        try await perform(HostCalls.log, member, position, limit)
    }

    // MARK: Gateways

    /// Starts an instance of a gateway if its process does not run, and gives it the configuration.
    public func runGateway(_ configuration: GatewayConfiguration) async throws -> GatewayReport {
        try await perform(HostCalls.runGateway, configuration)
    }

    public func askGateway(_ instance: String, _ order: GatewayOrder) async throws -> GatewayReport {
        try await perform(HostCalls.askGateway, instance, order)
    }

    public func gateways() async throws -> [String] { try await perform(HostCalls.gateways) }

    /// Ends an instance, and deletes its files.
    public func removeGateway(_ instance: String) async throws {
        _ = try await perform(HostCalls.removeGateway, instance)
    }

    public func log(ofGateway instance: String, from position: Int?, limit: Int) async throws -> MemberLogPart {
        try await perform(HostCalls.gatewayLog, instance, position, limit)
    }

    // MARK: Homes

    /// The homes and processes of all members on the machine.
    public func homes() async throws -> [MemberHome] { try await perform(HostCalls.homes) }

    /// The members of a cluster, with what their files show.
    public func examine(_ cluster: String) async throws -> [FoundMember] {
        try await perform(HostCalls.examine, cluster)
    }

    /// Whether no process runs for the member and it has never had data.
    public func isUntouched(_ member: MemberIdentity) async throws -> Bool {
        try await perform(HostCalls.isUntouched, member)
    }

    /// Makes a member of a new record the owner of the home with its name and incarnation.
    public func handOver(to member: MemberIdentity) async throws { _ = try await perform(HostCalls.handOver, member) }

    /// Moves the home of a stopped member into quarantine.
    @discardableResult
    public func quarantine(
        _ member: MemberIdentity, reason: String, copy: Quarantine.Copy?, record: String?
    ) async throws -> Quarantine.Entry? {
        try await perform(HostCalls.quarantine, member, reason, copy, record)
    }

    /// Deletes the home of a stopped member permanently.
    public func destroy(_ member: MemberIdentity) async throws { _ = try await perform(HostCalls.destroy, member) }

    /// The homes in quarantine, the oldest first.
    public func quarantined() async throws -> [Quarantine.Entry] { try await perform(HostCalls.quarantined) }

    /// Moves a home out of quarantine.
    public func takeBack(_ entry: String, for member: MemberIdentity) async throws {
        _ = try await perform(HostCalls.takeBack, entry, member)
    }

    /// Deletes homes that were quarantined longer than `age` ago.
    public func purgeQuarantine(olderThan age: Duration) async throws -> [Quarantine.Entry] {
        try await perform(HostCalls.purgeQuarantine, age)
    }

    // MARK: Data for new members

    /// The number of bytes of a sent snapshot that the machine has.
    public func receivedBytes(for cluster: String) async throws -> Int64 {
        try await perform(HostCalls.receivedBytes, cluster, staging: cluster)
    }

    /// Stores a piece of a sent snapshot, and returns the position after it.
    public func receive(_ bytes: [UInt8], at offset: Int64, for cluster: String) async throws -> Int64 {
        try await perform(HostCalls.receive, WireBytes(bytes: bytes), offset, cluster, staging: cluster)
    }

    /// Lets the machine get a snapshot and verify it.
    public func stage(
        _ source: SnapshotSource, for cluster: String, progress: @escaping @Sendable (Int, Int) -> Void
    ) async throws -> StagedSnapshot {
        var source = source
        if case .backup(let id, let place, let keys) = source {
            let key = [id.cluster.namespace, id.cluster.name, id.cluster.incarnation, id.name]
            source = .backup(
                id, in: try await reachable(place, below: key, for: cluster, progress: progress), keys: keys)
        }
        return try await perform(HostCalls.stage, source, cluster, staging: cluster) { figures in
            if figures.count >= 2 { progress(figures[0], figures[1]) }
        }
    }

    /// Replays a change log onto the staged snapshot.
    public func replay(
        _ changes: SnapshotChanges, for cluster: String, progress: @escaping @Sendable (Double) -> Void
    ) async throws -> SnapshotFigures {
        var changes = changes
        let log = [changes.cluster.namespace, changes.cluster.name, changes.cluster.incarnation, ChangeLog.place]
        let listed: [StoredObject]? = try changes.segments?.sorted { $0.key < $1.key }.map {
            StoredObject(key: try ObjectKey(log + [$0.key]), byteCount: $0.value, modified: .now)
        }
        changes.place = try await reachable(changes.place, below: log, for: cluster, only: listed)
        return try await perform(HostCalls.replay, changes, cluster, staging: cluster, progress: progress)
    }

    /// Creates the data of new members from the staged snapshot, and verifies it.
    public func createData(
        of members: [MemberSpec], matching figures: DataFigures,
        progress: @escaping @Sendable (Int) -> Void
    ) async throws {
        _ = try await perform(
            HostCalls.createData, members, figures, staging: members.first?.identity.clusterUID, progress: progress)
    }

    /// Verifies the data of a stopped member that has run since it was created.
    public func verifyData(of member: MemberIdentity, matching figures: DataFigures) async throws {
        _ = try await perform(HostCalls.verifyData, member, figures)
    }

    /// Reads a piece of the staged snapshot.
    public func staged(for cluster: String, from offset: Int64, limit: Int) async throws -> StagedPiece {
        try await perform(HostCalls.staged, cluster, offset, limit, staging: cluster)
    }

    /// Removes the staged snapshot of a cluster, and the copies of surveyed data.
    public func removeStaged(for cluster: String) async throws {
        _ = try await perform(HostCalls.removeStaged, cluster, staging: cluster)
    }

    // MARK: Data that is left

    /// Applies the log of a stopped member to a copy of its data, and reads the result.
    public func survey(_ member: MemberIdentity, in entry: String?, version: String) async throws -> SurvivingData {
        try await perform(HostCalls.survey, member, entry, version, staging: member.clusterUID)
    }

    /// How many keys of surveyed data were changed after each of several revisions.
    public func changedKeys(
        of member: MemberIdentity, after revisions: [Int64], through last: Int64
    ) async throws -> [Int64] {
        try await perform(HostCalls.changedKeys, member, revisions, last, staging: member.clusterUID)
    }

    /// The last writes of surveyed data up to a revision.
    public func lastWrites(of member: MemberIdentity, upTo revision: Int64) async throws -> [WritePrint] {
        try await perform(HostCalls.lastWrites, member, revision, staging: member.clusterUID)
    }

    /// Whether surveyed data has these writes; nil if a compaction hides the answer.
    public func hasWrites(_ prints: [WritePrint], in member: MemberIdentity) async throws -> Bool? {
        try await perform(HostCalls.hasWrites, prints, member, staging: member.clusterUID)
    }

    /// Makes the staged snapshot of a cluster from the data of a stopped member.
    public func extract(_ member: MemberIdentity, in entry: String?, version: String) async throws -> SnapshotFigures {
        try await perform(HostCalls.extract, member, entry, version, staging: member.clusterUID)
    }

    /// Starts another etcd version on a copy of a member's files.
    public func rehearse(_ order: RehearsalOrder) async throws -> String? {
        try await perform(HostCalls.rehearse, order)
    }
}
