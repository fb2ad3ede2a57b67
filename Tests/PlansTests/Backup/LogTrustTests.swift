import Model
import Plans
import Testing

struct LogTrustTests {
    @Test(
        "An idle time counts once it is after the end of every doubt, although the members stay listed",
        arguments: [
            ([], 20, true), ([], nil, true), ([10, 19], 20, true), ([10, 20], 20, false), ([10, nil], 20, false),
            ([10], nil, false),
        ] as [([Int64?], Int64?, Bool)])
    func idle(ends: [Int64?], time: Int64?, expected: Bool) {
        var status = EtcdClusterStatus()
        status.doubtedMembers = ends.map { end in
            var member = DoubtedMember()
            member.endTime = end.map { Timestamp(secondsSinceEpoch: $0) }
            return member
        }
        #expect(status.trustsLog(at: time.map { Timestamp(secondsSinceEpoch: $0) }) == expected)
    }
}
