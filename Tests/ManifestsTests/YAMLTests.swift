import Glibc
import Manifests
import Model
import TestSupport
import Testing

struct YAMLTests {
    private func value(_ text: String) throws -> Value? { try YAML.documents(Array(text.utf8)).first }

    @Test(
        "Scalars without quotes have the types of YAML 1.2's core schema",
        arguments: [
            ("true", true), ("False", false), ("yes", "yes"), ("on", "on"), ("y", "y"), ("TRUE", true),
            ("tRUE", "tRUE"),
            ("12", 12), ("-12", -12), ("+12", 12), ("0", 0), ("0x1F", 31), ("0o17", 15), ("0b11", "0b11"),
            ("1_000", "1_000"), ("1.5", .double(1.5)), ("1.", .double(1)), (".5", .double(0.5)),
            ("-.5e3", .double(-500)),
            ("1e3", .double(1000)), ("9223372036854775807", 9_223_372_036_854_775_807),
            ("9223372036854775808", .double(9_223_372_036_854_775_808)), ("3.4.23", "3.4.23"), ("1e", "1e"), (".", "."),
            ("+", "+"), ("0x", "0x"), ("1:30", "1:30"), ("2026-01-01", "2026-01-01"), ("'12'", "12"),
            ("\"true\"", "true"), ("!!str 12", "12"), ("! 12", "12"), ("!!float 1", .double(1)), ("''", ""),
            ("|\n a\n b\n", "a\nb\n"), (">\n a\n b\n", "a b\n"), ("[null, ~, Null, ]", [nil, nil, nil]),
            ("a:", ["a": nil]), ("{1: a, true: b}", ["1": "a", "true": "b"]),
        ] as [(String, Value)])
    func coreSchema(text: String, expected: Value) throws {
        #expect(try value(text) == expected)
    }

