import Archive
import Etcd
import Glibc
import Model
import NodeReading
import Observers
import Transport

/// `lodestone snapshot save`: saves and verifies a snapshot of one member.
struct SnapshotSaveCommand: Command {
    var file = ""
    var members = MemberOptions()

    static let name = "snapshot save"
    static let summary = "Save a verified snapshot of one member, without a controller"
    static let discussion = """
        The file equals that of "etcdctl snapshot save". The command checks its SHA-256, reads it completely and shows
        its figures. It never replaces an existing file.

        \(MemberOptions.discussion)
        """
    static let operands: [Operand<SnapshotSaveCommand>] = [Operand("FILE", \.file, "Path of the new file")]
    static let options = MemberOptions.options.map { $0.within(\SnapshotSaveCommand.members) }
    static let examples = [
        CommandExample(
            "lodestone snapshot save --endpoints http://127.0.0.1:2379 snapshot.db", "Save the data of a member.")
    ]
    static let exitCodes = [ExitCode.findings, .unreachable]

    func complaint() -> String? { members.endpoints.count > 1 ? Self.needsOne : members.complaint() }

    private static let needsOne: String = "name the member to read with one \"--endpoints http://HOST:PORT\""

    func run(in session: Session) async throws -> ExitCode {
        let members = try members.resolved(in: session, command: Self.name)
        // Of the members that a distribution names, any one will do.
        guard members.endpoints.count == 1 || members.distribution.isGiven else {
            throw UsageError(Self.needsOne, command: Self.name)
        }
        let target = try members.target(in: session, command: Self.name)
        let path = session.path(file)
        guard access(path, F_OK) != 0 else { throw CommandFailure("\(file) exists already; name a new file") }
        let engine = HTTPEngine()
        defer { engine.shutdown() }
        let figures: SnapshotFigures
        do {
            let client = try MemberFinder(engine: engine).client(for: target.endpoints[0], of: target)
            let version = try await client.status(timeout: .seconds(10)).version
            let snapshot = try await client.snapshot()
            defer { snapshot.cancel() }
            figures = try await SnapshotDownload(
                to: path, from: "the snapshot of \(target.endpoints[0])", isBackup: true
            ).receive(snapshot, etcdVersion: version) { _, _ in }
        } catch let error as EtcdError {
            throw CommandFailure("\(error)", code: .unreachable)
        } catch  where SnapshotOptions.isDamage(error) {
            throw CommandFailure("\(error)", code: .findings)
        }
        session.result?.add([
            "file": .string(file), "size": .integer(Int64(figures.size)),
            "revision": .integer(Int64(figures.content.revision)), "keys": .integer(Int64(figures.content.liveKeys)),
            "hashKV": .integer(Int64(figures.content.hashKV)),
        ])
        try session.console.print(
            "\(file) is saved and verified: revision \(figures.content.revision), \(figures.content.liveKeys.counted("key")), "
                + "HashKV \(figures.content.hashKV), \(ByteCount(figures.size).rounded)")
        try await TokenCheck(server: members.installed?.server, target: target).run(in: session, makesBackups: true)
        return .success
    }
}
