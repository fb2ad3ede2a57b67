import Model
import Testing

@testable import Inspectors

/// Which differences in users and leases are reported, and which are changes in progress.
struct InventoryComparisonTests {
    typealias Held = [[InventoryItem]?]

    private static func compare(_ rounds: [Held]) -> ConsistencyObservation {
        let members = (0..<3).map {
            ConsistencyMember(name: "m\($0)", endpoint: "http://m\($0):2379", isLearner: false)
        }
        var observation = ConsistencyObservation(takenAt: Timestamp(secondsSinceEpoch: 0), members: members)
        observation.inventories = rounds.map { round in
            InventoryRound(round.map { $0.map { .answered(Set($0)) } ?? .failed(EvidenceFailure(.timeout, "late")) })
        }
        return observation
    }

    private static func found(_ rounds: [Held]) -> [String] {
        MajorityVerdict(of: compare(rounds)).findings(Remedies(cluster: nil, members: [])).map {
            "\($0.code.rawValue) \($0.severity.rawValue) \($0.members.joined(separator: ","))"
        }
    }

    @Test(
        "A difference that stays is critical, and a majority names the member",
        arguments: [
            ([[.lease(1)], [.lease(1)], [.lease(1)]], []),
            ([[.lease(1)], [], [.lease(1)]], ["LeasesDiffer Critical m1"]),
            ([[], [], [.lease(1)]], ["LeasesDiffer Critical m2"]),
            ([[.authRevision(5)], [.authRevision(5)], [.authRevision(8)]], ["UsersDiffer Critical m2"]),
            ([[.user("a")], [.user("b")], [.user("b")]], ["UsersDiffer Critical m0"]),
            ([[.grant(user: "a", role: "r")], [], nil], ["UsersDiffer Critical m0,m1"]),
            // One member does not show its auth revision.
            ([[.authRevision(5)], [.authRevision(5)], []], []),
            ([[.lease(1)], [.lease(1)], nil], []),
        ] as [(Held, [String])])
    func lasting(held: Held, expected: [String]) {
        #expect(Self.found(Array(repeating: held, count: InventoryRound.confirmations)) == expected)
    }

    @Test("Members that differ in every round, but each time in something else, are changing")
    func changing() {
        let rounds = (0..<Int64(InventoryRound.confirmations)).map { number -> Held in
            let old: [InventoryItem] = [.lease(number), .authRevision(UInt64(number))]
            return [[.lease(number + 1), .authRevision(UInt64(number + 1))], old, old]
        }
        #expect(Self.found(rounds) == [])
    }

    @Test("Too few rounds accuse no member, and a member that fails in one is not compared")
    func incomplete() {
        let held: Held = [[.lease(1)], [], [.lease(1)]]
        #expect(Self.found([held, held]) == ["LeasesDiffer Warning m1"])
        let failed = InventoryComparison(of: Self.compare([held, [[.lease(1)], nil, [.lease(1)]]]))
        #expect(failed.disagreements.isEmpty && failed.uncompared.map(\.name) == ["m1"])
    }
}
