import Etcd
import Model
import TestSupport
import Testing

@testable import Traffic

struct AnswerEditTests {
    static func list(_ urls: [String]) -> [UInt8] {
        var writer = ProtobufWriter()
        writer.message(1) { $0.uint64(1, 77) }
        for urls in [urls, []] {
            writer.message(2) {
                $0.string(3, "http://peer")
                for url in urls { $0.string(4, url) }
                $0.bool(5, true)
            }
        }
        return writer.bytes
    }

    static func answer(_ text: String) -> [UInt8] {
        var writer = ProtobufWriter()
        writer.message(1) { $0.uint64(4, 3) }
        writer.string(2, text)
        writer.int64(3, 4_096)
        return writer.bytes
    }

    @Test func aListOfMembersLeadsToTheGateway() {
        let edited = Self.list(["http://a", "http://b", "http://c"]).lend {
            AnswerEdits.members($0, fields: 2...2, endpoints: ["https://g1", "https://g2"])
        }
        #expect(edited == Self.list(["https://g1", "https://g2"]))
    }

    @Test(arguments: [("3.5.30", "3.5.9"), ("3.4.23", "3.4.23"), ("3.5.9-rc.1", "3.5.9-rc.1"), ("", "")])
    func aStatusShowsTheLowestVersion(own: String, shown: String) {
        #expect(Self.answer(own).lend { AnswerEdits.status($0, lowest: EtcdVersion(3, 5, 9)) } == Self.answer(shown))
    }

    @Test func aLoginGetsItsMark() {
        let edited = Self.answer("abc.7").lend { answer in
            [0x0a, 1, 65, 0x12, 1, 66].lend { AnswerEdits.login(answer, request: $0) { $0 + $1 } }
        }
        #expect(edited == Self.answer("abc.7A"))
    }

    @Test(arguments: [
        ("abc.7~c~75~p", true, "abc.7"), ("abc.7~c~75~p", false, "expired.0"), ("abc.7", false, "expired.0"),
        ("Bearer abc.7~c~~p", true, "Bearer abc.7"), ("a.b.c~c~75~p", false, "a.b.c"), ("a.b.c", false, "a.b.c"),
        ("nonsense", false, "nonsense"), ("~~~~~", false, "~~~~~"), ("", false, ""),
    ])
    func aMemberGetsNoTokenThatHangs(token: String, isOwn: Bool, sent: String) {
        #expect(MarkedToken([UInt8](token.utf8)).forMember(isOwn: isOwn) == [UInt8](sent.utf8))
    }

    @Test func cutAndRandomBytesAreNotEdited() {
        var random = TestSeed.generator()
        var unread = 0
        for round in 0..<2_000 {
            var bytes = round % 2 == 0 ? Self.list(["http://a"]) : Self.answer("Bearer 3.5~c~75~p")
            bytes[Int.random(in: bytes.indices, using: &random)] = UInt8.random(in: 0...255, using: &random)
            if round % 3 == 0 { bytes.removeLast(Int.random(in: 0...bytes.count, using: &random)) }
            bytes.lend { message in
                _ = AnswerEdits.members(message, fields: 2...3, endpoints: ["g"])
                _ = AnswerEdits.status(message, lowest: EtcdVersion(3, 4, 0))
                let login = AnswerEdits.login(message, request: message) { token, _ in
                    MarkedToken(token).forMember(isOwn: false)
                }
                if login == nil { unread += 1 }
            }
        }
        #expect((200..<1_800).contains(unread))
    }
}
