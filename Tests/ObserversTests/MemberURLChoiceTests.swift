import Model
import Testing

@testable import Observers

/// Who answers at a URL, and what its Status contains.
struct MemberURLChoiceTests {
    @Test(
        "The URL of a member is the one at which that member answers",
        arguments: [
            ([("a", .member(1)), ("b", .member(2))], "b"),
            ([("a", .member(2)), ("b", .member(2))], "a"),
            // The member is down: its URL is not the one at which another member answers.
            ([("a", .member(1)), ("b", .unknown)], "b"),
            ([("a", .unknown), ("b", .unknown)], "a"),
            ([("a", .member(1)), ("b", .member(3))], "a"),
            ([], nil),
        ] as [([(String, MemberURLChoice.Respondent)], String?)])
    func choice(answers: [(String, MemberURLChoice.Respondent)], expected: String?) {
        #expect(MemberURLChoice.choose(for: 2, from: answers.map { (url: $0.0, respondent: $0.1) }) == expected)
    }

    @Test(
        "An answer counts only if it comes from the member itself, or from another cluster, which is reported",
        arguments: [(7, 2, true), (7, 1, false), (8, 1, true)] as [(ClusterID, MemberID, Bool)])
    func respondent(clusterID: ClusterID, memberID: MemberID, counts: Bool) {
        let member = DialledMember(name: "m2", id: 2, isLearner: false, endpoint: "", peerURLs: [])
        let sample = StatusSample(
            clusterID: clusterID, memberID: memberID, version: "3.4.23", leader: 1, raftTerm: 1, raftIndex: 1,
            raftAppliedIndex: 1, revision: 1, dbSize: 1, dbSizeInUse: 1, isLearner: false)
        let status = member.own(.answered(sample), in: 7)
        #expect((status.answer != nil) == counts)
        #expect(status.failure?.failureClass == (counts ? nil : .otherMember))
    }

    @Test(
        "Alarms are read from the errors of a Status",
        arguments: [
            (
                "memberID:10276657743932975437 alarm:NOSPACE ",
                RaisedAlarm(kind: .noSpace, memberID: 0x8e9e_05c5_2164_694d)
            ),
            ("alarm:CORRUPT ", RaisedAlarm(kind: .corrupt, memberID: 0)),
            ("memberID:5 alarm:CORRUPT", RaisedAlarm(kind: .corrupt, memberID: 5)),
            ("memberID:x alarm:CORRUPT", nil), ("etcdserver: no leader", nil), ("", nil),
        ] as [(String, RaisedAlarm?)])
    func alarms(text: String, expected: RaisedAlarm?) {
        #expect(RaisedAlarm(statusError: text) == expected)
    }
}
