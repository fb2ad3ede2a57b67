import TestSupport
import Testing
import Transport

@testable import Traffic

/// The streams of leases and elections.
struct MovingCallTests {
    let outlet = RecordedOutlet()

    @Test func unansweredRenewalsAreRepeatedInOrder() throws {
        let stream = KeepAliveStream()
        stream.attach(at: StreamPlace(), to: outlet)
        for lease: UInt8 in [1, 2, 1, 3] { _ = try [8, lease].lend { try stream.request($0, to: outlet) } }
        [16, 1, 24, 5].lend { stream.answer($0, to: outlet) }
        stream.endRequests(to: outlet)
        #expect(outlet.takeRequests().count == 4)
        stream.attach(at: StreamPlace(), to: outlet)
        #expect(outlet.requests == [[8, 2], [8, 1], [8, 3]])
        #expect(outlet.answers == [[16, 1, 24, 5]])
        #expect(outlet.ends == 2)
        #expect(throws: StreamEnd.unreadableRequest) { try [8].lend { try stream.request($0, to: outlet) } }
    }

    @Test func theEndOfRenewalsDependsOnItsCause() {
        let stream = KeepAliveStream()
        let expired = StreamEnd(.unauthenticated, "etcdserver: invalid auth token")
        let formerLeader = StreamEnd(.unknown, "not a primary lessor")
        stream.attach(at: StreamPlace(), to: outlet)
        #expect(stream.end(after: expired) == expired)
        #expect((0..<4).map { _ in stream.end(after: formerLeader) } == [nil, nil, nil, formerLeader])
        stream.attach(at: StreamPlace(), to: outlet)
        #expect(stream.end(after: expired) == .loginNeeded)
        #expect(stream.end(after: StreamEnd(.ok, "")) == StreamEnd(.ok, ""))
    }

    @Test func randomBytesPassUnchangedOrEndTheStream() {
        var random = TestSeed.generator()
        for round in 0..<Soak.rounds(500, long: 100_000) {
            var bytes: [UInt8] = [8, 0x81, 1, 0x12, 2, 24, 5]
            bytes[Int.random(in: bytes.indices, using: &random)] = random.next()
            bytes.removeLast(round % 3)
            let (renewals, observer) = (KeepAliveStream(), ObserveStream())
            observer.attach(to: outlet)
            let isRenewed = bytes.lend { (try? renewals.request($0, to: outlet)) != nil }
            let isObserved = bytes.lend { (try? observer.answer($0, to: outlet)) != nil }
            #expect(outlet.takeRequests() == (isRenewed ? [bytes] : []))
            #expect(outlet.takeAnswers() == (isObserved ? [bytes] : []))
        }
    }

    @Test func anObserverSeesEachLeaderOnce() throws {
        let stream = ObserveStream()
        func answer(revision: UInt8, leader: UInt8) throws {
            try [0x0a, 2, 24, revision].lend { try stream.answer($0, remaining: 4, to: outlet) }
            try [0x12, 2, 24, leader].lend { try stream.answer($0, to: outlet) }
        }
        stream.attach(to: outlet)
        [0x0a, 1, 7].lend { stream.request($0, to: outlet) }
        stream.endRequests(to: outlet)
        try answer(revision: 5, leader: 5)
        stream.attach(to: outlet)
        #expect((0..<4).map { _ in stream.end(after: StreamEnd(.ok, "")) } == [nil, nil, nil, .loginNeeded])
        try answer(revision: 6, leader: 5)
        stream.attach(to: outlet)
        // The next leader's key can be older than the last proclamation.
        try answer(revision: 7, leader: 3)
        #expect(outlet.answers.map(\.last) == [5, 3])
        #expect(outlet.requests == [[UInt8]](repeating: [0x0a, 1, 7], count: 3) && outlet.ends == 3)
        #expect(throws: StreamEnd.unreadableAnswer) { try [0x12, 9].lend { try stream.answer($0, to: outlet) } }
    }
}
