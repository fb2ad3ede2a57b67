import Archive
import Etcd
import Model
import Threads

/// `lodestone snapshot diff`: lists the keys that differ between two databases.
struct SnapshotDiffCommand: Command {
    var first = ""
    var second = ""
    var isFailing = false
    var output = OutputFormat.table
    var reading = SnapshotOptions()

    static let name = "snapshot diff"
    static let summary = "List the keys that differ between two snapshots or stored backups"
    static let discussion = """
        The command compares the keys and values at the newest revision of each file. It prints one line per difference:
        "-" for a key that is only in the first file, "+" for a key that is only in the second file, and "~" for a key
        with different values. Values are never shown. The size of the values does not affect the memory use.
        """
    static let operands: [Operand<SnapshotDiffCommand>] = [
        Operand("FIRST", \.first, completing: .files, "Snapshot, or stored object of a backup"),
        Operand("SECOND", \.second, completing: .files, "Snapshot or stored object to compare with"),
    ]
    static let options: [CommandOption<SnapshotDiffCommand>] =
        [
            CommandOption("exit-code", \.isFailing, "Exit with code 3 if there is a difference"),
            CommandOption("output", short: "o", \.output, only: [.table, .json], "Output format"),
        ] + SnapshotOptions.options.map { $0.within(\.reading) }
    static let examples = [
        CommandExample("lodestone snapshot diff before.db after.db", "List the changes between two snapshots."),
        CommandExample(
            "lodestone snapshot diff a.db b.db -o json --exit-code",
            "Print the differences as JSON for a script, with exit code 3 if there are any."),
    ]
    static let exitCodes = [ExitCode.findings]

    var endsWithVerdict: Bool { isFailing }

    func run(in session: Session) async throws -> ExitCode {
        let left = try await reading.open(first, in: session)
        let right = try await reading.open(second, in: session)
        let isJSON = output == .json
        let console = session.console
        if isJSON { try console.write("{\"differences\": [\n") }
        let result = try await BlockingTask.run {
            var counts: [KeyDifference.Kind: Int] = [:]
            var lines: [String] = []
            func flush() throws {
                let ready: [String] = exchange(&lines, with: [])
                try isJSON ? console.write(ready.joined()) : console.print(lines: ready)
            }
            let same = try left.database.differences(to: right.database) { difference in
                let isFirst = counts.isEmpty
                counts[difference.kind, default: 0] += 1
                lines.append(
                    isJSON ? "\(isFirst ? "  " : ", ")\(difference.document.json)\n" : difference.line(console.paint))
                if lines.count == 1000 { try flush() }
            }
            try flush()
            return Result(same: same, counts: counts)
        }
        if isJSON {
            try console.write("], \"summary\": \(result.document.json)}\n")
        } else {
            try console.note(result.sentence)
        }
        return isFailing && !result.counts.isEmpty ? .findings : .success
    }

    /// The number of keys with each kind of difference, and of equal keys.
    private struct Result: Sendable {
        let same: Int
        let counts: [KeyDifference.Kind: Int]

        private func count(_ kind: KeyDifference.Kind) -> Int { counts[kind] ?? 0 }

        var sentence: String {
            "\(count(.onlyInFirst).counted("key")) only in the first file, \(count(.onlyInSecond)) only in the second, "
                + "\(count(.changed)) changed, \(same) equal"
        }

        var document: Value {
            var document: Value = ["same": .integer(Int64(same))]
            for kind in KeyDifference.Kind.allCases { document[kind.rawValue] = .integer(Int64(count(kind))) }
            return document
        }
    }
}

extension KeyDifference {
    fileprivate func line(_ paint: Paint) -> String {
        let text = EtcdKey(key).description
        return switch kind {
        case .onlyInFirst: paint(.red, "- \(text)")
        case .onlyInSecond: paint(.green, "+ \(text)")
        case .changed: paint(.yellow, "~ \(text)")
        }
    }

    /// The difference as JSON.
    ///
    /// A key that is not UTF-8 text is given in base64 too, because its text form is ambiguous.
    fileprivate var document: Value {
        var document: Value = [
            "kind": .string(kind.rawValue), "key": .string(EtcdKey(key).description),
            "modRevision": .integer(modRevision),
            "valueSize": .integer(Int64(valueSize)),
        ]
        if String(validating: key, as: UTF8.self) == nil { document["keyBase64"] = .string(Base64.encode(key)) }
        return document
    }
}
