import HTTP2
import Model
import TestSupport
import Testing
import Traffic
import Transport

@testable import Gateway

@Suite struct DecisionTests {
    static let now: Int64 = 1000 * .second

    /// A member with the ID `id` that names `leader`, and last served `ago` seconds ago.
    static func member(
        _ id: MemberID, leader: MemberID = 1, term: UInt64 = 5, _ health: MemberView.Health = .up,
        isDrained: Bool = false,
        ago: Int64 = 0
    ) -> MemberView {
        MemberView(
            health: health, id: id, leader: leader, term: term, hasLeader: leader != 0, isDrained: isDrained,
            servedAt: now - ago * .second)
    }

    @Test func routes() {
        let m = Self.member
        func up(_ id: MemberID, leader: MemberID = 1, term: UInt64 = 5, ago: Int64 = 0) -> MemberView {
            m(id, leader, term, .up, false, ago)
        }
        let unknown = MemberView(health: .up, hasLeader: true, servedAt: Self.now)
        // The members for a write, a serializable range, a status and a balanced range.
        let cases: [(String, [MemberView], [Int?])] = [
            ("healthy", [up(2), up(1), up(3)], [1, 1, 1, 0]),
            ("one member", [up(1)], [0, 0, 0, 0]),
            ("drained follower", [m(2, 1, 5, .up, true, 0), up(1), up(3)], [1, 1, 1, 2]),
            ("drained leader", [m(1, 1, 5, .up, true, 0), up(2), up(3)], [1, 1, 1, 1]),
            ("all drained", [m(1, 1, 5, .up, true, 0)], [nil, nil, nil, nil]),
            ("leader just lost", [m(1, 1, 5, .down, false, 1), up(2), up(3)], [nil, nil, 1, nil]),
            ("leader out of reach", [m(1, 1, 5, .down, false, 4), up(2), up(3)], [1, 1, 1, 1]),
            ("former leader", [up(1), up(2, leader: 3, term: 6), up(3, leader: 3, term: 6)], [2, 2, 2, 1]),
            ("election", [up(1, leader: 0, ago: 1), up(2, leader: 0, ago: 1)], [nil, nil, 0, nil]),
            ("no quorum", [m(1, 1, 5, .down, false, 9), up(2, leader: 0, ago: 8)], [nil, 1, 1, nil]),
            ("overloaded", [m(1, 1, 5, .slow, false, 9)], [0, 0, 0, 0]),
            ("status denied", [MemberView(), unknown, unknown], [1, 1, 1, 1]),
            ("no member", [MemberView(), MemberView()], [nil, nil, nil, nil]),
        ]
        for (name, members, expected) in cases {
            let routes = Routes(members, now: Self.now)
            let found = [CallKind.write, .serializableRange, .inspection].map {
                routes.member(for: $0, routing: .leader, turn: 0)
            }
            #expect(found + [routes.member(for: .range, routing: .balanced, turn: 0)] == expected, "\(name)")
            #expect(routes.isLeaderless == (name == "no quorum"), "\(name)")
        }
    }

    @Test func aRemovalGoesToAMemberThatStays() {
        let three = Routes([Self.member(1), Self.member(2), Self.member(3)], now: Self.now)
        #expect((0..<3).map(three.member(removing:)) == [1, 0, 0])
        let drained = Routes([Self.member(1, isDrained: true), Self.member(2), Self.member(3)], now: Self.now)
        #expect((0..<3).map(drained.member(removing:)) == [1, 2, 1])
        #expect(Routes([Self.member(1)], now: Self.now).member(removing: 0) == 0)
    }

    @Test func balancedRoutingSpreadsOnlyLinearizableRangesAndWatches() {
        let routes = Routes([Self.member(1), Self.member(2), Self.member(3)], now: Self.now)
        for kind in CallKind.allCases {
            let members = Set((0..<4).map { routes.member(for: kind, routing: .balanced, turn: $0) })
            #expect(members == (kind == .range || kind == .watch ? [1, 2] : [0]), "\(kind)")
        }
    }

    @Test func kinds() {
        let cases: [(EtcdMethod, isWrite: Bool, CallKind)] = [
            (.range, false, .range), (.txn, false, .range), (.txn, true, .write), (.unknown, true, .write),
            (.leaseGrant, true, .write), (.compact, true, .write), (.alarm, true, .write), (.alarm, false, .proposal),
            (.authenticate, true, .proposal), (.userAdd, true, .write), (.leaseTimeToLive, false, .read),
            (.lock, true, .blockingWrite), (.leaseKeepAlive, true, .stream), (.snapshot, false, .inspection),
        ]
        for (method, isWrite, kind) in cases {
            #expect(CallKind(method, isWrite: isWrite, isSerializable: false) == kind, "\(method)")
        }
        #expect(CallKind(.range, isWrite: false, isSerializable: true) == .serializableRange)
    }