    @Test("A text in UTF-16 or with byte-order marks gives the same values, with the right line in errors")
    func encodings() throws {
        let text = "a: 1\r\nb: [x]\r\n---\r\n\u{FEFF}c: 2\r\n"
        let expected: [Value] = [["a": 1, "b": ["x"]], ["c": 2]]
        let wide = text.utf16.flatMap { [UInt8($0 & 0xFF), UInt8($0 >> 8)] }
        #expect(try YAML.documents(Array("\u{FEFF}\(text)".utf8)) == expected)
        #expect(try YAML.documents([0xFF, 0xFE] + wide) == expected)
        let wrong = "a: 1\nb: *c\n".utf16.flatMap { [UInt8($0 >> 8), UInt8($0 & 0xFF)] }
        let error = #expect(throws: YAMLError.self) { try YAML.documents([0xFE, 0xFF] + wrong) }
        #expect(error?.line == 2 && error?.message.hasPrefix("the alias *c has no anchor") == true)
        let tab = #expect(throws: YAMLError.self) {
            try YAML.documents([0xFF, 0xFE] + "a:\n\tb: 1".utf8.flatMap { [$0, 0] })
        }
        #expect(tab?.message == "the indentation contains a tab; use spaces")
    }

    @Test(
        "JSON records without a mark between them are separate documents",
        arguments: [
            ("{\"a\": 1}\n{\"a\": 2}\n", 2), ("{\"a\": 1}{\"a\": 2}", 2),
            ("{\n\"a\": 1\n}  {\n\"a\": 2\n}\n{\"a\": 3}", 3),
            ("\n{\"a\": 1}\r\n\r\n\t{\"a\": 2}", 2), ("{\"a\": 1}\n---\n{\"a\": 2}", 2),
            ("{\"a\": 1, \"b\": \"}\\\"{\"}", 1),
            ("{\"a\": 1, \"b\": [{}, {}]}", 1),
            ("{\"a\":1,\"b\":true}\n{\"a\":2,\"b\":null}\n{\"a\":3,\"b\":-1.5E+3}\n", 3),
            ("{a: 1} # {\n", 1),
        ])
    func jsonRecords(text: String, count: Int64) throws {
        let documents = try YAML.documents(Array(text.utf8))
        #expect(documents.map { $0["a"] } == (1...count).map { .integer($0) })
    }

    @Test(
        "Characters that JSON escapes as surrogate pairs are read in every record",
        arguments: [
            (#"{"a":"\ud83d\ude80"}{"a":"x\uD83D\uDE80\ud83d\ude80y"}"#, ["\u{1F680}", "x\u{1F680}\u{1F680}y"]),
            (#"{"a":"\\ud83d"}{"a":"\\\ud83d\ude80"}"#, [#"\ud83d"#, "\\\u{1F680}"]),
            // The first escape sequence is at the distance of a pair from the beginning.
            (#"{"abc\"defghi":1,"a":"x"}"#, ["x"]), (#"{"a":"\"\u0041bcd"}"#, ["\"Abcd"]),
        ] as [(String, [String])])
    func surrogates(text: String, expected: [String]) throws {
        #expect(try YAML.documents(Array(text.utf8)).compactMap { $0["a"]?.string } == expected)
    }

    @Test("Errors in JSON records have the right line")
    func linesOfJSONRecords() {
        for (text, line) in [
            ("{\n\"a\": 1\n}\n{\n\"a\": 2,\n\"a\": 3\n}", 6), ("{\n\"a\": 1\n}{\n\"a\": 2,\n\"a\": 3\n}", 5),
            ("{\n\"a\": 1\n}{\n\"a\": 2\n}\n{\n\"a\": 2,\n\"a\": 3\n}", 8),
        ] {
            let error = #expect(throws: YAMLError.self) { try YAML.documents(Array(text.utf8)) }
            #expect(error?.line == line, "\(text)")
        }
    }

    @Test("The tag !!binary gives the text that its base64 contains")
    func binary() throws {
        #expect(try value("a: !!binary |\n  c2Vj\n  cmV0\n") == ["a": "secret"])
        for text in ["a: !!binary secret", "a: !!binary /w=="] {
            let error = #expect(throws: YAMLError.self) { try value(text) }
            #expect(error?.message.contains("!!binary") == true && error?.message.hasPrefix("a: ") == true)
        }
    }

    @Test("A document whose aliases expand to billions of values is rejected quickly", .timeLimit(.minutes(5)))
    func billionLaughs() {
        var text = "a0: &a0 [x, x, x, x, x, x, x, x, x, x]\n"
        for level in 1...12 {
            text +=
                "a\(level): &a\(level) [" + Array(repeating: "*a\(level - 1)", count: 10).joined(separator: ", ")
                + "]\n"
        }
        #expect(throws: YAMLError.self) { try value(text) }
    }

    @Test("Aliases that repeat a long text are rejected, as values and as field names", arguments: ["*b", "{*b : 1}"])
    func longAliases(use: String) throws {
        func text(_ count: Int) -> String {
            "a: &b \"\(String(repeating: "x", count: 10_000))\"\n" + (0..<count).map { "k\($0): \(use)\n" }.joined()
        }
        #expect(try value(text(100))?.members?.count == 101)
        let error = #expect(throws: YAMLError.self) { try value(text(110)) }
        #expect(error?.message == "the aliases expand to more than 1 MiB; write the values without aliases")
    }

    /// Texts that can make a reader use much time or memory for their length.
    private enum Hostile: String, CaseIterable {
        case lists, objects, namedObjects, dashes, questions, longList, longText, longSequence, spaces, aliasLadder
        case deepDuplicates

        private static let longItems = String(repeating: String(repeating: "a", count: 199) + ",", count: 10_000)

        var text: String {
            switch self {
            case .lists: String(repeating: "[", count: 1_000_000)
            case .objects: String(repeating: "{", count: 1_000_000)
            case .namedObjects: String(repeating: "{a: ", count: 200_000)
            case .dashes: String(repeating: "- ", count: 500_000)
            case .questions: String(repeating: "? ", count: 500_000)
            case .longList: "[" + (Soak.isLong ? String(repeating: "a,", count: 1_000_000) : Self.longItems) + "]"
            case .longText: "a: " + String(repeating: "x", count: 2_000_000)
            case .longSequence: String(repeating: "- \n", count: Soak.rounds(20_000, long: 500_000)) + "["
            case .spaces: String(repeating: " ", count: 17 << 20)
            case .aliasLadder: "a: &a0 x\n" + (1...120).map { "b\($0): &a\($0) [*a\($0 - 1)]\n" }.joined()
            case .deepDuplicates:
                String(repeating: "{a: ", count: 90) + "{"
                    + String(repeating: "a,", count: Soak.rounds(5_000, long: 400_000)) + "}"
                    + String(repeating: "}", count: 90)
            }
        }
    }

    @Test("Malicious documents are rejected quickly", .timeLimit(.minutes(5)), arguments: Hostile.allCases)
    private func hostile(shape: Hostile) {
        #expect(throws: YAMLError.self) { try value(shape.text) }
    }

    @Test("The time to read an object grows linearly with its number of fields", .timeLimit(.minutes(5)))
    func manyFields() throws {
        /// The processor time of this thread, which other work does not lengthen.
        func work(for count: Int) throws -> Int {
            let text = (0..<count).map { "f\($0): 1\n" }.joined()
            var (start, end) = (timespec(), timespec())
            clock_gettime(CLOCK_THREAD_CPUTIME_ID, &start)
            #expect(try value(text)?.members?.count == count)
            clock_gettime(CLOCK_THREAD_CPUTIME_ID, &end)
            return (end.tv_sec - start.tv_sec) * 1_000_000_000 + end.tv_nsec - start.tv_nsec
        }
        let count = Soak.rounds(20_000, long: 80_000)
        // Twenty times the fields would take 400 times the work if it grew with the square.
        #expect(try work(for: count) < 100 * work(for: count / 20))
    }

    @Test(
        "Values are written in the style of kubectl",
        arguments: [
            (
                ["a": "text", "b": [1, "2", true, "true"], "c": [:], "d": []],
                "a: text\nb:\n- 1\n- \"2\"\n- true\n- \"true\"\nc: {}\nd: []\n"
            ),
            ([["name": "a", "x": nil], ["name": "b c"]], "- name: a\n  x: null\n- name: b c\n"),
            (["a": ["b": [["c": ["d": "e"]]]]], "a:\n  b:\n  - c:\n      d: e\n"),
            (
                ["pem": "one\n  two\n\nthree\n", "key": "x\ny"],
                "pem: |\n  one\n    two\n\n  three\nkey: |-\n  x\n  y\n"
            ),
            (
                ["v": "3.4.23", "t": "2026-01-01T00:00:00Z", "u": "http://127.0.0.1:2379", "w": "a: b", "n": "no"],
                "v: \"3.4.23\"\nt: \"2026-01-01T00:00:00Z\"\nu: http://127.0.0.1:2379\nw: \"a: b\"\n\"n\": \"no\"\n"
            ),
            ([[[1, 2], [3]]], "- - - 1\n    - 2\n  - - 3\n"),
            ("", "\"\"\n"), ("keeps\n\n", "|+\n  keeps\n\n"), (.double(1), "1.0\n"), ("#a", "\"#a\"\n"),
            ("a #b", "\"a #b\"\n"),
            ("tab\there", "\"tab\\there\"\n"), ("\u{85}\u{2028}\u{1}", "\"\\N\\L\\x01\"\n"),
        ] as [(Value, String)])
    func written(value: Value, expected: String) throws {
        #expect(value.yaml == expected)
        #expect(try self.value(expected) == value)
    }

    @Test("Written values are read back unchanged", arguments: 0..<UInt64(Soak.rounds(8, long: 40)))
    func roundTrip(seed: UInt64) throws {
        var random = SeededRandom(seed: seed)
        for _ in 0..<50 {
            let original = RandomValue.value(depth: 4, &random)
            let text = original.yaml
            #expect(try value("x: 1\n---\n" + text) == ["x": 1])
            let read = try YAML.documents(Array(text.utf8))
            #expect(read.first ?? .null == original, "\(text)")
            let inside: Value = ["list": [original, original], "last": original]
            #expect(try value(inside.yaml) == inside, "\(inside.yaml)")
        }
    }
}

/// Random values of every type, with many texts that are difficult to write in YAML.
enum RandomValue {
    private static let pieces = [
        "a", "b", "Z", "0", "1", "9", ".", "-", "+", ":", ": ", " ", "  ", "#", " #", "\n", "\n\n", "\t", "\r", "\"",
        "'",
        "\\", "{", "}", "[", "]", ",", "&", "*", "!", "|", ">", "%", "@", "`", "?", "~", "---", "...", "\u{0}",
        "\u{7F}",
        "\u{85}", "\u{A0}", "\u{2028}", "\u{FEFF}", "é", "日", "\u{1F600}", "e\u{301}", "true", "null", "yes", "0x1",
        "1e5",
        "\u{FFFE}", "\u{10FFFF}", "<<", "=", "\r\n", "- ", "? ",
    ]

    static func value(depth: Int, _ random: inout SeededRandom) -> Value {
        switch Int.random(in: 0..<(depth > 0 ? 10 : 7), using: &random) {
        case 0: return .null
        case 1: return .bool(Bool.random(using: &random))
        case 2: return .integer(Int64(bitPattern: random.next()) >> Int64.random(in: 0..<64, using: &random))
        case 3:
            return .double(
                Double(Int64(bitPattern: random.next()))
                    * [1e-300, 1e-9, 0.5, 1, 1e80].randomElement(using: &random, or: 1))
        case 4, 5, 6: return .string(text(&random))
        case 7: return .array((0..<Int.random(in: 0..<5, using: &random)).map { _ in value(depth: depth - 1, &random) })
        default:
            var members = Value.Members()
            for _ in 0..<Int.random(in: 0..<5, using: &random) {
                var key = text(&random)
                if Int.random(in: 0..<20, using: &random) == 0 { key += String(repeating: "k", count: 1100) }
                members[key] = value(depth: depth - 1, &random)
            }
            return .object(members)
        }
    }

    private static func text(_ random: inout SeededRandom) -> String {
        (0..<Int.random(in: 0..<8, using: &random)).map { _ in pieces.randomElement(using: &random, or: "") }.joined()
    }
}

extension Array {
    fileprivate func randomElement(using random: inout SeededRandom, or fallback: Element) -> Element {
        randomElement(using: &random) ?? fallback
    }
}
