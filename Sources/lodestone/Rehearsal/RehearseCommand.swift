import Client
import Etcd
import Hosts
import Model

/// `lodestone rehearse`: starts a new etcd version on a copy of a member's directory.
struct RehearseCommand: Command {
    var directory: String = ""
    var next: String?
    var current: String?
    var logDirectory: String?
    var place: String = "/var/tmp"
    var v2Deprecation: String?
    var timeout: Duration = .seconds(900)

    static let name: String = "rehearse"
    static let summary: String = "Try a new etcd version on a copy of a member's directory"
    static let discussion: String = """
        Run this command on the machine of a member. It needs no controller, no certificate and no password. The member
        can keep running: its files are only read.

        The command copies the database and the write-ahead log, and starts the current and the new version on them,
        without any network. It compares their keys, revisions and members, and then removes the copies. The new
        version must also accept the command line of the running member. Settings in variables or in a configuration
        file are not tried.

        The exit code is 3 if the new version ends or serves something else, and 1 if the rehearsal could not be made.
        For a Local cluster, use upgrade --rehearse.
        """
    static let operands: [Operand<RehearseCommand>] = [
        Operand("DIRECTORY", \.directory, "Data directory of the member, such as /var/lib/etcd")
    ]
    static let options: [CommandOption<RehearseCommand>] = [
        CommandOption("etcd", \.next, placeholder: "FILE", "Program of the new etcd version"),
        CommandOption(
            "current-etcd", \.current, placeholder: "FILE",
            "Program of the member's version (default: that of the running member)"),
        CommandOption("wal-dir", \.logDirectory, placeholder: "DIRECTORY", "The member's --wal-dir, if it has one"),
        CommandOption("work-dir", \.place, placeholder: "DIRECTORY", "Existing directory for the copies"),
        CommandOption(
            "v2-deprecation", \.v2Deprecation, placeholder: "STAGE", "Value of this flag of etcd for the new version"),
        CommandOption("timeout", \.timeout, "Maximum time for each start of etcd"),
    ]
    static let examples: [CommandExample] = [
        CommandExample(
            "lodestone rehearse /var/lib/etcd --etcd etcd-v3.6.14-linux-amd64/etcd",
            "Try etcd 3.6.14 on the data of a running member."),
        CommandExample(
            "lodestone rehearse /var/lib/etcd --etcd ./etcd --current-etcd /usr/bin/etcd --work-dir /mnt/spare",
            "Use a stopped member, and keep the copies on another disk."),
    ]
    static let exitCodes: [ExitCode] = [.findings]

    func complaint() -> String? { next == nil ? "--etcd FILE is missing: the program of the new version" : nil }

    func run(in session: Session) async throws -> ExitCode {
        do {
            return try await rehearse(in: session)
        } catch  where error is RehearsalError || error is NodeError || error is DatabaseError {
            try Task.checkCancellation()
            throw CommandFailure("the rehearsal was not made: \(error)")
        }
    }

    private func rehearse(in session: Session) async throws -> ExitCode {
        let files: MemberFiles = MemberFiles(in: session.path(directory), logDirectory: logDirectory.map(session.path))
        try files.requirePresent()
        let new: EtcdBinary = try await UpgradeRehearsal.binary(at: session.path(next ?? ""))
        let running: RunningBinary? = current == nil ? try RunningBinary(using: files) : nil
        defer { withExtendedLifetime(running) {} }
        guard let path = current.map(session.path) ?? running?.path else {
            throw CommandFailure(
                "no running etcd was found on \(directory); name the program of the member's version with --current-etcd"
            )
        }
        let old: EtcdBinary = try await UpgradeRehearsal.binary(at: path)
        var rehearsal: UpgradeRehearsal = UpgradeRehearsal(of: files, from: old, to: new, in: session.path(place))
        (rehearsal.v2Deprecation, rehearsal.timeout) = (v2Deprecation, timeout)
        rehearsal.arguments = RunningBinary.arguments(using: files) ?? []
        let outcome: UpgradeRehearsal.Outcome = try await rehearsal.run { try session.console.note($0) }
        session.result?.add(Self.document(of: outcome, from: old, to: new))
        if let obstacle = outcome.obstacle {
            try session.console.print("Failed (\(obstacle.reason.rawValue)): \(obstacle.message).")
            try session.console.print(obstacle.remedy)
            return .findings
        }
        let state: ServedState = outcome.expected
        try session.console.print("Passed: etcd \(new.version) serves the same data as etcd \(old.version).")
        try session.console.print(
            "Revision: \(state.hash.revision), keys: \(state.keys), hash: \(state.hash.hash), members: \(state.members.count)"
        )
        try session.console.note(
            rehearsal.arguments.isEmpty
                ? "the member's flags were not tried, because no running member with flags was found"
                : "the new version accepts the member's command line; variables and configuration files were not tried")
        return .success
    }

    private static func document(of outcome: UpgradeRehearsal.Outcome, from old: EtcdBinary, to new: EtcdBinary)
        -> Value
    {
        let state: ServedState = outcome.expected
        var document: Value = [
            "passed": .bool(outcome.obstacle == nil), "from": .string(old.version), "to": .string(new.version),
            "revision": .integer(state.hash.revision), "keys": .integer(state.keys),
            "hash": .integer(Int64(state.hash.hash)), "members": .array(state.members.map { .string("\($0.id)") }),
        ]
        if let obstacle = outcome.obstacle {
            document["reason"] = .string(obstacle.reason.rawValue)
            document["message"] = .string(obstacle.message)
            document["remedy"] = .string(obstacle.remedy)
        }
        return document
    }
}
