import Etcd
import Model
import TestSupport
import Testing

@testable import Traffic

@Suite struct JSONTranslationTests {
    private func messages(_ path: String, _ text: [UInt8], piece: Int = 5) throws -> [[UInt8]] {
        var reader = JSONRequestReader(try #require(JSONRoute(path: path)))
        var messages: [[UInt8]] = []
        for start in stride(from: 0, to: text.count, by: piece) {
            try text[start..<min(text.count, start + piece)].withUnsafeBytes { all in
                var input = all
                while let message = try reader.next(from: &input) { messages.append(message) }
            }
        }
        return messages
    }

    /// The JSON of an answer; nil if the answer is broken or cut.
    private func json(_ path: String, _ body: [UInt8], piece: Int) throws -> String? {
        var (writer, text) = (JSONAnswerWriter(try #require(JSONRoute(path: path))), [UInt8]())
        for start in stride(from: 0, to: body.count, by: piece) {
            let part = body[start..<min(body.count, start + piece)]
            guard part.withUnsafeBytes({ writer.write($0, to: &text) }) else { return nil }
        }
        return writer.isBetweenMessages ? String(decoding: text, as: UTF8.self) : nil
    }

    @Test func everyMethodThatEtcdServesAsJSONHasARoute() {
        let without = Set(EtcdMethod.allCases).subtracting(JSONRoute.declarations.map(\.method))
        #expect(without == [.rangeStream, .healthCheck, .healthWatch, .unknown])
    }

    @Test func everyDeclaredFieldAndRouteIsUnderstood() {
        for (declaration, layout) in zip(MessageLayout.declarations, MessageLayout.all) {
            #expect(layout.fields.count == declaration.fields.split(separator: ",").count, "\(declaration.name)")
        }
        for row in JSONRoute.declarations { #expect(JSONRoute(path: "/v3beta/" + row.path)?.method == row.method) }
        for path in ["/v2/kv/put", "/v3//kv/put", "/v3/kv/put/", "v3/kv/put"] { #expect(JSONRoute(path: path) == nil) }
    }

    @Test func aSequenceOfObjectsBecomesMessages() throws {
        let text = #" {"key":"YQ==","rangeEnd":"Yg","limit":"7","x":["}\"\\"],"revision":null}"# + "\n{}"
        let expected = [SampleRequest.range("a", to: "b", limit: 7).message, []].map(SampleRequest.framed)
        #expect(try messages("/v3/kv/range", Array(text.utf8)) == expected)
        let largest = SampleRequest.framed(SampleRequest(.moveLeader) { $0.uint64(1, .max) }.message)
        #expect(try messages("/v3/cluster/member/remove", Array(#"{"ID":18446744073709551615}"#.utf8)) == [largest])
    }

    @Test func anEmptyRangeEndIsLeftOut() throws {
        for (path, text) in [
            ("/v3/kv/range", #"{"key":"YQ=="_}"#), ("/v3/kv/deleterange", #"{"key":"YQ=="_}"#),
            ("/v3/watch", #"{"create_request":{"key":"YQ=="_}}"#),
            ("/v3/kv/txn", #"{"compare":[{"key":"YQ=="_}],"success":[{"request_range":{"key":"YQ=="_}}]}"#),
        ] {
            let (empty, absent) = (text.replacing("_}", with: #","range_end":""}"#), text.replacing("_}", with: "}"))
            #expect(try messages(path, Array(empty.utf8)) == messages(path, Array(absent.utf8)), "\(path)")
        }
    }

    @Test func aWrongRequestIsRejectedWithItsCause() {
        let cases = [
            (#"{"key":"f!o"}"#, "key must be a string in base64"), (#"{"limit":1.5}"#, "limit must be a whole number"),
            (#"{"sort_order":"UP"}"#, "sort_order must be one of NONE"), ("[]", "the request is not a JSON object"),
            (#"{"key":}"#, "the request is not valid JSON"),
            (#"{"x":["# + String(repeating: "0,", count: 70000), "etcdserver: request is too large"),
        ]
        for (text, start) in cases {
            let refusal = #expect(throws: WebRefusal.self) {
                try messages("/v3/kv/range", Array(text.utf8), piece: 999)
            }
            #expect(refusal?.message.hasPrefix(start) == true, "\(String(describing: refusal))")
        }
    }

    @Test(arguments: [1, 3, 1000]) func answersAreTranslatedWhereverTheBytesAreCut(piece: Int) throws {
        let range = SampleRequest.framed(SampleRequest.rangeAnswer(keys: 2, count: 3, valueBytes: 1))
        #expect(
            try json("/v3/kv/range", range, piece: piece)
                == #"{"header":{"cluster_id":"18446744073709551615","revision":"77"},"kvs":[{"key":"a2V5MA==","#
                + #""version":"9","value":"IA=="},{"key":"a2V5MQ==","version":"9","value":"IA=="}],"more":true,"#
                + #""count":"3"}"#)
        let watch = SampleRequest(.watch) { writer in
            writer.string(6, "a\"b")
            writer.string(9, "unknown")
            writer.message(11) { $0.int64(1, 1) }
        }
        #expect(
            try json("/v3/watch", SampleRequest.framed(watch.message) + SampleRequest.framed([]), piece: piece)
                == #"{"result":{"cancel_reason":"a\"b","events":[{"type":"DELETE"}]}}"# + "\n" + #"{"result":{}}"#
                + "\n")
        #expect(try json("/v3/kv/range", Array(range.dropLast()), piece: piece) == nil)
    }

    /// An object with some fields of a layout, of which a few have a value of the wrong type or size.
    private func object(_ layout: Int, depth: Int, _ random: inout SeededRandom) -> String {
        let odd = ["null", "[]", "{}", "[null]", "1e999", "-0.0", "1.5", "-9223372036854775809", #""\ud800""#, #""=""#]
        var members: [String] = []
        for field in MessageLayout.all[layout].fields where depth < 5 && Bool.random(using: &random) {
            var value =
                switch field.content {
                case .int64, .uint64, .uint32, .choice: String(random.next() as UInt64 >> 1)
                case .bool: "true"
                case .string, .bytes: #""YQ==""#
                case .message(let inner): object(inner, depth: depth + 1, &random)
                }
            if field.isRepeated { value = "[\(value),\(value)]" }
            if Int.random(in: 0..<8, using: &random) == 0 { value = odd[Int.random(in: odd.indices, using: &random)] }
            members.append("\"\(field.name)\":\(value)")
        }
        return "{" + members.joined(separator: ",") + "}"
    }

    @Test func everyRouteTranslatesOrRefusesRandomMessages() throws {
        var random = TestSeed.generator()
        var (requests, answers) = (0, 0)
        for round in 0..<Soak.rounds(400, long: 100_000) {
            let path = "/v3/" + JSONRoute.declarations[round % JSONRoute.declarations.count].path
            let route = try #require(JSONRoute(path: path))
            let text = Array(object(route.request, depth: 0, &random).utf8)
            guard var body = (try? messages(path, text, piece: 1 + round % 50))?.first else { continue }
            requests += 1
            // As an answer, a request has fields of the wrong types and numbers.
            if round % 2 == 0 { body[Int.random(in: body.indices, using: &random)] = random.next() }
            guard let answer = try json(path, body, piece: 1 + round % 7) else { continue }
            answers += 1
            #expect(try json(path, body, piece: body.count) == answer)
            do {
                _ = try Value(json: answer)
            } catch {
                // Unlike etcd, such an answer can repeat a field that is no list.
                #expect("\(error)".contains("twice"), "\(path): \(answer)")
            }
        }
        #expect(requests > 100 && answers > 20)
    }

    @Test func damagedBytesGiveTheSameResultInPiecesAsWhole() throws {
        var random = TestSeed.generator()
        let answer = SampleRequest.framed(SampleRequest.rangeAnswer(keys: 2, count: 3, valueBytes: 2))
        let request = Array(
            #"{"compare":[{"target":"MOD","key":"YQ==","mod_revision":0}],"success":[{"request_put":{"key":"YQ=="}}]}"#
                .utf8)
        for round in 0..<Soak.rounds(600, long: 100_000) {
            var (bytes, text) = (answer, request)
            bytes[Int.random(in: bytes.indices, using: &random)] = random.next()
            #expect(try json("/v3/kv/range", bytes, piece: 1000) == json("/v3/kv/range", bytes, piece: 1 + round % 7))
            text[Int.random(in: text.indices, using: &random)] = request[round % request.count]
            let whole = try? messages("/v3/kv/txn", text, piece: 1000)
            #expect(whole == (try? messages("/v3/kv/txn", text, piece: 1 + round % 7)))
            for body in whole ?? [] { #expect(body.withUnsafeBytes { RequestSummary(.txn, body: $0).isReadable }) }
        }
    }
}
