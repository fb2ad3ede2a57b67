import Model
import TestSupport
import Testing
import Transport

@testable import Traffic

struct RelayedWatchStreamTests {
    /// A stream between a scripted client and scripted members.
    final class Script {
        let stream = RelayedWatchStream()
        let outlet = RecordedOutlet()
        var place: StreamPlace
        var now: Int64 = 0

        init(version: EtcdVersion = EtcdVersion(3, 5, 30)) {
            place = StreamPlace(version: version)
            stream.attach(at: place, now: now, to: outlet)
        }

        func ask(_ requests: Asked...) throws {
            for request in requests { try request.bytes.lend { try stream.request($0, now: now, to: outlet) } }
        }

        func answer(_ answers: Reply...) throws {
            for answer in answers { try answer.bytes.lend { try stream.answer($0, now: now, to: outlet) } }
        }

        /// Moves, and forgets what was sent before.
        func move() throws {
            (outlet.requests, outlet.answers) = ([], [])
            try stream.detach(to: outlet)
            stream.attach(at: place, now: now, to: outlet)
        }

        func wait(seconds: Int64) {
            now += seconds * 1_000_000_000
            stream.tick(now: now, to: outlet)
        }

        func asked() throws -> [Asked] { try outlet.takeRequests().map { try Asked($0) } }
        func received() throws -> [Reply] { try outlet.takeAnswers().map { try Reply($0) } }
    }

    @Test func resumesAtTheLastEventAndDropsItsRepeat() throws {
        let script = Script()
        try script.ask(.create(key: 1, start: 5))
        try script.answer(.created(0, at: 1202), Reply(id: 0, revision: 1202, events: [1001, 1002, 1002]))
        try script.move()
        #expect(try script.asked() == [.create(key: 1, start: 1002, notices: true)])
        try script.answer(.created(0, at: 1202), Reply(id: 0, revision: 1202, events: [1002, 1002, 1003]))
        #expect(try script.received() == [Reply(id: 0, revision: 1202, events: [1003])])
    }

    @Test(arguments: [(start: 0, resumed: 40), (7, 7), (90, 90)] as [(start: Int64, resumed: Int64)])
    func aWatchWithoutEventsResumesWhereItBegan(start: Int64, resumed: Int64) throws {
        let script = Script()
        try script.ask(.create(key: 1, start: start))
        try script.answer(.created(0, at: 40))
        try script.move()
        #expect(try script.asked() == [.create(key: 1, start: resumed, notices: true)])
        try script.answer(.created(0, at: 95), Reply(id: 0, revision: 95, events: [.init(revision: resumed)]))
        #expect(try script.received().count == (start == 0 ? 0 : 1))
    }

    @Test func keepsTheIDsAndChoosesThemAsEtcdDoes() throws {
        let script = Script()
        try script.ask(.create(key: 1, id: 1), .create(key: 2), .create(key: 3), .create(key: 4, id: 2))
        try script.answer(.created(0, at: 9), .created(1, at: 9), .created(2, at: 9), .created(3, at: 9))
        let duplicate = Reply.denied("mvcc: duplicate watch ID provided on the WatchStream")
        #expect(try script.received() == [.created(1, at: 9), .created(0, at: 9), .created(2, at: 9), duplicate])
        #expect(try script.asked().last == .cancel(3))
        try script.ask(.cancel(0))
        try script.move()
        #expect(try script.received() == [Reply(id: 0, revision: 9, isCancelled: true)])
        try script.ask(.cancel(2))
        #expect(try script.asked() == [1, 3].map { .create(key: $0, start: 9, notices: true) })
        try script.answer(.created(0, at: 9), .created(1, at: 9), Reply(id: 0, revision: 10, events: [10]))
        #expect(try script.asked() == [.cancel(1)])
        #expect(try script.received() == [Reply(id: 1, revision: 10, events: [10])])
    }

    @Test func movesOnlyAfterTheLastFragment() throws {
        let script = Script()
        try script.ask(.create(key: 1, fragments: true))
        try script.answer(.created(0, at: 9), Reply(id: 0, revision: 10, isFragment: true, events: [10]))
        #expect(!script.stream.isReadyToMove)
        #expect(throws: StreamEnd.interrupted) { try script.move() }
        try script.answer(Reply(id: 0, revision: 10, events: [10]))
        #expect(script.stream.isReadyToMove)
        try script.move()
        #expect(try script.asked() == [.create(key: 1, start: 10, notices: true, fragments: true)])
    }

