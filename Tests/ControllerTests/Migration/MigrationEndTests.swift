import Model
import Observers
import Testing

@testable import Controller
@testable import Plans

/// The size and the version of a copy of a cluster.
struct MigrationEndTests {
    private func end(_ voters: Int, serving: Int, versions: [String] = []) -> MigrationEnd {
        var members = (0..<voters).map { index in
            var member = MemberHealth(name: "\(index)", id: MemberID(UInt64(index + 1)), endpoint: "", isLearner: false)
            if index < serving { member.linearizableRead = .answered(.milliseconds(1)) }
            return member
        }
        members.append(MemberHealth(name: "learner", id: 99, endpoint: "", isLearner: true))
        for (index, version) in versions.enumerated() {
            let sample = StatusSample(
                clusterID: 1, memberID: MemberID(UInt64(index + 1)), version: version, leader: 1, raftTerm: 1,
                raftIndex: 1,
                raftAppliedIndex: 1, revision: 1, dbSize: 1, dbSizeInUse: 1, isLearner: false)
            members[index].status = .answered(Timed(sample, .milliseconds(1)))
        }
        return MigrationEnd(
            cluster: EtcdCluster(), target: ClusterTarget(endpoints: []),
            health: HealthObservation(takenAt: Timestamp(secondsSinceEpoch: 1), members: members), members: [])
    }

    @Test(
        "A copy has as many members as the source, also while some of them do not answer",
        arguments: [(3, 3, 3), (3, 2, 3), (5, 3, 5), (4, 4, 3), (2, 2, 1), (1, 1, 1), (9, 9, 7)])
    func size(voters: Int, serving: Int, expected: Int) {
        #expect(end(voters, serving: serving).copySize == expected)
    }

    @Test("A copy of a cluster without a version in its record gets the newest one, ordered by number")
    func version() {
        #expect(end(3, serving: 3, versions: ["3.5.9", "3.5.21", "3.5.2"]).copyVersion == "3.5.21")
        #expect(end(3, serving: 3).copyVersion == nil)
    }

    @Test("A cluster that does not show its ID is unknown, not another one")
    func belongs() throws {
        let known = end(3, serving: 3, versions: ["3.5.9"])
        #expect(try known.belongs(to: "1") && known.belongs(to: ""))
        #expect(try !known.belongs(to: "2"))
        let silent = end(3, serving: 3)
        #expect(try silent.belongs(to: ""))
        #expect(throws: MigrationFailure.self) { try silent.belongs(to: "1") }
    }
}
