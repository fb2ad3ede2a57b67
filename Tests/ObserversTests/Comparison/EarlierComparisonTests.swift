@testable import Inspectors
import Model
import Testing

@testable import Observers

struct EarlierComparisonTests {
    private static let gone = EvidenceFailure(.unreachable, "connection refused")

    static func observation(answering: [Bool], cluster: ClusterID = 7) -> ConsistencyObservation {
        ConsistencyObservation(
            takenAt: .now,
            members: answering.enumerated().map { index, isAnswering in
                var member = ConsistencyMember(
                    name: "m\(index)", id: MemberID(UInt64(index)), endpoint: "", isLearner: false)
                let sample = StatusSample(
                    clusterID: cluster, memberID: MemberID(UInt64(index)), version: "3.4.23", leader: 1, raftTerm: 1,
                    raftIndex: 9, raftAppliedIndex: 9, revision: 5, dbSize: 1, dbSizeInUse: 1, isLearner: false)
                let evidence: Evidence<StatusSample> = isAnswering ? .answered(sample) : .failed(gone)
                member.samples = [evidence, evidence]
                return member
            },
            brackets: [
                RevisionBracket(
                    before: [], members: answering.map { $0 ? .answered(5) : .failed(gone) },
                    after: [])
            ])
    }

    static func compared() -> ConsistencyObservation {
        var earlier = observation(answering: [true, true, true])
        earlier.rounds = [
            ComparisonRound(
                revision: 5, keys: Array(repeating: .answered(3), count: 3),
                hashes: Array(repeating: .answered(HashAnswer(hash: 9, compactRevision: -1)), count: 3))
        ]
        return earlier
    }

    private func judge(_ observation: ConsistencyObservation) -> Judgement {
        ConsistencyInspector(thresholds: InspectionThresholds()).inspect(observation)
    }

    @Test("Earlier hashes are reused for members that answer")
    func standIn() {
        var now = Self.observation(answering: [true, true, true])
        EarlierComparison.carry(Self.compared(), into: &now)
        #expect(judge(now).verdict == .consistent)
    }

    @Test(
        "Earlier hashes are never reused for members that do not answer",
        arguments: [[false, false, false], [true, true, false]])
    func silent(answering: [Bool]) {
        var now = Self.observation(answering: answering)
        EarlierComparison.carry(Self.compared(), into: &now)
        #expect(judge(now).verdict == .unknown)
    }

    @Test("Earlier hashes are never reused for a member that has started since")
    func started() {
        var now = Self.observation(answering: [true, true, true])
        EarlierComparison.carry(Self.compared(), into: &now, started: ["m1"])
        let judgement = judge(now)
        #expect(judgement.verdict == .unknown)
        #expect(judgement.findings.map(\.members) == [["m1"]])
    }

    @Test("Earlier hashes of another cluster with equal member names are not reused")
    func otherCluster() {
        var now = Self.observation(answering: [true, true, true], cluster: 8)
        EarlierComparison.carry(Self.compared(), into: &now)
        #expect(now.rounds.isEmpty)
        #expect(judge(now).verdict == .unknown)
    }

    @Test("The metrics show a restart that the probes have missed", arguments: [false, true])
    func restarted(isRestarted: Bool) {
        var (earlier, now) = (Self.compared(), Self.observation(answering: [true, true, true]))
        var gauges = MemberGauges()
        gauges.start = Timestamp(secondsSinceEpoch: 1000)
        earlier.members[2].gauges = gauges
        if isRestarted { gauges.start = Timestamp(secondsSinceEpoch: 1001) }
        now.members[2].gauges = gauges
        EarlierComparison.carry(earlier, into: &now)
        #expect(judge(now).findings.map(\.members) == (isRestarted ? [["m2"]] : []))
    }

    @Test(
        "A new controller counts a start just before the recorded comparison as a restart",
        arguments: [-2000, -900, 5000])
    func restartedUnseen(milliseconds: Int) {
        var (earlier, now) = (Self.compared(), Self.observation(answering: [true, true, true]))
        let compared = earlier.takenAt - .seconds(10)
        var gauges = MemberGauges()
        (earlier.comparedAt, gauges.start) = (compared, compared + .milliseconds(milliseconds))
        now.members[2].gauges = gauges
        EarlierComparison.carry(earlier, into: &now)
        #expect(now.lacksComparison == (milliseconds > -1000))
    }

    @Test(
        "A new controller takes the evidence and its age from the record",
        arguments: [ComparisonSource.snapshots, .backups])
    func recorded(source: ComparisonSource) throws {
        var earlier = Self.compared()
        earlier.rounds[0].source = source
        earlier.comparedAt = earlier.takenAt.wholeSeconds - .seconds(1800)
        var now = Self.observation(answering: [true, true, true])
        now.takenAt = earlier.takenAt
        EarlierComparison.carry(try #require(EarlierComparison.recorded(judge(earlier).evidence, of: now)), into: &now)
        #expect(judge(now).verdict == .consistent && judge(earlier).message.hasPrefix("3 members agree at"))
        let time = try #require(earlier.comparedAt)
        #expect(
            judge(now).message.hasPrefix("the values of 3 members were last compared at \(time), and were equal at"))
        #expect(judge(now).message.contains("evidence: \(source.rawValue)"))
        #expect(judge(now).evidence.allSatisfy { $0.figures["comparedAt"] == earlier.comparedAt?.description })
    }

    @Test(
        "Backups renew an agreement only if every member has sent a newer one",
        arguments: [[5, 6, 7], [5, 6], [5, 6, -1]])
    func backups(seconds: [Int]) {
        var now = Self.compared()
        let compared = now.takenAt - .seconds(10)
        now.comparedAt = compared
        var backups = BackupEvidence()
        for (index, second) in seconds.enumerated() {
            backups.agreeing[MemberID(UInt64(index))] = .init(
                revision: Int64(5 + second), time: compared + .seconds(second))
        }
        EarlierComparison.note(backups, in: &now)
        let isRenewed = seconds == [5, 6, 7]
        #expect(now.comparedAt == compared + .seconds(isRenewed ? 5 : 0))
        #expect(judge(now).message.contains("revision 10; evidence: backups of all members") == isRenewed)
        backups.difference = "the backups differ"
        EarlierComparison.note(backups, in: &now)
        #expect(judge(now).verdict == .unknown && judge(now).findings.map(\.code) == [.hashesDiffer])
    }

    @Test("A damaged snapshot accuses its member, unless most are damaged", arguments: [1, 2])
    func damaged(count: Int) {
        var now = Self.compared()
        now.rounds[0].source = .snapshots
        for index in 0..<count { now.rounds[0].hashes[index] = .failed(EvidenceFailure(.corrupt, "damaged")) }
        now.rounds += now.rounds
        #expect(
            judge(now).evidence.map(\.verdict)
                == (count == 1 ? [.diverged, .consistent, .consistent] : [.unknown, .unknown, .unknown]))
    }
}
