import Model
import Testing

@testable import Archive
@testable import Etcd

/// The decisions about the rights of a restored state.
struct RightsRuleTests {
    /// A state whose users have passwords; root has the role root.
    private static func state(_ revision: UInt64, on: Bool = true, _ passwords: [String: String]) -> AuthState {
        var state = AuthState()
        state.version = AuthState.Version(revision: revision, isEnabled: on)
        for (name, password) in passwords {
            var user = AuthState.User([])
            user.hash = Array(password.utf8)
            user.roles = name == "root" ? [AuthState.root] : []
            state.users[Array(name.utf8)] = user.message(named: Array(name.utf8))
        }
        return state
    }

    private static func rights(latest: Bool, _ state: AuthState, _ change: (inout RightsNote) -> Void = { _ in })
        -> StateRights
    {
        var rights = StateRights()
        var note = RightsNote()
        note.state = state
        change(&note)
        rights.isLatest = latest
        rights.today = note
        return rights
    }

    private let backup = state(5, ["root": "r", "bob": "b"])

    @Test("The latest state gets the later one of the note and the backup")
    func latest() {
        let later = Self.state(6, ["root": "r"])
        #expect(Self.rights(latest: true, later).outcome(for: backup).state == later)
        #expect(Self.rights(latest: true, backup).outcome(for: later).state == later)
        // `auth enable` keeps the revision.
        let open = Self.state(5, on: false, ["root": "r", "bob": "b"])
        #expect(Self.rights(latest: true, backup).outcome(for: open).state == backup)
        #expect(Self.rights(latest: true, open).outcome(for: backup).state == backup)
    }

    @Test("A survey takes the passwords of a backup that is later than its own, and warns")
    func survey() {
        for (known, password) in [(4, "r"), (6, "own")] as [(Int64, String)] {
            let outcome = Self.rights(latest: true, Self.state(7, ["root": "own"])) { $0.passwordRevision = known }
                .outcome(for: backup)
            #expect(outcome.state == Self.state(7, ["root": password]) && outcome.warnings.count == 1)
        }
    }

    @Test("After a refusal, the latest state requires a login, or has an obstacle")
    func refusal() {
        let refused = Self.rights(latest: true, AuthState()) { $0.isRefused = true }
        let withRoot = refused.outcome(for: Self.state(3, on: false, ["root": "r"]))
        #expect(withRoot.state.version.isEnabled && withRoot.obstacle == nil && withRoot.warnings.count == 1)
        #expect(refused.outcome(for: AuthState()).obstacle != nil)
        let earlier = Self.rights(latest: false, AuthState()) { $0.isRefused = true }.outcome(for: AuthState())
        #expect(earlier.obstacle == nil && earlier.warnings.joined().contains("without a login"))
    }

    @Test("An earlier state names what it returns, except the users that the spec has dropped")
    func earlier() {
        let today = Self.state(9, ["root": "new"])
        let named = Self.rights(latest: false, today).outcome(for: backup)
        #expect(named.state == backup)
        #expect(named.warnings.joined().hasSuffix(#"since: the user "bob", a former password of "root""#))
        for outcome in [
            Self.rights(latest: false, today) { $0.droppedUsers = ["bob"] }.outcome(for: backup),
            Self.rights(latest: false, today).outcome(for: backup, dropped: ["bob"]),
            StateRights().outcome(for: backup, dropped: ["bob"]),
        ] {
            #expect(outcome.state == Self.state(5, ["root": "r"]) && !outcome.warnings.joined().contains("bob"))
        }
        let addedAgain = Self.rights(latest: false, Self.state(9, ["root": "r", "bob": "b"])) {
            $0.droppedUsers = ["bob"]
        }
        #expect(addedAgain.outcome(for: backup, dropped: ["bob"]).state == backup)
    }

    @Test(
        "A state gets the last note of its incarnation between its backup and its point",
        arguments: [
            (.latest, nil, 40), (nil, nil, 50), (.revision(3), 30, 50), (.revision(1), nil, 50),
            (.time(Timestamp(secondsSinceEpoch: 25)), 20, 50),
        ] as [(PointInTime?, Int64?, Int64)])
    func choice(target: PointInTime?, then: Int64?, today: Int64) throws {
        let keys = try [("a", 10, 1), ("a", 20, 3), ("a", 30, 3), ("a", 40, 8), ("b", 50, 1)].map {
            try ObjectKey(["default", "orders", $0, "rights-\($1)000-\($2).zst"])
        }
        let choice = RightsChoice(
            among: RightsArchive.Entry.all(among: keys.reversed()), of: "a", after: Timestamp(secondsSinceEpoch: 15),
            for: target)
        #expect(choice.then?.time.secondsSinceEpoch == then && choice.today?.time.secondsSinceEpoch == today)
    }

    @Test("In a storm, every second round reads the rights, and slow snapshots take a tenth of the time")
    func storm() {
        for (seconds, snapshots) in [(0.1, 120), (2, 120), (20, 18), (120, 3)] as [(Double, Int)] {
            var pace = RightsPace(interval: .seconds(15))
            let start = ContinuousClock.now
            var running: ContinuousClock.Instant?
            var readings: [(round: Int, kind: RightsPace.Reading)] = []
            for round in 0..<240 {
                let now = start + .seconds(15 * round)
                if let begun = running, begun + .seconds(seconds) <= now {
                    pace.end(.snapshot, begun: begun, at: begun + .seconds(seconds))
                    running = nil
                }
                guard let kind = pace.begin(for: .change, at: now) else { continue }
                readings.append((round, kind))
                if kind == .snapshot { running = now } else { pace.end(.survey, begun: now, at: now + .seconds(1)) }
            }
            #expect(readings.count { $0.kind == .snapshot } == snapshots, "\(seconds)")
            #expect(zip(readings, readings.dropFirst()).allSatisfy { $1.round - $0.round <= 2 }, "\(seconds)")
        }
    }
}
