import Model
import Testing

@testable import Client

/// The rules that all commands share; a new command must follow them or be listed here with its reason.
struct GrammarTests {
    /// The commands that change no record, no cluster and no existing file.
    private static let reading: Set<String> = [
        "convert", "get", "describe", "watch", "endpoints", "diff", "events", "explain", "logs", "keys", "value",
        "changes", "logs analyze", "alarm list", "backup list", "backup key new", "migrate list", "migrate watch",
        "rollout list", "rollout status", "snapshot inspect", "snapshot save", "snapshot verify", "snapshot diff",
        "snapshot export", "report", "status", "top", "ui", "inspect", "wait", "check", "advise", "advisories",
        "diagnose", "host list", "budget", "versions", "etcd list", "controller list", "token list", "context list",
        "context show", "completion", "version", "check disk",
    ]

    /// The commands whose time limit is for no work of the controller: they only wait, or work in their own process.
    private static let foreground: Set<String> = ["wait", "migrate watch", "check"]

    private static let shapes = Program.clientCommands.map { CommandShape($0) }

    @Test("Every command that changes something has --dry-run and takes --yes and -y")
    func changes() {
        #expect(Self.reading.isSubset(of: Self.shapes.map(\.name)))
        for command in Self.shapes {
            let changes = !Self.reading.contains(command.name)
            #expect(command.options.contains { $0.name == "dry-run" } == changes, "\(command.name)")
            #expect(command.options.contains { $0.name == "yes" && $0.short == "y" } == changes, "\(command.name)")
        }
    }

    @Test("Every command with a result takes -o json and -o jsonpath")
    func results() async {
        for command in Self.shapes where command.name != "completion" {
            for format in ["json", "jsonpath={.kind}"] {
                // The parser stops at the first mistake, so it has accepted the format if it names the next word.
                let session = TestSession()
                #expect(await session.run("\(command.name) -o \(format) --nonsense") == .usage)
                #expect(session.errors.hasPrefix("error: unknown option --nonsense"), "\(session.errors)")
            }
        }
    }

    @Test("Every command that waits for the controller has --wait and --timeout")
    func waiting() {
        for command in Self.shapes where !Self.foreground.contains(command.name) {
            let names = command.options.map(\.name)
            #expect(names.contains("wait") == names.contains("timeout"), "\(command.name)")
        }
    }

    @Test("No command has an option or a letter twice")
    func unique() {
        for command in Self.shapes {
            let (names, letters) = (command.options.map(\.name), command.options.compactMap(\.short))
            #expect(Set(names).count == names.count && Set(letters).count == letters.count, "\(command.name)")
        }
    }

    @Test("Every argument for a cluster reads NAME and ec/NAME alike")
    func clusters() throws {
        var compared = 0
        for command in Program.clientCommands { compared += try compareExamples(of: command) }
        #expect(compared > 50, "\(compared)")
    }

    /// Checks the declarations, and returns the number of examples that name a cluster.
    private func compareExamples<Root: Command>(of command: Root.Type) throws -> Int {
        let accepted: [ArgumentSource] = [.records(EtcdCluster.kind), .newRecord(EtcdCluster.kind), .targets]
        for operand in Root.operands where operand.placeholder.contains("CLUSTER") {
            #expect(accepted.contains(operand.source), "\(Root.name) \(operand.placeholder)")
        }
        // With `targets` the command asks the controller; `FirstWordsTests` runs those.
        guard let first = Root.operands.first, accepted.dropLast().contains(first.source) else { return 0 }
        let start = "lodestone \(Root.name) "
        func parse(_ words: [String]) throws -> Invocation<Root> {
            try #require(try CommandParser<Root>.parse(words, environment: [:]))
        }
        var count = 0
        for example in Root.examples where example.line.hasPrefix(start) && !example.line.contains(/[|>'"$]/) {
            let words = example.line.dropFirst(start.count).split(separator: " ").map(String.init)
            // The result of reading a time depends on the clock.
            guard words[0].first?.isLetter == true, !"\(try parse(words).command)".contains("PastTime(") else {
                continue
            }
            let plain = try parse(words)
            for kind in ["ec", "etcdcluster", "clusters"] {
                let line = ["\(kind)/\(words[0])"] + words.dropFirst()
                let other = try parse(line)
                #expect("\(other.command)" == "\(plain.command)", "\(example.line)")
            }
            count += 1
        }
        return count
    }

    @Test(
        "Only the kind of the argument is removed from a name",
        arguments: [
            ("ec/a", "a"), ("EtcdCluster/a", "a"), ("a", "a"), ("ec", "ec"), ("eb/a", "eb/a"), ("ec/", "ec/"),
            ("ec/a/b", "ec/a/b"), ("team/a", "team/a"),
        ])
    func prefixes(text: String, name: String) {
        #expect(RecordName.bare(text, of: EtcdCluster.kind) == name)
    }
}
