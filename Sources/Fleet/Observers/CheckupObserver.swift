import Etcd
import EtcdSettings
public import Model
import Transport

/// Gathers the evidence for all checks of a checkup at once.
///
/// Each member answers four requests, one after the other: a Status, its member list, `/metrics` and `/debug/vars`. None
/// of them is a proposal, and together they cost a member about 5 ms of CPU time. With TLS, both its ports also show their
/// certificates. Before etcd 3.6, a member is also asked for keys in its v2 store.
public struct CheckupObserver: Sendable {
    /// No request is worth a longer wait.
    private static let patience = Duration.seconds(5)

    private let finder: MemberFinder
    private let reader: MetricsReader
    private let certificates = ServedCertificates()
    private let v2Stores: V2StoreSearch = V2StoreSearch()

    /// Creates an observer.
    ///
    /// - Parameters:
    ///   - finder: Finds the members.
    ///   - selection: The series of `/metrics` that the checks need.
    public init(finder: MemberFinder, selection: MetricSelection) {
        self.finder = finder
        reader = MetricsReader(selection)
    }

    /// Observes a cluster; returns after `timeout` at the latest, with the evidence so far.
    public func observe(_ target: ClusterTarget, named name: String, timeout: Duration) async -> CheckupObservation {
        let deadline = ContinuousClock.now + timeout
        let membership = await finder.members(of: target, named: name, timeout: timeout / 3)
        // Writes do not wait for learners, which may be far away. etcd also keeps the series of removed members.
        let voters = membership.members.filter { !$0.isLearner }.map(\.id)
        let peers = voters.contains(nil) ? nil : voters.compactMap(\.self)
        let members: [CheckupMember] = await membership.members.atOnce { member in
            await observe(
                member, of: target, in: membership.clusterID, with: member.isLearner ? [] : peers, until: deadline)
        }
        return CheckupObservation(takenAt: .now, members: members, membershipProblem: membership.problem)
    }

    private func observe(
        _ dialled: DialledMember, of target: ClusterTarget, in clusterID: ClusterID?, with peers: [MemberID]?,
        until deadline: ContinuousClock.Instant
    ) async -> CheckupMember {
        var member = CheckupMember(
            name: dialled.name, id: dialled.id, endpoint: dialled.endpoint, isLearner: dialled.isLearner)
        guard let client = dialled.client else { return member }
        func limit() -> Duration { max(.milliseconds(50), min(Self.patience, deadline - ContinuousClock.now)) }
        let status: Evidence<StatusSample> = await .asking { () async throws(EtcdError) in
            StatusSample(try await client.status(timeout: limit()))
        }
        member.status = dialled.own(status, in: clusterID)
        // Some releases answer a Status only to the role root, but every answer to a read names its member.
        if member.status.failure?.failureClass == .refused,
            case .member(let id) = await MemberURLChoice.reader(at: client, timeout: limit()), id != member.id ?? id
        {
            member.status = .failed(.otherMember(id))
        }
        switch member.status.failure?.failureClass {
        // The health inspection finds out why a member does not answer. The figures of another one would count twice.
        case .unreachable, .timeout, .otherMember: return member
        default: break
        }
        var shown: [String] = []
        let page: Evidence<[UInt8]> = await finder.metrics(
            of: dialled, target, timeout: limit(), noteCertificates: { shown = $0 })
        member.metrics = Self.metrics(page.map { reader.read($0, peers: peers) })
        let others: [MemberID] = (peers ?? []).filter { $0 != dialled.id }
        if let page = page.answer, others.count > 1 { member.lostPeers = Self.lostPeers(among: others, in: page) }
        member.list = await .asking { () async throws(EtcdError) in
            try await client.memberList(linearizable: false, timeout: limit()).members.map { listed in
                ListedMember(
                    id: listed.id, name: listed.name, peerURLs: listed.peerURLs, clientURLs: listed.clientURLs,
                    isLearner: listed.isLearner)
            }
        }
        if member.mayHaveV2Store {
            member.v2Store = await v2Stores.content(at: client.endpoint, timeout: limit(), on: finder.engine)
        }
        if case .answered(let bytes) = await finder.page(
            "/debug/vars", at: client.endpoint, timeout: limit(), sharesConnection: true, isLast: true)
        {
            member.process = Self.process(String(decoding: bytes, as: UTF8.self))
        }
        if let certificate = ServedCertificate(chain: shown) {
            member.clientCertificate = .answered(certificate)
        } else {
            member.clientCertificate = await certificates.read(client.endpoint, timeout: limit(), on: finder.engine)
        }
        // A learner refuses to list the members.
        let peerURLs = member.list.answer?.first { $0.id == member.id }?.peerURLs ?? dialled.peerURLs
        // Many clusters have one authority for both ports, which then accept the same client certificate.
        if let url = peerURLs.first(where: { $0.hasPrefix("https://") }),
            let endpoint = try? Endpoint(url: url, tls: client.endpoint.tls)
        {
            member.peerCertificate = await certificates.read(
                endpoint, isPeerPort: true, timeout: limit(), on: finder.engine)
        }
        return member
    }

    /// The peers without a connection; one that was never reached has no series.
    static func lostPeers(among peers: [MemberID], in page: [UInt8]) -> [MemberID] {
        let series: [MetricSeries] = peers.map { MetricSeries("etcd_network_active_peers", ["Remote": [$0.text]]) }
        let reading: MetricReading = MetricsReader(MetricSelection(series)).read(page)
        guard series.contains(where: { reading[$0] != nil }) else { return [] }
        return zip(peers, series).filter { reading[$1] ?? 0 < 1 }.map(\.0)
    }

    /// Rejects a whole page with an impossible value, because its other values prove nothing.
    static func metrics(_ reading: Evidence<MetricReading>) -> Evidence<MetricReading> {
        guard let name = reading.answer?.impossibleSeries else { return reading }
        return .failed(EvidenceFailure(.other, "/metrics has an impossible value for \(name)"))
    }

    /// Reads the page `/debug/vars`.
    static func process(_ page: String) -> Evidence<ProcessReport> {
        guard let vars = try? Value(json: page), let arguments = vars["cmdline"]?.array else {
            return .failed(EvidenceFailure(.other, "/debug/vars does not show the command line"))
        }
        var progress: [MemberID: UInt64] = [:]
        if case .object(let members)? = vars["raft.status"]?["progress"] {
            for (id, state) in members {
                guard let id = MemberID(text: id), let match = state["match"]?.integer else { continue }
                progress[id] = UInt64(clamping: match)
            }
        }
        // The checks get each flag as `--name=value`, with the value that etcd has understood.
        let line: [String] = arguments.compactMap(\.string)
        let flags: [String] = EtcdStart(commandLine: line).flags.values.map { "--\($0.key)=\($0.value)" }.sorted()
        return .answered(ProcessReport(arguments: line.prefix(1) + flags, progress: progress))
    }
}
