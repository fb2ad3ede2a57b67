import Model
import TestSupport
import Testing

@testable import Etcd
@testable import Transport

/// The readers of the API v2 get generated answers; a trap ends the test program.
struct GeneratedV2AnswerTests {
    private static let indexes = ["0", "1", "1000", "\(MemberNumbers.largestRevision)"]
    private static let impossible = [
        "-1", "\(1 << 62)", "\(Int64.max)", "\(UInt64.max)", "\(Int64.min)", "1e308", "0.5",
    ]
    private static let times = [
        "2026-11-21T05:00:00.123456789Z", "1685-01-01T00:00:00Z", "2255-01-01T00:00:00-99:99", "9999-12-31T23:59:60Z",
    ]
    private static let keys = ["", "/", "//", "/a", "/a/_b/", "_", #"/\ufffd"#, #"/\ud800"#, #"/\u0000/.."#]
    private static let dates = [
        "Sat, 21 Nov 2026 17:09:43 GMT", "Thu, 00 Jan 1970 00:00:00 GMT", "Sat, 60 Dec 2200 60:60:60 GMT",
        "Saturday, 21-Nov-99 17:09:43 GMT", "Sat Nov 21 17:09:43 \(Int64.max)",
    ]

    private struct Generator {
        var random = TestSeed.generator()

        mutating func below(_ limit: Int) -> Int { Int.random(in: 0..<limit, using: &random) }

        mutating func one(of texts: [String]) -> String { texts[below(texts.count)] }

        mutating func number() -> String { one(of: below(8) == 0 ? impossible + ["null", "[]", "\"7\""] : indexes) }

        mutating func node(depth: Int) -> String {
            let children = (0..<below(depth + 1)).map { _ in node(depth: depth - 1) }
            let fields = [
                #""key":"\#(one(of: keys))""#, #""value":"\#(one(of: keys))""#, #""dir":true"#,
                #""modifiedIndex":\#(number())"#, #""expiration":"\#(one(of: times))""#,
                #""nodes":[\#(children.joined(separator: ","))]"#,
            ]
            return "{\(fields.filter { _ in below(3) > 0 }.joined(separator: ","))}"
        }

        /// One text in four gets a wrong byte.
        mutating func bytes(_ text: String) -> [UInt8] {
            var bytes = Array(text.utf8)
            if below(4) == 0 { bytes[below(bytes.count)] = UInt8(below(256)) }
            return bytes
        }
    }

    private static func all(_ node: EtcdV2Node) -> [EtcdV2Node] { [node] + node.children.flatMap(all) }

    @Test("A generated answer is refused, or its indexes and times can be computed with")
    func generated() {
        var (generator, accepted) = (Generator(), 0)
        let (clock, now) = (EtcdV2Clock(), Timestamp(secondsSinceEpoch: 1_800_000_000))
        let rounds = Soak.rounds(400, long: 200_000)
        for _ in 0..<rounds {
            let date = generator.bytes(generator.one(of: Self.dates))
            if let moment = EtcdV2Clock.moment(httpDate: String(decoding: date, as: UTF8.self)) {
                clock.observe(moment, sent: now, received: now)
                #expect((moment...moment + .seconds(1)).contains(now + clock.offset))
            }
            let body = generator.bytes(
                """
                {"action":"\(generator.one(of: ["set", "expire", "delete", "get"]))","errorCode":\(generator.number()),
                "node":\(generator.node(depth: 2)),"prevNode":\(generator.node(depth: 0))}
                """)
            #expect(EtcdV2Error(status: 400, body: body, endpoint: "m").code != .disabled)
            guard let document = try? Value(json: body), let event = EtcdV2Event(document) else { continue }
            accepted += 1
            for node in Self.all(event.node) {
                #expect(node.modifiedIndex <= MemberNumbers.largestRevision)
                #expect((node.path.hiddenRoots + [node.path.parent]).allSatisfy { $0.contains(node.path) })
                if let end = node.expiration { #expect((end - now > Duration.zero) == (end > now)) }
            }
        }
        #expect(accepted > rounds / 20 && accepted < rounds)
    }

    @Test("An impossible index is refused, in the header and in a node", arguments: indexes + impossible)
    func index(text: String) throws {
        let head = HTTPClientHead(status: 200, headers: [("X-Etcd-Index", text), ("X-Etcd-Cluster-Id", "7")])
        let node = (try? Value(json: Array(#"{"modifiedIndex":\#(text)}"#.utf8))).flatMap { EtcdV2Node($0) }
        let expected = Self.indexes.contains(text) ? UInt64(text) : nil
        #expect(EtcdV2Head(head)?.index == expected && node?.modifiedIndex == expected)
    }
}