    @Test func aWriteThatWasSentIsNeverRepeated() {
        let changed = CallStatus.unavailable("etcdserver: leader changed")
        for kind in CallKind.allCases {
            let decide = { Repetition(after: $0, of: kind, hasAnswered: $1) }
            #expect(decide(.unsent, false) == .again)
            #expect(decide(.broken, false) == (kind.isWrite ? .end(.unknownResult) : .again))
            #expect((decide(.broken, true) == .again) == kind.isStream)
            #expect(
                (Repetition(after: .broken, of: kind, hasAnswered: false, hasBroken: true) == .again) == kind.isStream)
            for status in [changed, .noLeader, CallStatus(.unknown, "raft: stopped")] {
                #expect(decide(.answered(status), false) == (kind.isWrite ? .end(status) : .again))
            }
            for status in [
                .deadlineExceeded, .tooManyRequests, CallStatus.unavailable("etcdserver: request timed out"),
            ] {
                #expect(decide(.answered(status), false) == .end(status))
            }
        }
    }

    @Test func aHoldEndsByItselfUntilItIsSealed() {
        func order(_ id: String) -> GatewayOrder {
            var order = GatewayOrder(.hold, id: id)
            order.duration = .seconds(10)
            return order
        }
        var pauses = Pauses(seal: nil)
        var refusals = [pauses.seal("a"), pauses.beginHold(order("a"), now: 0)]
        #expect(CallKind.allCases.filter(pauses.stops) == [.write, .blockingWrite])
        refusals.append(pauses.beginHold(order("a"), now: 9 * .second))
        pauses.expire(now: 10 * .second)
        refusals += [pauses.beginHold(order("a"), now: 11 * .second), pauses.seal("a")]
        #expect(pauses.hold?.phase == .expired && !pauses.stops(.write))
        refusals += [pauses.beginHold(order("b"), now: 0), pauses.beginHold(order("a"), now: 0), pauses.seal("b")]
        pauses.expire(now: .max - 1)
        pauses.release("c")
        refusals.append(pauses.beginHold(order("d"), now: 0))
        #expect(CallKind.allCases.allSatisfy(pauses.stops))
        pauses.release("b")
        // The release of "c" has overtaken its hold.
        refusals.append(pauses.beginHold(order("c"), now: 0))
        #expect(pauses.hold?.phase == .released && !CallKind.allCases.contains(where: pauses.stops))
        #expect(refusals.map { $0 != nil } == [true, false, false, false, true, false, true, false, true, true])
        #expect(Pauses(seal: "b").isSealed)
    }

    @Test func aDrainIsReplacedAndExpires() {
        var order = GatewayOrder(.drain, id: "d")
        (order.members, order.holdsWrites) = (["m1"], true)
        var pauses = Pauses(seal: nil)
        pauses.beginDrain(order, now: 0)
        #expect(CallKind.allCases.filter(pauses.stops) == [.proposal, .write, .blockingWrite])
        order.holdsWrites = false
        pauses.beginDrain(order, now: 30 * .second)
        pauses.expire(now: 60 * .second)
        #expect(pauses.drained == ["m1"] && !pauses.stops(.write))
        pauses.expire(now: 90 * .second)
        #expect(pauses.drained.isEmpty && pauses.drain?.phase == .expired)
    }

    @Test(arguments: [(1, 2, "s", false), (2, 2, "s", false), (3, 3, nil, true)] as [(Int64, Int64, String?, Bool)])
    func onlyALaterClusterEndsASeal(sent: Int64, used: Int64, seal: String?, isSwitch: Bool) {
        var (present, wanted) = (GatewayConfiguration(), GatewayConfiguration())
        (present.cluster.epoch, present.seal) = (2, "s")
        (wanted.cluster.epoch, wanted.routing) = (sent, .balanced)
        let result = present.followed(by: wanted)
        #expect(result.next.cluster.epoch == used && result.next.seal == seal && result.isSwitch == isSwitch)
        #expect(result.next.routing == .balanced)
    }

    @Test func timeouts() {
        func read(_ text: [UInt8]) -> Int64? { text.withUnsafeBytes(CallTimeout.nanoseconds) }
        let cases: [(String, Int64?)] = [
            ("5S", 5 * .second), ("250m", 250 * .millisecond), ("7u", 7000), ("0n", 0), ("2M", 120 * .second),
            ("", nil), ("S", nil), ("5", nil), ("5s", nil), ("-5S", nil), ("123456789S", nil),
        ]
        for (text, expected) in cases { #expect(read(Array(text.utf8)) == expected, "\(text)") }
        var random = TestSeed.generator()
        let letters = Array("0123456789999999HMSmun-\0".utf8)
        for _ in 0..<2000 {
            let text = (0..<Int.random(in: 0...10, using: &random)).compactMap { _ in
                letters.randomElement(using: &random)
            }
            guard let time = read(text) else { continue }
            #expect(read(Array(CallTimeout.text(time).utf8)) ?? -1 >= time)
        }
    }

    @Test func noSpellingHidesAKnownMethod() {
        let cases: [(String, Int?)] = [
            ("/etcdserverpb.KV/Range", nil), ("/etcdserverpb.KV/Later", nil), ("other.Service/Method", 12),
            ("/etcdserverpb.KV/Range?", 12), ("/etcdserverpb.KV/%52ange", 12),
        ]
        for (path, code) in cases {
            var head = CallHead()
            HTTP2Headers([(":path", path)]).each { head.read(name: $0, value: $1) }
            head.end()
            #expect(head.refusal?.code.rawValue == code, "\(path)")
        }
    }

    @Test func commonNames() {
        let cases: [(String, [String])] = [
            ("CN=alice,O=operators", ["alice"]), ("O=gateway", []), ("", []), (#"O=a\,CN=root"#, []),
            (#"CN=a\,b\\,O=c"#, [#"a,b\"#]), ("O=a+CN=root", ["root"]), ("CN=a,CN=b", ["a", "b"]),
        ]
        for (subject, names) in cases { #expect(Credentials.commonNames(in: subject) == names, "\(subject)") }
    }
}
