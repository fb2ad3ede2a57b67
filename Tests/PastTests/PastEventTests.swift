import Model
import Testing

@testable import Archive
@testable import Etcd
@testable import Past

struct PastEventTests {
    @Test(
        "A change that was caught up has a time only if the log was away for at most a second",
        arguments: [(false, nil, true), (true, 1, true), (true, 2, false), (true, nil, false)] as [(Bool, Int?, Bool)])
    func time(isCaughtUp: Bool, away: Int?, isKnown: Bool) {
        let received = Timestamp(secondsSinceEpoch: 1_700_000_000)
        let entry = LogSegment.Entry(
            change: RevisionChange(revision: 2, events: []), time: received, isCaughtUp: isCaughtUp,
            notBefore: away.map { received - .seconds($0) })
        #expect(entry.knownTime == (isKnown ? received : nil))
    }
}
