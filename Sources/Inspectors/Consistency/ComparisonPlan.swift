import Model

/// Decides whether the values of all members are compared now, and by which evidence.
///
/// Members hash their data only if `HoldRule` allows it. Otherwise Lodestone hashes their snapshots, which is rarer
/// from 128 MiB on. Only there can kept hashes and backups stand in for a comparison.
struct ComparisonPlan: Equatable {
    enum Step: Equatable {
        /// The evidence is recent enough.
        case keep
        case compare(ComparisonSource)
        /// A comparison is due, and the reason prevents it.
        case wait(String)
    }

    /// Each multiple of this size adds one interval between two comparisons of snapshots.
    private static let sizeOfOneInterval: Int64 = 64 << 20
    /// The most intervals between two comparisons of snapshots: 6 hours by default.
    private static let mostIntervals: Int64 = 36

    private(set) var step: Step = .keep
    /// When a comparison that waits for its turn can follow.
    private(set) var resumeAt: Timestamp?
    /// Whether the doubts of the health probes are answered after this step.
    private(set) var isSettled: Bool = true
    /// Whether only the age of the evidence calls for a comparison, so that it may be slow.
    private(set) var isRoutine: Bool = false
    /// The age at which the evidence is too old.
    let lifetime: Duration

    init(_ seen: ConsistencyObservation, _ order: ComparisonOrder, limit: Duration, _ budget: ComparisonBudget) {
        let (now, size) = (seen.takenAt, seen.bytesInUse)
        let rule: HoldRule = HoldRule(limit: limit, trouble: seen.trouble)
        // Members with the alarm CORRUPT count no keys.
        let isSmall: Bool =
            HoldRule(limit: limit).allows(.hash(bytesInUse: size)) && seen.voters.count > 1 && !seen.isHalted
        // A snapshot has the free pages too.
        let sent: Int64 = seen.voters.compactMap { seen.status(of: $0)?.dbSize }.reduce(size, max)
        let intervals: Int64 = isSmall ? 1 : max(1, sent / Self.sizeOfOneInterval)
        let longest: Duration = max(order.interval, .seconds(86400))
        let period: Duration = min(order.interval * Int(min(intervals, Self.mostIntervals)), longest)
        lifetime = max(ConsistencyObservation.comparisonLifetime, period * 2)

        let isUrgent: Bool = seen.lacksComparison || seen.hint != nil || seen.isHalted
        // The metrics show a restart exactly; without them, every doubt may have been one.
        let isDoubted: Bool =
            order.isDoubted
            && (seen.brackets.count > 1 || seen.voters.contains { seen.members[$0].gauges?.start == nil })
        let isNeeded: Bool = order.isRequested || isUrgent || isDoubted || !seen.isConclusive
        let last: Timestamp? = intervals > 1 ? seen.comparedAt : seen.contentComparedAt
        let isOld: Bool = last.map { now - $0 >= period - order.lead || $0 > now } ?? true
        guard isNeeded || isOld else { return }
        isRoutine = !isNeeded
        if let objection = rule.objection(to: isSmall ? .hash(bytesInUse: size) : .snapshot) {
            step = .wait(objection)
        } else if !isNeeded, let turn = order.turn, now < turn {
            (step, resumeAt) = (.wait("the controller has just started"), turn)
        } else if order.isRequested || isRoutine && !isSmall || budget.isDue(at: now, isUrgent: isUrgent) {
            // Routine snapshots hold no member, and their period has their size already.
            // Only a requested comparison waits for room; the others keep their cheap evidence current.
            isSettled = isSmall || order.isRequested || order.hasRoom
            step =
                isSettled
                ? .compare(isSmall ? .hashes : .snapshots) : .wait("snapshots of other clusters are being read")
            return
        } else {
            step = .wait(
                budget.undecided > 1
                    ? "the last \(budget.undecided) comparisons gave no result"
                    : "the last comparison was too recent for its cost")
        }
        isSettled = !isDoubted
    }
}
