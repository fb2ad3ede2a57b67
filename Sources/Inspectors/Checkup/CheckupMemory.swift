import Model

/// What a checkup remembers from one round to the next.
///
/// It is not stored. After a restart of the controller, open findings stay open, because the record lists them.
public struct CheckupMemory: Sendable, Equatable {
    /// The size of the used data at one time.
    struct Space: Sendable, Equatable {
        var time: Timestamp
        var bytes: Int64
    }

    /// The round that counters are compared with.
    private(set) var baseline: CheckupObservation?
    /// Whether most checks rested in the last round, so that the next one should come soon.
    public internal(set) var isPaused = false
    /// The findings that are open, with their severities.
    private var open: [FindingCode: Severity] = [:]
    /// How many rounds in a row found a problem that is not open yet.
    private var seen: [FindingCode: Int] = [:]
    /// How many rounds in a row did not find a problem that is open.
    private var clean: [FindingCode: Int] = [:]
    /// The used data of the largest member, oldest first.
    private(set) var space: [Space] = []
    /// The same for the last three rounds that were at least a minute apart.
    private(set) var recentSpace: [Space] = []
    /// When the used data last fell by a tenth, and its largest size in the hours before; nil if it has not.
    private(set) var fall: Space?
    /// The times of unexpected changes of the leader.
    private(set) var leaderChanges: [Timestamp] = []
    /// When the controller last changed members.
    private(set) var workTime: Timestamp?

    public init() {}

    /// The severity of an open finding; nil if it is not open.
    func severity(of code: FindingCode) -> Severity? { open[code] }

    // MARK: Findings

    /// How a finding opens and closes.
    enum Course {
        /// One round is enough.
        case atOnce
        /// It opens after two rounds in a row and closes after three without it.
        case confirmed
        /// It could not be judged in this round and stays as it is.
        case kept
    }

    /// Takes over the findings that the record reports as open.
    mutating func recall(_ findings: [Finding]) {
        open = Dictionary(findings.map { ($0.code, $0.severity) }) { max($0, $1) }
    }

    /// Decides which findings are reported.
    ///
    /// - Parameters:
    ///   - found: What the newest round found.
    ///   - earlier: The findings that were reported last.
    ///   - isRequested: Whether a user asked for this round, and wants to see everything that it found.
    ///   - course: How a finding opens and closes.
    /// - Returns: The findings to report.
    mutating func settle(
        _ found: [Finding], earlier: [Finding], isRequested: Bool, course: (Finding) -> Course
    ) -> [Finding] {
        var result: [Finding] = []
        for finding in found {
            seen[finding.code, default: 0] += 1
            let isConfirmed = open[finding.code] != nil || seen[finding.code, default: 0] > 1
            if isConfirmed || isRequested || course(finding) == .atOnce { result.append(finding) }
        }
        let codes = Set(found.map(\.code))
        for var finding in earlier where !codes.contains(finding.code) {
            finding.isUnconfirmed = true
            switch course(finding) {
            case .atOnce: continue
            case .kept: result.append(finding)
            case .confirmed:
                clean[finding.code, default: 0] += 1
                if clean[finding.code, default: 0] < 3 { result.append(finding) }
            }
        }
        recall(result)
        seen = seen.filter { codes.contains($0.key) }
        clean = clean.filter { open[$0.key] != nil && !codes.contains($0.key) }
        return result
    }

    // MARK: History

    /// A shorter time between two rounds holds too few samples.
    static let shortestWindow = Duration.seconds(60)

    /// Takes over a round as the baseline of the next one, unless the present baseline is too recent.
    mutating func keep(_ observation: CheckupObservation) {
        if let baseline, observation.takenAt - baseline.takenAt < Self.shortestWindow { return }
        var lean = observation
        for index in lean.members.indices {
            // Only counters are compared.
            (lean.members[index].list, lean.members[index].process) = (.notAsked, .notAsked)
        }
        baseline = lean
    }

    /// The shortest time between two sizes that are remembered, and how many are: six hours.
    private static let spacing = Duration.seconds(600)
    private static let spaceCount = 36

    /// Remembers figures of a round.
    ///
    /// - Parameters:
    ///   - evidence: The evidence of the round.
    ///   - isDisturbed: Whether the controller changes members, so that changes of the leader are expected.
    mutating func note(_ evidence: CheckupEvidence, isDisturbed: Bool) {
        let now = evidence.observation.takenAt
        if isDisturbed { workTime = now }
        if let bytes = evidence.samples.map(\.status.dbSizeInUse).max(),
            space.last.map({ now - $0.time >= Self.spacing }) ?? true
        {
            if let larger = space.last(where: { $0.bytes / 10 * 9 > bytes }),
                fall.map({ $0.time < larger.time }) ?? true
            {
                fall = Space(time: larger.time, bytes: space.map(\.bytes).max() ?? larger.bytes)
            }
            space.append(Space(time: now, bytes: bytes))
            if space.count > Self.spaceCount { space.removeFirst() }
        }
        if let bytes = evidence.samples.map(\.status.dbSizeInUse).max(),
            recentSpace.last.map({ now - $0.time >= Self.shortestWindow }) ?? true
        {
            recentSpace = recentSpace.suffix(2) + [Space(time: now, bytes: bytes)]
        }
        leaderChanges.removeAll { now - $0 > RaftCheck.window }
        // A shorter window is counted with the next round. Work since the earlier round explains a new leader.
        let lastWork = [workTime, evidence.workEnd].compactMap(\.self).max()
        guard let earlier = evidence.earlier, now - earlier.takenAt >= Self.shortestWindow,
            lastWork.map({ $0 < earlier.takenAt }) ?? true
        else { return }
        let changes = evidence.readings.compactMap { reading in
            reading.earlier == nil ? nil : reading.growth(of: RaftCheck.leaderChanges)
        }.max()
        // Rounds can be hours apart, and the changes between them are spread over that time.
        let share = min(1, RaftCheck.window.seconds / (now - earlier.takenAt).seconds)
        let count = Int(min(max(changes ?? 0, 0) * share, 100))
        leaderChanges += Array(repeating: now, count: count)
    }
}