    @Test(arguments: [("3.4.23", false), ("3.4.31", true), ("3.5.12", false), ("3.5.13", true), ("3.6.0", true)])
    func aQuietWatchAdvancesByHiddenProgress(version: String, isReliable: Bool) throws {
        let script = Script(version: try #require(EtcdVersion(version)))
        try script.ask(.create(key: 1))
        try script.answer(.created(0, at: 9), Reply(id: 0, revision: 20))
        _ = try script.asked()
        script.wait(seconds: 15)
        #expect(try script.asked() == (isReliable ? [.progress] : []))
        try script.answer(.progress(50))
        #expect(try script.received() == [.created(0, at: 9)])
        try script.move()
        #expect(try script.asked() == [.create(key: 1, start: isReliable ? 50 : 20, notices: true)])
    }

    @Test func aClientsProgressRequestSurvivesAMoveToALaggingMember() throws {
        let script = Script()
        try script.ask(.create(key: 1, notices: true), .progress)
        try script.answer(.created(0, at: 30))
        try script.move()
        try script.answer(.created(0, at: 20), Reply(id: 0, revision: 25))
        script.wait(seconds: 1)
        #expect(try script.asked().last == .progress)
        try script.answer(.progress(29))
        script.wait(seconds: 1)
        try script.answer(.progress(30), .progress(31))
        #expect(try script.received() == [.progress(30)])
    }

    @Test func progressThatIsOlderThanAWatchDoesNotAdvanceIt() throws {
        let script = Script()
        try script.ask(.create(key: 1))
        try script.answer(.created(0, at: 50))
        script.stream.refresh(now: 0, to: script.outlet)
        try script.ask(.create(key: 2, start: 7))
        try script.answer(.created(1, at: 50), .progress(50))
        try script.move()
        #expect(try script.asked().last == .create(key: 2, start: 7, notices: true))
    }

    @Test func aCompactedWatchIsNotResumedAndKeepsItsID() throws {
        let script = Script()
        let compacted = Reply(id: 0, revision: 0, isCancelled: true, compacted: 8)
        try script.ask(.create(key: 1, start: 2))
        try script.answer(.created(0, at: 9), compacted, Reply(id: 0, revision: 9, isCancelled: true))
        #expect(try script.received() == [.created(0, at: 9), compacted])
        #expect(try script.asked().last == .cancel(0))
        try script.move()
        try script.ask(.cancel(0), .cancel(0))
        #expect(try script.asked() == [])
        #expect(try script.received() == [Reply(id: 0, revision: 9, isCancelled: true)])
        #expect(script.stream.bufferedBytes == 0)
    }

    @Test func anotherHistoryEndsWatchesAsCompacted() throws {
        let script = Script()
        try script.ask(.create(key: 1), .create(key: 2, start: 5), .create(key: 3))
        try script.answer(.created(0, at: 100))
        (script.place.history, script.place.revision, script.place.distrustsFutureUntil) = (1, 60, 1_000)
        try script.move()
        script.now += 1
        try script.ask(.create(key: 4, start: 101), .create(key: 5, start: 61))
        for id: Int64 in 0..<4 { try script.answer(.created(id, at: 60)) }
        script.wait(seconds: 1)
        try script.ask(.create(key: 6, start: 101))
        try script.answer(.created(4, at: 60))
        let ended = try script.received().filter(\.isCancelled)
        #expect(ended == [0, 1, 3].map { Reply(id: $0, revision: 0, isCancelled: true, compacted: 60) })
        #expect(script.stream.watchCount == 3)
    }

    @Test func aMovedStreamWithAnOldTokenEndsSoThatTheClientLogsIn() throws {
        let expired = Reply.denied("rpc error: code = Unauthenticated desc = etcdserver: invalid auth token")
        let forbidden = Reply.denied("rpc error: code = PermissionDenied desc = etcdserver: permission denied")
        let script = Script()
        try script.ask(.create(key: 1))
        try script.answer(expired)
        #expect(try script.received() == [expired])
        // A token that the member has accepted expires there while the client uses it at another one.
        let stayed = Script()
        try stayed.ask(.create(key: 1), .create(key: 2))
        #expect(throws: StreamEnd.loginNeeded) { try stayed.answer(.created(0, at: 9), expired) }
        try script.move()
        try script.ask(.create(key: 1), .create(key: 2, notices: true), .create(key: 3), .create(key: 4))
        try script.answer(forbidden, .created(0, at: 9), .created(1, at: 9), Reply(id: 0, revision: 12))
        #expect(try script.received().first == forbidden)
        #expect(throws: StreamEnd.loginNeeded) { try script.answer(expired) }
        try script.move()
        #expect(throws: StreamEnd.loginNeeded) { try script.answer(forbidden) }
        script.stream.sendPositions(to: script.outlet)
        #expect(try script.received() == [Reply(id: 0, revision: 12)])
    }

    @Test func keepsUnknownFieldsOfRequestsAndAnswers() throws {
        let script = Script()
        // The key 1, the filter NODELETE, prev_kv, and the unknown field 9.
        let others: [UInt8] = [0x0a, 1, 1, 0x2a, 1, 1, 0x30, 1, 0x48, 7]
        try ([0x0a, 12] + others + [0x38, 5]).lend { try script.stream.request($0, now: 0, to: script.outlet) }
        #expect(script.outlet.requests == [[0x0a, 12] + others + [0x20, 1]])
        try (Reply.created(0, at: 9).bytes + [0x48, 7]).lend { try script.stream.answer($0, now: 0, to: script.outlet) }
        #expect(script.outlet.answers == [Reply.created(5, at: 9).bytes + [0x48, 7]])
    }

    @Test func aLargeAnswerPassesWithTheMemoryOfOneEvent() throws {
        let script = Script()
        try script.ask(.create(key: 1, id: 4))
        try script.answer(.created(0, at: 9))
        var answer = Reply(id: 0, revision: 300)
        answer.events = (10..<210).map { Reply.Event(revision: $0, value: [UInt8](repeating: 7, count: 5_000)) }
        let bytes = answer.bytes
        var most = 0
        for begin in stride(from: 0, to: bytes.count, by: 4_096) {
            let end = min(begin + 4_096, bytes.count)
            try bytes[begin..<end].withUnsafeBytes {
                try script.stream.answer($0, remaining: bytes.count - end, now: 0, to: script.outlet)
            }
            most = max(most, script.stream.bufferedBytes)
        }
        answer.id = 4
        #expect(try script.received().last == answer)
        #expect(most < 6_000)
    }

    @Test func tooManyWatchesEndTheStream() throws {
        let script = Script()
        let large = [0x0a, 0x84, 0x80, 0x40, 0x0a, 0x80, 0x80, 0x40] + [UInt8](repeating: 1, count: 1 << 20)
        for _ in 0..<31 { try large.lend { try script.stream.request($0, now: 0, to: script.outlet) } }
        let end = #expect(throws: StreamEnd.self) {
            try large.lend { try script.stream.request($0, now: 0, to: script.outlet) }
        }
        #expect(end?.code == .resourceExhausted)
    }

