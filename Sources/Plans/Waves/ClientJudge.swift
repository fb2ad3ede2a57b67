import Inspectors
import Model

/// Judges whether a changed cluster serves its clients as it did before.
///
/// Each cluster is compared with itself, so an idle one, and one whose clients always had errors, stop nothing.
struct ClientJudge {
    static let requestsFail: String = "RequestsFail"
    static let fewerWrites: String = "FewerWrites"
    static let unmeasured: WaveReason = WaveReason("NoEvidence", "the requests of its clients are not counted yet")
    /// Fewer errors say nothing.
    private static let fewestFailures: Double = 5
    /// How old the counters before a change may be.
    private static let baselineAge: Duration = .seconds(60)
    /// The shortest time between two checkups that a rollout requests.
    private static let recountPause: Duration = .seconds(10)

    let subject: WaveSubject
    let rules: WaveStopRules
    let now: Timestamp

    private var history: ClientHistory { subject.clients }

    /// The checkup, whose runs count the requests; nil if errors are not judged.
    private var checkup: WaveSubject.Run? {
        rules.failedPercent < 100 ? subject.runs.first { $0.type == .checkup } : nil
    }

    /// The request for new counters, unless the last ones are fresh or a run is due anyway.
    var recount: [WaveEffect] {
        guard let checkup, !checkup.isRequested, !checkup.name.isEmpty,
            history.countTime.map({ now - $0 >= Self.recountPause }) ?? true
        else { return [] }
        return [.inspect(checkup.name, namespace: subject.cluster.metadata.namespace)]
    }

    // MARK: Before the change

    /// Whether the counters are too old to compare with: a client may have begun to fail since.
    func lacksCounts(since start: Timestamp?) -> Bool {
        guard checkup != nil else { return false }
        guard let time = history.countTime else { return true }
        return now - time > Self.baselineAge || time < start ?? time
    }

    /// Whether more probes must show if the clients write regularly.
    var lacksWrites: Bool { rules.fewerWritesPercent < 100 && history.isTooShort }

    /// The present shares of errors.
    var errors: WaveClients {
        var clients = WaveClients()
        guard checkup != nil else { return clients }
        clients.failedReadsPercent = history.failedPercent(of: .reads)
        clients.failedWritesPercent = history.failedPercent(of: .writes)
        return clients
    }

    /// The figures to compare with after the change; nil if there are none.
    var baseline: WaveClients? {
        var clients = errors
        if let pace = history.pace { (clients.writes, clients.window) = (pace.writes, pace.window) }
        return clients == WaveClients() ? nil : clients
    }

    // MARK: After the change

    /// Whether the errors of a changed cluster were known before, and are not counted since.
    func awaitsCounts(for entry: WaveCluster) -> Bool {
        checkup != nil && entry.clients?.failedWritesPercent != nil && history.period(after: entry.changedTime) == nil
    }

    /// The verdict on the errors and on the rate of writes.
    func opinion(of entry: WaveCluster) -> WaveJudge.Opinion {
        guard let before = entry.clients, let start = entry.changedTime else { return .well }
        let failures =
            self.failures(of: .writes, before.failedWritesPercent, after: start)
            ?? self.failures(of: .reads, before.failedReadsPercent, after: start)
        if let failures { return .worse(failures, isCertain: false) }
        guard let expected = before.writes, let window = before.window else { return .well }
        let (count, time) = history.writes(after: start, within: window)
        guard Double(count) * 100 < Double(expected) * Double(100 - rules.fewerWritesPercent) else { return .well }
        guard time >= window else {
            return .unknown(WaveReason("NoEvidence", "its clients wrote regularly, and have not done so again yet"))
        }
        let message =
            "clients made \(count.counted("write")) in \(window.goText), and at least \(expected) before the change"
        return .worse(WaveReason(Self.fewerWrites, message), isCertain: false)
    }

    private func failures(of kind: RequestOutcomes.Kind, _ before: Int?, after start: Timestamp) -> WaveReason? {
        guard let before, let (earlier, last) = history.period(after: start),
            let count = last.count(of: kind, since: earlier), count.failed >= Self.fewestFailures,
            count.percent > Double(before + max(rules.failedPercent, before / 2))
        else { return nil }
        let (failed, all) = (Int64(min(count.failed, 1e15)), Int64(min(count.all, 1e15)))
        return WaveReason(
            Self.requestsFail, "\(failed) of \(all) \(kind.rawValue) failed, and \(before) % before the change")
    }
}
