import Model
import Transport

/// `lodestone logs`: shows the logs of a Local cluster's members.
struct LogsCommand: Command {
    var cluster = ""
    var member: String?
    var gateway: String?
    var follows = false
    var since: PastTime?
    var tail: Int?
    var isRaw = false
    var connection = ConnectionOptions()

    static let name = "logs"
    static let summary = "Show the logs of a cluster's members, sorted by time"
    static let discussion = """
        Without MEMBER the lines of all members are merged. At most the newest 8 MiB of each member are shown, also from
        before its last start. Values and credentials are replaced by "[removed]". Only Local clusters have logs here. To
        find slow requests and elections in logs, use "lodestone logs analyze".
        """
    static let operands: [Operand<LogsCommand>] = [
        Operand("CLUSTER", \.cluster, completing: .records(EtcdCluster.kind), "Name of the EtcdCluster"),
        Operand("MEMBER", \.member, "Name of a member; all if not given"),
    ]
    static let options: [CommandOption<LogsCommand>] =
        [
            CommandOption(
                "gateway", \.gateway, placeholder: "NAME", "Show the logs of this gateway's instances, not the members'"
            ),
            CommandOption("follow", short: "f", \.follows, "Show new lines until interrupted"),
            CommandOption("since", \.since, "Time of the oldest line, or its age, such as 10m"),
            CommandOption("tail", \.tail, placeholder: "NUMBER", "Number of newest lines; all if not given"),
            CommandOption("raw", \.isRaw, "Print the lines as etcd wrote them"),
        ] + ConnectionOptions.options.map { $0.within(\.connection) }
    static let examples = [
        CommandExample("lodestone logs orders --since 10m", "Show the last ten minutes of all members."),
        CommandExample("lodestone logs orders orders-1 -f --tail 20", "Follow one member."),
        CommandExample("lodestone logs orders --gateway orders", "Show the logs of the cluster's gateway."),
    ]
    static let exitCodes = [ExitCode.unreachable]

    func complaint() -> String? {
        if let tail, tail < 0 { return "--tail: \(tail) is not a number of lines" }
        if let since, since.age < .seconds(1) { return "--since: use a time of at least 1s ago, such as 10m" }
        return nil
    }

    func run(in session: Session) async throws -> ExitCode {
        let connection = try await connection.connect(in: session)
        let query = RecordQuery(EtcdCluster.kind, namespace: connection.namespace, name: cluster)
        let parameters: [(String, String?)] = [
            ("member", member), ("gateway", gateway), ("follow", follows ? "true" : nil),
            ("tailLines", tail.map { "\($0)" }),
            ("sinceSeconds", since.map { "\($0.age.components.seconds)" }),
        ]
        let stream = try await connection.client.open(
            query.path + "/log", parameters.compactMap { name, value in value.map { (name, $0) } })
        session.result?.beginStream()
        var rest: [UInt8] = []
        let chunks = stream.makeAsyncIterator()
        while let chunk = try await Self.next(of: chunks) {
            rest += chunk
            guard let end = rest.lastIndex(of: UInt8(ascii: "\n")) else { continue }
            for line in rest[..<end].split(separator: UInt8(ascii: "\n")) {
                let text = String(decoding: line, as: UTF8.self)
                try session.result?.stream(LogText.document(text, member: member))
                try session.console.print(
                    isRaw
                        ? LogText.raw(text, hasName: member == nil)
                        : LogText.text(text, hasName: member == nil, session.console.paint))
            }
            rest.removeSubrange(...end)
        }
        try Task.checkCancellation()
        guard !follows else {
            // The controller ends this response when it stops, or when the user may no longer read logs.
            throw CommandFailure(
                "the controller ended the connection, so new lines are not shown; run the command again",
                code: .unreachable)
        }
        return .success
    }

    /// The next bytes of the logs that the controller sends; nil at their end.
    static func next(of chunks: HTTPClientStream.Iterator) async throws -> [UInt8]? {
        do throws(HTTPClientError) {
            return try await chunks.next()
        } catch {
            guard error.kind != .cancelled else { throw CancellationError() }
            throw CommandFailure("the connection to the controller ended: \(error)", code: .unreachable)
        }
    }
}

/// A line of etcd's log as people read it: time, member, level, message and values.
enum LogText {
    /// The line as etcd wrote it, without the member's name that stands before it.
    static func raw(_ line: String, hasName: Bool) -> String {
        guard hasName, let space = line.firstIndex(of: " ") else { return line }
        return String(line[line.index(after: space)...])
    }

    /// The line for scripts: its member, and etcd's `entry`, or the `text` of a line that is not JSON.
    static func document(_ line: String, member: String?) -> Value {
        let text: String = raw(line, hasName: member == nil)
        let name: Value = .string(member ?? String(line.prefix { $0 != " " }))
        guard let entry = try? Value(json: text), entry.members != nil else {
            return ["member": name, "text": .string(text)]
        }
        return ["member": name, "entry": entry]
    }

    /// The line as text; unchanged if it is not in etcd's JSON format.
    static func text(_ line: String, hasName: Bool, _ paint: Paint) -> String {
        let start =
            hasName ? line.firstIndex(of: " ").map { line.index(after: $0) } ?? line.startIndex : line.startIndex
        guard let members = (try? Value(json: String(line[start...])))?.members, let time = members["ts"]?.string,
            let message = members["msg"]?.string
        else { return line }
        let level = members["level"]?.string ?? ""
        let values = members.filter { !["ts", "msg", "level", "caller"].contains($0.key) }.map { name, value in
            "\(name)=\(value.string.map { $0.contains(" ") ? Value.string($0).json : $0 } ?? value.json)"
        }
        let style: Paint.Style? =
            switch level {
            case "error", "fatal", "panic", "dpanic": .red
            case "warn": .yellow
            default: nil
            }
        let head = "\(time) \(line[..<start])\(style.map { paint($0, level) } ?? level) \(message)"
        return values.isEmpty ? head : "\(head) \(paint(.dim, values.joined(separator: " ")))"
    }
}
