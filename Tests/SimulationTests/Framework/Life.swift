import Model
import TestSupport

/// One run of a scenario: its random numbers, its clock, and what has happened.
///
/// Everything in a life follows from its seed. A scenario therefore never reads the machine's clock, and never depends on
/// the order of a set or a dictionary.
final class Life {
    /// When every life begins.
    static let start = Timestamp(secondsSinceEpoch: 1_800_000_000)

    private(set) var now = Life.start
    /// How often each fault and each kind of effect has occurred.
    private(set) var counts: [String: Int] = [:]
    /// What has happened, in words; empty unless the life is narrated.
    private(set) var history: [(time: Timestamp, text: String)] = []
    /// The first invariant that did not hold.
    private(set) var violation: Violation?
    /// Whether the history is written, which is only done when a life has failed and is run again.
    let isNarrated: Bool
    private var random: SeededRandom
    private var lastSerialNumber = 0
    /// Its place among the lives of the run, from 0.
    var index = 0

    init(seed: UInt64, isNarrated: Bool = false) {
        random = SeededRandom(seed: seed)
        self.isNarrated = isNarrated
    }

    // MARK: Chance and time

    func number() -> UInt64 { random.next() }

    func draw(_ range: ClosedRange<Int>) -> Int {
        range.lowerBound + Int(random.next() % UInt64(range.upperBound - range.lowerBound + 1))
    }

    func chance(_ percent: Int) -> Bool { Int(random.next() % 100) < percent }

    /// One of the elements; nil if there is none.
    func pick<Element>(_ elements: [Element]) -> Element? {
        elements.isEmpty ? nil : elements[draw(0...elements.count - 1)]
    }

    /// One of the arguments.
    func either<Element>(_ first: Element, _ others: Element...) -> Element { pick([first] + others) ?? first }

    /// A number that is new in this life, from 1.
    func serialNumber() -> Int {
        lastSerialNumber += 1
        return lastSerialNumber
    }

    func advance(by time: Duration) { now = now + time }

    // MARK: What happens

    /// Adds a line to the history; the text is only made if the life is narrated, so it must not draw a number.
    func note(_ text: @autoclosure () -> String) {
        guard isNarrated, violation == nil else { return }
        history.append((now, text()))
    }

    /// Counts something that ``Scenario/expected`` can name.
    func count(_ occurrence: String) { counts[occurrence, default: 0] += 1 }

    /// Counts something, and adds a line to the history.
    func count(_ occurrence: String, _ text: @autoclosure () -> String) {
        count(occurrence)
        note(text())
    }

    /// Checks an invariant; the life has failed after the first one that does not hold.
    func require(_ holds: Bool, _ invariant: Invariant, _ detail: @autoclosure () -> String) {
        guard !holds, !hasFailed else { return }
        violation = Violation(invariant: invariant, detail: detail())
    }

    var hasFailed: Bool { violation != nil }
}

/// What must hold in every life.
enum Invariant: String, Sendable {
    case quorumKept = "no effect gives up a quorum"
    case oneAtATime = "one member changes at a time"
    case neverStartsEmpty = "a directory that held data never starts empty"
    case quarantined = "no data goes without quarantine"
    case quarantineLasts = "data stays in quarantine for its whole time, and a month longer while a user waits for it"
    case writesKept = "no acknowledged write is lost beyond what was stated"
    case revisionsRise = "no revision goes back unannounced at an address"
    case oneWriter = "two clusters of a migration never both take writes unnoticed"
    case oneHolder = "at no moment of a planned move is one lock confirmed to two clients"
    case leasesKept = "a planned move ends no lease that is renewed, and an abandoned one ends"
    case freshEvidence = "nothing is green or 0 without fresh evidence"
    case likePasses = "after a probe without a pass, a reader sees what the passes would have written"
    case backupKept = "the newest good backup is never removed"
    case restorableBackup = "a restorable backup remains"
    case promisesRestore =
        "after any harm to a storage and one check, every promised point restores what was written then"
    case omissionsNamed = "a restore gives the true state or none, and names all that looks newer but is not used"
    case withinBudget = "planned work has a stored turn, and the budget of disruption is never exceeded"
    case stopsForHarm = "a rollout passes no wave with a harmed cluster, and stops for nothing else"
    case writtenOnce = "a rollout writes a cluster once, after it has stored that"
    case confirmedFirst = "a record that is older than its cluster changes no member before a person confirms it"
    case alarmRefuted = "the alarm CORRUPT ends only when all members hold the same data"
    case editWins = "the later edit of a user stays"
    case roomKept = "under the autopilot, no database reaches its quota within the bounds"
    case boundsKept = "the autopilot keeps its bounds, and leaves the spec alone"
    case noNeedlessChange = "the autopilot changes nothing without need"
    case converges = "once faults end, the spec is reached and no operation waits for ever"
    case verified = "no client reaches a cluster that is not verified"
    case passwordWorks = "the password in the Secret works, and no former one returns unannounced"
    case reachable = "a cluster and its successor admit the same clients"
    case learnersStay = "a member of spec.learners never gets a vote"
    case oneProcess = "no member has two processes, and no claim two Pods"
    case claimKept = "a claim is deleted only after its quarantine"
    case deletedOnPurpose = "no missing list or answer of Kubernetes causes a deletion"
    case oneRenewal = "at most one Pod that serves is taken for a renewal"
    case hostsBounded = "the number of hosts stays bounded"
    case provenFirst = "a repair that fails without a new fault has removed no voter, and has set no data aside"
    case oneFounder = "of survivors that have seen each other, at most one founds a cluster"
    case personChooses = "only a person's options give up a write, and what they gave up never returns by default"
    case modelled = "the model knows every effect that a step asks for"
}

/// An invariant that did not hold.
struct Violation: Sendable, Equatable {
    let invariant: Invariant
    let detail: String
}
