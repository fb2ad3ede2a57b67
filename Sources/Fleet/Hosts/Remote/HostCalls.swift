import Archive
import Etcd
import Model

/// All calls of `MemberHost` that cross the connection, in the order of the protocol.
enum HostCalls {
    private typealias Host = any MemberHost

    // MARK: The machine

    static let facts = HostCall("facts") { (host: Host) in try await host.facts() }
    static let installedVersions = HostCall("installed-versions") { (host: Host) in
        try await host.installedVersions()
    }
    static let installedVersion = HostCall("installed-version") { (host: Host, wanted: String) in
        try await host.installedVersion(for: wanted)
    }
    static let objection = HostCall("objection") { (host: Host, flags: [String: String], version: String) in
        try await host.objection(to: flags, by: version)
    }
    static let space = HostCall("space") { (host: Host) in try await host.space() }

    // MARK: Releases

    static let receiveRelease = HostCall("receive-release") { (host: Host, bytes: WireBytes, at: Int64, name: String) in
        try await host.releases.receive(bytes.bytes, at: at, named: name)
    }
    static let installRelease = HostCall("install-release", isLong: true) { (host: Host, release: EtcdReleaseSpec) in
        try await host.releases.install(release)
        return WireNothing()
    }
    static let removeRelease = HostCall("remove-release", isLong: true) { (host: Host, version: String) in
        try await host.releases.remove(version)
        return WireNothing()
    }

    // MARK: Ports

    static let allocatePorts = HostCall("allocate-ports") { (host: Host, count: Int) in
        try await host.allocatePorts(count)
    }
    static let reservePorts = HostCall("reserve-ports") { (host: Host, ports: [Int]) in
        try await host.reservePorts(ports)
        return WireNothing()
    }
    static let releasePorts = HostCall("release-ports") { (host: Host, ports: [Int]) in
        try await host.releasePorts(ports)
        return WireNothing()
    }
    static let retirePorts = HostCall("retire-ports") { (host: Host, ports: [Int]) in
        try await host.retirePorts(ports)
        return WireNothing()
    }
    static let keepPort = HostCall("keep-port") { (host: Host, port: Int, owner: String) in
        try await host.keepPort(port, for: owner)
        return WireNothing()
    }
    static let keptPorts = HostCall("kept-ports") { (host: Host, owner: String) in try await host.keptPorts(for: owner)
    }
    static let portsInUse = HostCall("ports-in-use") { (host: Host, ports: [Int]) in
        try await host.portsInUse(among: ports)
    }
    static let connections = HostCall("connections") { (host: Host, urls: [String]) in
        try await host.connections(to: urls)
    }

    // MARK: Processes

    static let ensureRunning = HostCall("ensure-running") { (host: Host, member: MemberSpec) in
        try await host.ensureRunning(member)
    }
    static let leaveAlone = HostCall("leave-alone") { (host: Host, member: MemberSpec) in
        try await host.leaveAlone(member)
        return WireNothing()
    }
    static let observe = HostCall("observe") { (host: Host, members: [MemberSpec]) in
        try await host.observe(members)
    }
    static let isRunning = HostCall("is-running") { (host: Host, member: MemberIdentity) in
        try await host.isRunning(member)
    }
    static let stop = HostCall("stop", isLong: true) { (host: Host, member: MemberIdentity, grace: Duration) in
        try await host.stop(member, grace: grace)
        return WireNothing()
    }
    static let writeStacks = HostCall("write-stacks", isLong: true) { (host: Host, member: MemberIdentity) in
        try await host.writeStacks(of: member)
        return WireNothing()
    }
    static let log = HostCall("log") { (host: Host, member: MemberIdentity, position: Int?, limit: Int) in
        try await host.log(of: member, from: position, limit: limit)
    }

    // MARK: Gateways

    static let runGateway = HostCall("run-gateway", isLong: true) { (host: Host, wanted: GatewayConfiguration) in
        try await host.runGateway(wanted)
    }
    static let askGateway = HostCall("ask-gateway", isLong: true) {
        (host: Host, instance: String, order: GatewayOrder) in
        try await host.askGateway(instance, order)
    }
    static let gateways = HostCall("gateways") { (host: Host) in try await host.gateways() }
    static let removeGateway = HostCall("remove-gateway", isLong: true) { (host: Host, instance: String) in
        try await host.removeGateway(instance)
        return WireNothing()
    }
    static let gatewayLog = HostCall("gateway-log") { (host: Host, instance: String, position: Int?, limit: Int) in
        try await host.log(ofGateway: instance, from: position, limit: limit)
    }

    // MARK: Homes

