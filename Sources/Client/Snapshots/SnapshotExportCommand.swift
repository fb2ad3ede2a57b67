import Archive
import Etcd
import Model
import System
import Transport

/// `lodestone snapshot export`: writes the plain snapshot from any stored form.
struct SnapshotExportCommand: Command {
    var file = ""
    var target = ""
    var source: StateOptions = StateOptions()

    static let name = "snapshot export"
    static let summary = "Write the plain snapshot of a backup, a point in time, or a compressed file"
    static let discussion = """
        The result is a file that "etcdctl snapshot restore" and "etcdutl snapshot restore" accept. The command reads
        stored objects of Lodestone's backups and the files of other tools: plain, gzip, zstd and zip. It verifies the
        checksum of the snapshot, and never replaces an existing file.

        FILE can also be the location that "lodestone backup" prints, a directory above it, or ec/NAME for a cluster of
        the controller. A backup's location gives that backup; the others give the latest state. --at-time and
        --at-revision replay the change log up to that point. The revision is not raised.

        The database of a member (member/snap/db) has no checksum. Its data is copied into a new snapshot.
        """
    static let operands: [Operand<SnapshotExportCommand>] = [
        Operand("FILE", \.file, "Snapshot, location of backups, or cluster"),
        Operand("TARGET", \.target, "Path of the new file"),
    ]
    static let options = StateOptions.options.map { $0.within(\SnapshotExportCommand.source) }
    static let examples = [
        CommandExample(
            "lodestone snapshot export --key-file keys.yaml b1/snapshot.db.zst.sealed snapshot.db",
            "Write the plain snapshot of a compressed and encrypted backup."),
        CommandExample(
            "lodestone snapshot export etcd-snapshot-node1-1700000000.zip snapshot.db",
            "Unpack a snapshot of k3s."),
        CommandExample(
            "lodestone snapshot export /var/backups/etcd/default/orders snapshot.db --at-time 2026-11-21T14:00:00Z",
            "Write the state at a point in time, without a controller."),
        CommandExample(
            "lodestone snapshot export ec/orders snapshot.db", "Get the latest state through the controller."),
    ]
    static let exitCodes = [ExitCode.findings, .unreachable]

    func complaint() -> String? { source.complaint }

    func run(in session: Session) async throws -> ExitCode {
        let engine = HTTPEngine()
        defer { engine.shutdown() }
        do {
            let words = file.split(separator: "/").map(String.init)
            let isRecord = words.count == 2 && RegisteredKind.named(words[0])?.kind == EtcdCluster.kind
            if isRecord, !File.exists(session.path(file)) {
                let connection = try await source.connection.connect(in: session)
                try await write(source.feed(of: words[1], connection), session)
            } else if let connection = await clusterConnection(in: session) {
                try await write(source.feed(of: file, connection), session)
            } else if source.namesFile(file, in: session) {
                try await unpack(session)
            } else {
                try await write(try await source.feed(at: file, cluster: nil, engine, in: session), session)
            }
            return .success
        } catch  where SnapshotOptions.isDamage(error) {
            throw CommandFailure("\(error)", code: .findings)
        }
    }

    /// The connection to the controller if FILE does not exist and is the name of a cluster there.
    private func clusterConnection(in session: Session) async -> Connection? {
        // After any error, the command reports the missing file.
        guard !file.contains("/"), !File.exists(session.path(file)), file != "-",
            let connection = try? await source.connection.connect(in: session)
        else { return nil }
        let query = RecordQuery(EtcdCluster.kind, namespace: connection.namespace, name: file)
        return (try? await connection.client.get(query)) == .none ? nil : connection
    }

    private func write(_ feed: @escaping StatePart.Feed, _ session: Session) async throws {
        guard !File.exists(session.path(target)) else {
            throw CommandFailure("\(target) exists already; name a new file")
        }
        let state = try await StateFile.export(feed, to: session.path(target))
        session.result?.add([
            "file": .string(target), "size": .integer(Int64(state.summary.byteCount)),
            "revision": .integer(Int64(state.plan.revision)), "keys": .integer(Int64(state.summary.liveKeys)),
            "backup": .string(state.plan.backup.name),
        ])
        try session.console.print(
            "\(target) is written: \(ByteCount(Int64(state.summary.byteCount)).rounded), revision \(state.plan.revision), "
                + "\(state.summary.liveKeys.counted("key")), from the backup \(state.plan.backup.name)")
        if let end = state.plan.lockedUntil {
            session.result?.add(["lockedUntil": end.encoded])
            try session.console.print("Object lock protects this state until \(end).")
        }
        try session.warn(ofState: state.plan.warnings)
    }

    private func unpack(_ session: Session) async throws {
        let snapshot = try await source.reading.open(file, in: session)
        let plain = try await PlainSnapshot(snapshot, scratch: session.path(source.reading.scratch))
        try await plain.write(to: session.path(target))
        session.result?.add([
            "file": .string(target), "size": .integer(Int64(plain.byteCount)), "sha256": .string("\(plain.sha256)"),
        ])
        try session.console.print(
            "\(target) is written: \(ByteCount(Int64(plain.byteCount)).rounded), SHA-256 \(plain.sha256)")
        for warning in plain.warnings { try session.warnOnce(warning) }
    }
}
