@testable import Client
import Model
import Testing

/// A command with an option of every kind.
private struct Example: Command, Equatable {
    enum Colour: String, OptionValue, CaseIterable { case red, green, blue }

    var kind = ""
    var rest: [String] = []
    var isWide = false
    var waits = true
    var count = 3
    var limit: Duration?
    var colour = Colour.red
    var files: [String] = []
    var group = Group()

    struct Group: Sendable, Equatable {
        var namespace: String?
        static let options: [CommandOption<Group>] = [
            CommandOption("namespace", short: "n", \.namespace, environment: "EXAMPLE_NAMESPACE", "The namespace")
        ]
    }

    static let name = "example"
    static let summary = "does nothing"
    static let operands: [Operand<Example>] = [
        Operand("KIND", \.kind, "The kind"), Operand("REST", \.rest, "The rest"),
    ]
    static let options: [CommandOption<Example>] =
        [
            CommandOption("wide", short: "w", \.isWide, "Whether it is wide"),
            CommandOption("wait", \.waits, "Whether to wait"),
            CommandOption("count", short: "c", \.count, environment: "EXAMPLE_COUNT", "How many"),
            CommandOption("limit", \.limit, "How long"),
            CommandOption("colour", \.colour, implied: .blue, "Which colour"),
            CommandOption("file", short: "f", \.files, placeholder: "FILE", "Which files"),
        ] + Group.options.map { $0.within(\.group) }
    static let examples: [CommandExample] = []

    func complaint() -> String? { count == 13 ? "13 is an unlucky number" : nil }
    func run(in session: Session) async throws -> ExitCode { .success }
}

struct CommandParserTests {
    private func parse(_ line: String, _ environment: [String: String] = [:]) throws(UsageError) -> Example? {
        try CommandParser<Example>.parse(line.split(separator: " ").map(String.init), environment: environment)?.command
    }

    private func example(_ change: (inout Example) -> Void) -> Example {
        var example = Example()
        example.kind = "k"
        change(&example)
        return example
    }

    @Test("Options are accepted in every form and at every place")
    func forms() throws {
        let cases: [(String, (inout Example) -> Void)] = [
            ("k", { _ in }), ("k a b", { $0.rest = ["a", "b"] }),
            ("--wide k a", { ($0.isWide, $0.rest) = (true, ["a"]) }),
            ("k --wide=false", { _ in }), ("k --wait=false", { $0.waits = false }), ("k --wait", { _ in }),
            ("k --count 5", { $0.count = 5 }), ("k --count=5", { $0.count = 5 }), ("-c 5 k", { $0.count = 5 }),
            ("-c5 k", { $0.count = 5 }), ("-c=5 k", { $0.count = 5 }),
            ("-wc5 k", { ($0.isWide, $0.count) = (true, 5) }),
            ("k --count 5 --count 6", { $0.count = 6 }), ("k --count -5", { $0.count = -5 }),
            ("k --limit 1m30s", { $0.limit = .seconds(90) }), ("k --colour", { $0.colour = .blue }),
            ("k --colour=green", { $0.colour = .green }), ("--colour k", { $0.colour = .blue }),
            ("k -f a -f b,c", { $0.files = ["a", "b", "c"] }), ("k -f -", { $0.files = ["-"] }),
            ("k -n x", { $0.group.namespace = "x" }),
            ("k -- --wide -c", { $0.rest = ["--wide", "-c"] }), ("k -- --help", { $0.rest = ["--help"] }),
            ("k -", { $0.rest = ["-"] }),
        ]
        for (line, change) in cases {
            #expect(try parse(line) == example(change), "\(line)")
        }
        let spaced = try CommandParser<Example>.parse(["k", "-f", "a, b ,c", "-f", " d"], environment: [:])
        #expect(spaced?.command.files == ["a", "b", "c", " d"])
    }

    @Test("An empty argument is a mistake, unless the argument may be empty")
    func emptyArgument() throws {
        #expect(throws: UsageError.self) { try CommandParser<Example>.parse([""], environment: [:]) }
        let keys = try CommandParser<KeysCommand>.parse(["orders", ""], environment: [:])
        #expect(keys?.command.prefix == "")
        #expect(throws: UsageError.self) { try CommandParser<KeysCommand>.parse(["", "a"], environment: [:]) }
    }

    @Test("An empty option is a mistake, unless an empty text is a value", arguments: ["", ","])
    func emptyOption(text: String) throws {
        #expect(throws: UsageError.self) { try CommandParser<Example>.parse(["k", "-f", text], environment: [:]) }
        #expect(throws: UsageError.self) {
            try CommandParser<ReportCommand>.parse(["--cluster=\(text)"], environment: [:])
        }
        #expect(throws: UsageError("-n is empty; perhaps a variable in the command has no value", command: "example")) {
            try CommandParser<Example>.parse(["k", "-n", ""], environment: [:])
        }
        let all = try CommandParser<ReportCommand>.parse(["-l", ""], environment: [:])
        #expect(all?.command.labels == "")
    }

    @Test("An environment variable sets an option that the command line does not set")
    func environment() throws {
        let environment = ["EXAMPLE_COUNT": "8", "EXAMPLE_NAMESPACE": "e"]
        #expect(try parse("k", environment) == example { ($0.count, $0.group.namespace) = (8, "e") })
        #expect(try parse("k -c 9 -n y", environment) == example { ($0.count, $0.group.namespace) = (9, "y") })
        #expect(try parse("k", ["EXAMPLE_COUNT": ""]) == example { _ in })
        #expect(
            throws: UsageError(
                "environment variable EXAMPLE_COUNT: \"many\" is not valid; use a whole number",
                command: "example")
        ) { try parse("k", ["EXAMPLE_COUNT": "many"]) }
    }

    @Test(
        "--help or -h anywhere before -- shows the help",
        arguments: ["--help", "-h", "k --help", "k --nonsense -h"])
    func help(line: String) throws {
        #expect(try parse(line) == nil)
    }

    @Test(
        "An invalid command line is refused with the problem and its remedy",
        arguments: [
            ("", "KIND is missing: the kind"),
            ("k --wid", "unknown option --wid for \"lodestone example\"; did you mean --wide?"),
            ("k --frobnicate", "unknown option --frobnicate for \"lodestone example\""),
            ("k -x", "unknown option -x for \"lodestone example\""),
            (
                "k –x", "\"–x\" begins with a character that looks like \"-\"; type \"-\" or \"--\" yourself"
            ),
            (
                "k —wide", "\"—wide\" begins with a character that looks like \"-\"; type \"-\" or \"--\" yourself"
            ),
            ("k -wx", "unknown option -x for \"lodestone example\""),
            ("k --count", "--count needs a value: how many"), ("k -c", "-c needs a value: how many"),
            ("k --count x", "--count: \"x\" is not valid; use a whole number"),
            ("k -c=", "-c: \"\" is not valid; use a whole number"),
            ("k --limit 30", "--limit: \"30\" is not valid; did you mean \"30s\"?"),
            ("k --limit soon", "--limit: \"soon\" is not valid; use a duration such as 30s, 5m or 1h30m"),
            ("k --colour=pink", "--colour: \"pink\" is not valid; use one of red, green, blue"),
            ("k --wide=perhaps", "--wide: \"perhaps\" is not valid; use true or false"),
            ("k --count 13", "13 is an unlucky number"), ("k --=5", "unknown option -- for \"lodestone example\""),
        ])
    func mistakes(line: String, message: String) {
        #expect(throws: UsageError(message, command: "example")) { try parse(line) }
    }
}
