package import Model
package import Hosts
package import Plans
import Synchronization
package import Telemetry

/// The hosts that run members, as the controller last saw them.
///
/// Passes over clusters read the board and never wait for a host. The loop of the hosts' records asks each
/// host every 10 s and writes it; members on a silent host are unknown.
package final class HostBoard: Sendable {
    private struct Entry {
        var record: EtcdHost
        let host: any MemberHost
        /// Why the last call got no answer; nil if it did.
        var silence: String?
        /// Since when this controller gets no answer; nil if the host answers or was not asked yet.
        var silentSince: ContinuousClock.Instant?
        /// Whether this controller has asked the host since its start.
        var isAsked = false
        /// The members on the host while it is silent, for findings.
        var missing: [String] = []
        /// When the members that were replaced while the host was away were last looked for.
        var searched: ContinuousClock.Instant?
        /// Ends when the host is removed.
        let life: AsyncStream<Void>.Continuation

        /// Notes why the host gave no answer, or that it did.
        mutating func note(_ silence: String?) {
            self.silence = silence
            silentSince = silence == nil ? nil : silentSince ?? ContinuousClock.now
        }
    }

    /// A host that was added, and a stream that ends when it is removed.
    package struct Arrival: Sendable {
        package let host: any MemberHost
        package let life: AsyncStream<Void>
    }

    package let own: any MemberHost
    /// Whether other controllers share the records, but cannot reach the members on this host.
    private let isShared: Bool
    /// The hosts that are added, for one consumer.
    package let arrivals: AsyncStream<Arrival>
    private let arrival: AsyncStream<Arrival>.Continuation
    let courier: ReleaseCourier
    private let connector: (any HostConnector)?
    private let entries = Mutex<[String: Entry]>([:])
    private let index: Mutex<HostIndex> = Mutex(HostIndex())
    /// The names of records with which no connection is possible, such as those without a URL.
    private let unusable = Mutex<Set<String>>([])
    private let ownRecord = Mutex<EtcdHost?>(nil)
    private let ownLife: AsyncStream<Void>.Continuation
    /// When members were planned, by host; the last heartbeat does not count the newest ones.
    private let plans = Mutex<[String: [ContinuousClock.Instant]]>([:])
    /// What the members of all clusters reserve.
    let ledger: Mutex<ResourceLedger> = Mutex(ResourceLedger())

    /// Creates a board with the controller's own host.
    init(
        _ own: any MemberHost, connector: (any HostConnector)?, isShared: Bool = false,
        releases: (any ReleaseSource)? = nil
    ) {
        courier = ReleaseCourier(releases)
        (self.own, self.connector, self.isShared) = (own, connector, isShared)
        (arrivals, arrival) = AsyncStream.makeStream()
        let (life, continuation) = AsyncStream<Void>.makeStream()
        ownLife = continuation
        arrival.yield(Arrival(host: own, life: life))
    }

    deinit {
        ownLife.finish()
        arrival.finish()
    }

    // MARK: Hosts

    /// All hosts, the controller's own first.
    package var all: [any MemberHost] {
        [own] + entries.withLock { $0.sorted { $0.key < $1.key }.map(\.value.host) }
    }

    /// Whether there are hosts beside the controller's own.
    package var hasOthers: Bool { entries.withLock { !$0.isEmpty } }

    /// The hosts that are no Pods, the controller's own first.
    package var machines: [any MemberHost] { [own] + entries(withPodsFor: .member, of: nil).map(\.host) }

    /// The hosts that can have members of a cluster: the machines, and the Pods for its name.
    package func all(for cluster: EtcdCluster) -> [any MemberHost] {
        [own] + entries(withPodsFor: .member, of: cluster.metadata).map(\.host)
    }

    /// The other machines and the Pods of one record, in the order of their names.
    private func entries(withPodsFor purpose: HostPod.Purpose, of record: ObjectMeta?) -> [Entry] {
        let names = index.withLock { $0.machines(withPodsFor: purpose, of: record) }
        return entries.withLock { entries in names.compactMap { entries[$0] } }
    }

    /// Whether a host is a Pod that has never answered.
    package func isStartingPod(_ name: String) -> Bool {
        entries.withLock { $0[name].map { $0.record.spec.pod != nil && $0.record.status.observedTime == nil } ?? false }
    }

    /// The state of a host's Pod; nil for a machine.
    package func pod(of name: String) -> HostPodStatus? {
        entries.withLock { $0[name].flatMap { $0.record.spec.pod == nil ? nil : $0.record.status.pod } }
    }

    /// The host with a name; nil if it has no record.
    package subscript(name: String) -> (any MemberHost)? {
        name == own.name ? own : entries.withLock { $0[name]?.host }
    }

    /// Whether a host has neither answered nor been silent for a while since the controller started.
    ///
    /// New clusters wait for these hosts, so that they are not all placed on one.
    package var expectsAnswers: Bool { entries.withLock { $0.values.contains { !$0.isAsked } } }

    /// Whether a host was not asked since a start at which the records may have been replaced by an older copy.
    ///
    /// A new leader continues with the records of the former one.
    package func awaitsFirstCall(_ name: String) -> Bool { !isShared && entries.withLock { $0[name]?.isAsked != true } }

    /// Whether a host did not answer when it was last asked.
    package func isSilent(_ name: String) -> Bool { entries.withLock { $0[name]?.silence != nil } }

    /// Notes that a call got no answer; the next successful heartbeat ends the silence.
    package func noteSilence(of name: String, _ reason: String) { entries.withLock { $0[name]?.note(reason) } }

    /// What decides where members run: the controller's own host, the other machines, and the Pods of one record.
    package func views(
        at now: Timestamp, withPodsFor purpose: HostPod.Purpose = .member, of record: ObjectMeta? = nil
    ) -> [HostView] {
        var local = HostView(name: own.name, isOwn: true)
        if let record = ownRecord.withLock(\.self) { local = HostView(record, isOwn: true, isSilent: false, at: now) }
        (local.address, local.isTemporary) = (own.address, isShared)
        let views =
            [local]
            + entries(withPodsFor: purpose, of: record).map { entry in
                var host = HostView(entry.record, isOwn: false, isSilent: entry.silence != nil, at: now)
                // The record may have the time of another clock, and the time without a controller does not count.
                if entry.silence != nil {
                    host.silentSince = entry.silentSince.map { now - (ContinuousClock.now - $0) } ?? now
                }
                if !entry.isAsked { (host.silentSince, host.isExpected) = (now, true) }
                return host
            }
            + unusable.withLock(\.self).filter { !HostName.isController($0) }.sorted().map { name in
                var host = HostView(name: name)
                host.silentSince = now
                return host
            }
        let planned = plans.withLock(\.self)
        return views.map { host in
            guard let count = planned[host.name]?.count(where: { .now - $0 < Self.planLife }), count > 0 else {
                return host
            }
            var host = host
            host.members += count
            host.freeDisk = host.freeDisk.map { $0 - Int64(count * FileSystemSpace.memberOverhead) }
            return host
        }
    }

    package func reserved(on name: String) -> ClusterResources { ledger.withLock { $0.reserved(on: name) } }

    /// How long a planned member counts in addition to those of the last heartbeat.
    private static let planLife = Duration.seconds(30)

    /// Notes on which hosts members were planned, so that the next ones go elsewhere.
    func notePlan(on names: [String]) {
        plans.withLock { plans in
            for name in names {
                plans[name, default: []].removeAll { .now - $0 >= Self.planLife }
                plans[name, default: []].append(.now)
            }
        }
    }

    // MARK: Records

    /// The connection with the host of a record; nil if there is none that fits the record.
    package func connection(of record: EtcdHost) -> (any MemberHost)? {
        guard record.metadata.name != own.name else { return own }
        // The agent may have restarted with another address for its members.
        guard let known = entries.withLock({ $0[record.metadata.name] }),
            known.record.metadata.uid == record.metadata.uid, known.record.spec.url == record.spec.url,
            record.status.address.isEmpty || record.status.address == known.host.address
        else { return nil }
        return known.host
    }

    /// Connects with the host of a record, or returns the existing connection.
    ///
    /// - Throws: `AccessProblem` or `NodeError` if the record cannot be used.
    package func connect(_ record: EtcdHost) throws -> any MemberHost {
        if let host = connection(of: record) { return host }
        let name = record.metadata.name
        _ = unusable.withLock { $0.insert(name) }
        guard let connector else {
            throw AccessProblem(
                reason: "NotSupported", description: "this controller runs members only on its own machine")
        }
        let host = try connector.host(record)
        _ = unusable.withLock { $0.remove(name) }
        let (life, continuation) = AsyncStream<Void>.makeStream()
        entries.withLock { $0[name] }?.life.finish()
        // Until it has answered, nothing is known about the host.
        let entry = Entry(record: record, host: host, silence: "it has not answered yet", life: continuation)
        index.withLock { $0.put(name, pod: record.spec.pod) }
        entries.withLock { $0[name] = entry }
        arrival.yield(Arrival(host: host, life: life))
        return host
    }

    /// Stores what a heartbeat has shown.
    ///
    /// - Parameters:
    ///   - record: The record with its new status.
    ///   - silence: Why the host gave no answer; nil if it did.
    ///   - missing: The members on a silent host.
    package func put(_ record: EtcdHost, silence: String?, missing: [String] = []) {
        guard record.metadata.name != own.name else { return ownRecord.withLock { $0 = record } }
        entries.withLock { entries in
            if let known = entries[record.metadata.name], known.record.spec.pod != record.spec.pod {
                index.withLock { $0.put(record.metadata.name, pod: record.spec.pod) }
            }
            entries[record.metadata.name]?.record = record
            entries[record.metadata.name]?.note(silence)
            entries[record.metadata.name]?.isAsked = true
            entries[record.metadata.name]?.missing = missing
            if silence != nil { entries[record.metadata.name]?.searched = nil }
        }
    }

    /// Whether former members on a host are due to be looked for; they are then not due for `interval`.
    package func beginSearch(on name: String, every interval: Duration) -> Bool {
        entries.withLock { entries in
            guard let entry = entries[name], entry.silence == nil else { return false }
            if let last = entry.searched, .now - last < interval { return false }
            entries[name]?.searched = .now
            return true
        }
    }

    /// Makes former members on a host due to be looked for again.
    package func repeatSearch(on name: String) { entries.withLock { $0[name]?.searched = nil } }

    /// The names of all other hosts that had a record.
    package var others: Set<String> { entries.withLock { Set($0.keys) }.union(unusable.withLock(\.self)) }

    /// Removes a host whose record was deleted.
    package func remove(_ name: String) {
        entries.withLock { $0.removeValue(forKey: name) }?.life.finish()
        index.withLock { $0.remove(name) }
        _ = unusable.withLock { $0.remove(name) }
        plans.withLock { $0[name] = nil }
    }

    // MARK: Reports

    /// A finding for each silent host, and one for all outdated agents.
    package func findings() -> [Finding] {
        // A controller that does not lead asks no host, so its entries keep the records of its start.
        let asked: [EtcdHost] = entries.withLock { $0.values.filter(\.isAsked).map(\.record) }
        let outdated: Finding? = OutdatedAgents.finding(among: asked)
        return silenceFindings + [outdated].compactMap(\.self)
    }

    private var silenceFindings: [Finding] {
        let silent = entries.withLock {
            $0.filter { $0.value.silence != nil && $0.value.isAsked }.sorted { $0.key < $1.key }
        }
        // A Pod without a member starts or leaves, and its cluster or gateway shows if it is missed.
        return silent.filter { $0.value.record.spec.pod == nil || !$0.value.missing.isEmpty }.map { name, entry in
            let check =
                entry.record.spec.pod == nil
                ? "Check the machine, its network and its service lodestone-host."
                : "Check the Pod with this name and its node, and whether the controller reaches its DNS name."
            let since = entry.record.status.conditions[.ready].flatMap {
                entry.record.status.answers ? nil : $0.lastTransitionTime
            }
            let members = entry.missing.joined(separator: ", ")
            var finding = Finding(
                .hostSilent, .warning, members: entry.missing,
                "machine \"\(name)\" does not answer (\(entry.silence ?? ""))"
                    + (members.isEmpty ? "" : "; the state of its members is unknown: \(members)"),
                remedy:
                    "\(check) While a quorum serves, its members "
                    + "are replaced on other machines after spec.placement.replaceAfter.")
            finding.host = name
            finding.since = since
            return finding
        }
    }

    package var metrics: [MetricFamily] {
        let own = ownRecord.withLock(\.self).map { [(record: $0, isUp: true)] } ?? []
        let others = entries.withLock { $0.sorted { $0.key < $1.key } }.map {
            (record: $0.value.record, isUp: $0.value.silence == nil)
        }
        return HostMetrics.families(own + others)
    }
}