    static let homes = HostCall("homes") { (host: Host) in try await host.homes() }
    static let examine = HostCall("examine", isLong: true) { (host: Host, cluster: String) in
        try await host.examine(cluster)
    }
    static let isUntouched = HostCall("is-untouched") { (host: Host, member: MemberIdentity) in
        try await host.isUntouched(member)
    }
    static let handOver = HostCall("hand-over") { (host: Host, member: MemberIdentity) in
        try await host.handOver(to: member)
        return WireNothing()
    }
    static let quarantine = HostCall("quarantine", isLong: true) {
        (host: Host, member: MemberIdentity, reason: String, copy: Quarantine.Copy?, record: String?) in
        try await host.quarantine(member, reason: reason, copy: copy, record: record)
    }
    static let destroy = HostCall("destroy", isLong: true) { (host: Host, member: MemberIdentity) in
        try await host.destroy(member)
        return WireNothing()
    }
    static let quarantined = HostCall("quarantined") { (host: Host) in try await host.quarantined() }
    static let takeBack = HostCall("take-back") { (host: Host, entry: String, member: MemberIdentity) in
        try await host.takeBack(entry, for: member)
        return WireNothing()
    }
    static let purgeQuarantine = HostCall("purge-quarantine", isLong: true) { (host: Host, age: Duration) in
        try await host.purgeQuarantine(olderThan: age)
    }

    // MARK: Data for new members

    static let receivedBytes = HostCall("received-bytes") { (host: Host, cluster: String) in
        try await host.receivedBytes(for: cluster)
    }
    static let receive = HostCall("receive") { (host: Host, bytes: WireBytes, offset: Int64, cluster: String) in
        try await host.receive(bytes.bytes, at: offset, for: cluster)
    }
    static let stage = HostCall(long: "stage", reporting: [Int].self) {
        (host: Host, report, source: SnapshotSource, cluster: String) in
        try await host.stage(source, for: cluster) { report([$0, $1]) }
    }
    static let replay = HostCall(long: "replay", reporting: Double.self) {
        (host: Host, report, changes: SnapshotChanges, cluster: String) in
        try await host.replay(changes, for: cluster, progress: report)
    }
    static let createData = HostCall(long: "create-data", reporting: Int.self) {
        (host: Host, report, members: [MemberSpec], figures: DataFigures) in
        try await host.createData(of: members, matching: figures, progress: report)
        return WireNothing()
    }
    static let verifyData = HostCall("verify-data", isLong: true) {
        (host: Host, member: MemberIdentity, figures: DataFigures) in
        try await host.verifyData(of: member, matching: figures)
        return WireNothing()
    }
    static let staged = HostCall("staged") { (host: Host, cluster: String, offset: Int64, limit: Int) in
        try await host.staged(for: cluster, from: offset, limit: limit)
    }
    static let removeStaged = HostCall("remove-staged", isLong: true) { (host: Host, cluster: String) in
        try await host.removeStaged(for: cluster)
        return WireNothing()
    }

    // MARK: Upgrades

    static let rehearse = HostCall("rehearse", isLong: true) { (host: Host, order: RehearsalOrder) in
        try await host.rehearse(order)
    }

    // MARK: Data that is left

    static let survey = HostCall("survey", isLong: true) {
        (host: Host, member: MemberIdentity, entry: String?, version: String) in
        try await host.survey(member, in: entry, version: version)
    }
    static let changedKeys = HostCall("changed-keys", isLong: true) {
        (host: Host, member: MemberIdentity, revisions: [Int64], last: Int64) in
        try await host.changedKeys(of: member, after: revisions, through: last)
    }
    static let lastWrites = HostCall("last-writes", isLong: true) {
        (host: Host, member: MemberIdentity, revision: Int64) in
        try await host.lastWrites(of: member, upTo: revision)
    }
    static let hasWrites = HostCall("has-writes", isLong: true) {
        (host: Host, prints: [WritePrint], member: MemberIdentity) in
        try await host.hasWrites(prints, in: member)
    }
    static let extract = HostCall("extract", isLong: true) {
        (host: Host, member: MemberIdentity, entry: String?, version: String) in
        try await host.extract(member, in: entry, version: version)
    }

    /// The names of the calls that are refused if the controller or the agent is an `OutdatedProgram`.
    ///
    /// These calls create the data of members or keep the port of a gateway. Version 1.3.0 cannot read every backup,
    /// and would ignore the quota and the rights of a restore. The other calls are the same in 1.3.0, so members and gateways stay supervised
    /// during an upgrade, in whichever order the programs are replaced.
    static let needingSupportedVersion: Set<String> = Set(
        [stage.route, replay.route, extract.route, createData.route, keepPort.route, keptPorts.route].map(\.name))

    static let routes: [String: HostRoute] = {
        let all = [
            facts.route, installedVersions.route, installedVersion.route, objection.route, space.route,
            allocatePorts.route, reservePorts.route, releasePorts.route, retirePorts.route, portsInUse.route,
            keepPort.route, keptPorts.route,
            ensureRunning.route, leaveAlone.route, observe.route, isRunning.route, stop.route, writeStacks.route,
            log.route, homes.route, examine.route, isUntouched.route, handOver.route, quarantine.route, destroy.route,
            quarantined.route, takeBack.route, purgeQuarantine.route, receivedBytes.route, receive.route, stage.route,
            replay.route, createData.route, verifyData.route, staged.route,
            removeStaged.route, survey.route, changedKeys.route, lastWrites.route, hasWrites.route,
            extract.route, connections.route,
            runGateway.route, askGateway.route, gateways.route, removeGateway.route, gatewayLog.route,
            receiveRelease.route, installRelease.route, removeRelease.route, rehearse.route,
        ]
        return Dictionary(uniqueKeysWithValues: all.map { ($0.name, $0) })
    }()
}