    @Test func cutAndRandomBytesEndAtMostTheStream() throws {
        var random = TestSeed.generator()
        let samples = [
            Reply(id: 0, revision: 12, isFragment: true, events: [9, 11, .init(revision: 12, value: [1, 2])]).bytes,
            Reply.denied("no").bytes, Reply.progress(.max).bytes, Reply.created(1, at: .max).bytes,
            Asked.create(key: 1, start: .min, id: .max, notices: true).bytes, Asked.cancel(-1).bytes,
        ]
        var ends = 0
        for round in 0..<3_000 {
            var bytes = samples[round % samples.count]
            if round % 5 == 0 { bytes.removeLast(Int.random(in: 0..<bytes.count, using: &random)) }
            for _ in 0..<round % 4 {
                bytes[Int.random(in: bytes.indices, using: &random)] = UInt8.random(in: 0...255, using: &random)
            }
            let script = Script()
            try script.ask(.create(key: 1), .create(key: 2, start: 3))
            try script.answer(.created(0, at: 9))
            let cut = Int.random(in: 0..<bytes.count, using: &random)
            do {
                try bytes[..<cut].withUnsafeBytes {
                    try script.stream.answer($0, remaining: bytes.count - cut, now: 0, to: script.outlet)
                }
                try bytes[cut...].withUnsafeBytes { try script.stream.answer($0, now: 0, to: script.outlet) }
                #expect(script.outlet.missing == 0)
                try bytes.lend { try script.stream.request($0, now: 0, to: script.outlet) }
            } catch is StreamEnd {
                ends += 1
            }
        }
        #expect((300..<3_000).contains(ends))
    }
}
