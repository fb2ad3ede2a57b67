import KeyText
import Model

/// `lodestone value`: shows the value of a key.
struct ValueCommand: Command {
    enum Output: String, OptionValue, CaseIterable {
        /// A Kubernetes object or a JSON document as YAML.
        case yaml
        /// The same as JSON.
        case json
        /// The stored bytes, unchanged.
        case raw
        /// The stored bytes in hexadecimal.
        case hex

        var format: KeyFormat {
            switch self {
            case .yaml: .yaml
            case .json: .json
            case .raw, .hex: .raw
            }
        }
    }

    var cluster = ""
    var key = ""
    var output: Output?
    var revision: Int?
    var showsHistory = false
    var isRevealed = false
    var past: PastOptions = PastOptions()
    var connection = ConnectionOptions()

    static let name = "value"
    static let summary = "Show the value of a key"
    static let discussion = """
        Objects that Kubernetes stores are decoded. Without --output, documents are YAML, text is shown as it is, and
        other values are in hexadecimal.

        --at-time, --at-revision and --from-backup show a value of the past. The controller reads it from the backups and
        the change log, also after a compaction and while the cluster is down. --history continues there too, past
        deletions; with one of these options it lists the versions up to that point.

        The values of Kubernetes' Secrets are masked. --reveal shows them, and needs the right "reveal" on
        etcdclusters/values. All other values need "get" on etcdclusters/values, which the role viewer does not have. The
        audit log contains each read value's key.
        """
    static let operands: [Operand<ValueCommand>] = [
        Operand("CLUSTER", \.cluster, completing: .records(EtcdCluster.kind), "Name of the EtcdCluster"),
        Operand("KEY", \.key, "Key, in the form in which \"lodestone keys\" prints it"),
    ]
    static let options: [CommandOption<ValueCommand>] =
        [
            CommandOption("output", short: "o", \.output, "Output format"),
            CommandOption("revision", \.revision, placeholder: "NUMBER", "Revision to read; the latest if not given"),
            CommandOption("history", \.showsHistory, "List the stored versions of the key, also of a deleted one"),
            CommandOption("reveal", \.isRevealed, "Show the values of Kubernetes' Secrets"),
        ] + PastOptions.options.map { $0.within(\.past) } + ConnectionOptions.options.map { $0.within(\.connection) }
    static let examples = [
        CommandExample("lodestone value orders /registry/pods/default/web-0", "Show a Pod as YAML."),
        CommandExample("lodestone value orders /app/limits --history", "List the revisions at which a key changed."),
        CommandExample(
            "lodestone value orders /app/limits --revision 4120 -o raw", "Print an earlier value, unchanged."),
        CommandExample("lodestone value orders /app/limits --at-time 2h", "Show the value of two hours ago."),
    ]
    static let exitCodes = [ExitCode.unreachable]

    func complaint() -> String? {
        if let revision, revision < 1 { return "--revision: \(revision) is not a revision" }
        if showsHistory, output?.format == .raw { return "--history lists revisions; use -o json or -o yaml" }
        if revision != nil, past.point != nil { return PastOptions.revisionComplaint }
        return past.complaint
    }

    func run(in session: Session) async throws -> ExitCode {
        let point = past.point
        let connection = try await (point == nil && !showsHistory ? connection : connection.forBackups).connect(
            in: session)
        let query = RecordQuery(EtcdCluster.kind, namespace: connection.namespace, name: cluster)
        let key = EtcdKey(argument: key)
        var part = try await connection.client.value(
            of: key, in: query, as: showsHistory ? nil : output?.format, revision: revision.map { Int64($0) },
            history: showsHistory ? 50 : 0, isRevealed: isRevealed, past: point)
        if showsHistory { return try showHistory(part, in: session) }
        try part.source?.announce(in: session)
        guard !part.isMasked || part.text != nil || part.bytes != nil else {
            throw CommandFailure("the value of \(key.argument) is masked because it is a Secret; show it with --reveal")
        }
        // Long values arrive in parts, all of the same revision.
        let isHex = output == .hex || output == nil && part.bytes != nil
        var (position, rest): (Int, [UInt8]) = (0, [])
        while true {
            if isHex {
                // Only the last line can have less than 16 bytes.
                rest += part.content
                let bytes = Array(rest.prefix(part.next == nil ? rest.count : rest.count / 16 * 16))
                try session.console.print(lines: HexDump.lines(of: bytes, from: position))
                rest.removeFirst(bytes.count)
                position += bytes.count
            } else {
                try session.console.write(bytes: part.content)
            }
            guard let next = part.next else { break }
            part = try await connection.client.value(
                of: key, in: query, as: part.format, from: next, revision: point == nil ? part.revision : nil,
                isRevealed: isRevealed, past: part.source?.point)
        }
        // On a terminal the prompt begins on its own line.
        if session.console.isTerminal, !isHex, let last = part.content.last, last != UInt8(ascii: "\n") {
            try session.console.print()
        }
        if part.size == 0 { try session.console.note("the value is empty") }
        if part.isMasked { try session.console.note("the values are masked because this is a Secret; see --reveal") }
        return .success
    }

    private func showHistory(_ content: KeyContent, in session: Session) throws -> ExitCode {
        let console: Console = session.console
        var versions = content.history
        if let deleted = content.deleteRevision, versions.first?.modRevision != deleted {
            var deletion = KeyVersion(version: 0, modRevision: deleted)
            deletion.isDeleted = true
            versions.insert(deletion, at: 0)
        }
        let hasTimes = versions.contains { $0.time != nil }
        var table = TextTable(["VERSION", "REVISION"] + (hasTimes ? ["TIME"] : []), rightAligned: [0, 1])
        for version in versions {
            let time = hasTimes ? [version.time.map { "\($0.wholeSeconds)" } ?? ""] : []
            let number = version.version == 0 ? "deleted" : "\(version.version)"
            table.add(([number, "\(version.modRevision)"] + time).map { .init($0) })
        }
        if let output {
            let format: OutputFormat = output == .json ? .json : .yaml
            try console.write(format.text(of: ["history": .array(versions.map { $0.encoded })]))
        } else {
            for line in table.lines(console.paint) { try console.print(line) }
        }
        if !content.historyEnd.isEmpty { try console.note(content.historyEnd) }
        try session.warn(ofState: content.source?.warnings ?? [])
        return .success
    }
}

extension KeyContent {
    /// The bytes of this part.
    fileprivate var content: [UInt8] { text.map { Array($0.utf8) } ?? bytes.flatMap(Base64.decode) ?? [] }
}
