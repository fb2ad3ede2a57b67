import Archive
import Etcd
import Model
import Threads

/// Restores from a snapshot file on the client's machine.
extension RestoreCommand {
    /// A verified snapshot on this machine, with what the record needs to know of it.
    struct LocalSnapshot: Sendable {
        let plain: PlainSnapshot
        let spec: SentSnapshotSpec
        let summary: DatabaseSummary
    }

    /// The size of one request; the controller accepts at most 4 MiB.
    private static let pieceSize = 1 << 20
    /// How long the controller may be unreachable before the command fails.
    private static let patience = Duration.seconds(60)

    /// Unpacks and verifies a file before anything is created.
    func snapshot(_ file: String, in session: Session) async throws -> LocalSnapshot {
        let opened = try await reading.open(file, in: session)
        let plain = try await PlainSnapshot(opened, scratch: session.path(reading.scratch))
        for warning in plain.warnings { try session.warnOnce(warning) }
        let summary = try await BlockingTask.run { try opened.database.summary() }
        var spec = SentSnapshotSpec()
        spec.name = file == "-" ? "stdin" : file.split(separator: "/").last.map(String.init) ?? file
        spec.size = Int64(plain.byteCount)
        spec.sha256 = plain.sha256
        return LocalSnapshot(plain: plain, spec: spec, summary: summary)
    }

    /// The installed version that fits the data best: the newest patch release of its minor version, else the next newer
    /// one.
    static func fittingVersion(for old: EtcdVersion?, among installed: [String]) -> String? {
        let known = installed.compactMap { text in EtcdVersion(text).map { (text: text, version: $0) } }
        let fitting = known.filter { candidate in
            old.map { ($0.major, $0.minor) <= (candidate.version.major, candidate.version.minor) } ?? true
        }
        guard let least = fitting.map(\.version).min() else { return nil }
        return fitting.filter { ($0.version.major, $0.version.minor) == (least.major, least.minor) }
            .max { $0.version < $1.version }?.text
    }

    /// Chooses the etcd version if the user did not.
    func chosenVersion(for snapshot: LocalSnapshot, _ connection: Connection) async throws -> String {
        if let version { return version }
        let installed = try await connection.client.etcdVersions()
        let own: EtcdVersion? = snapshot.summary.clusterVersion.flatMap { EtcdVersion($0) }
        if let version = Self.fittingVersion(for: own, among: installed) { return version }
        let old = own.map { "etcd \($0.major).\($0.minor) or newer" } ?? "etcd"
        throw CommandFailure(
            "\(snapshot.spec.name) needs \(old), which is not installed on the controller's machine (installed: "
                + "\(installed.isEmpty ? "none" : installed.joined(separator: ", "))); install it in a directory of "
                + "\"lodestone controller --etcd-dir\"")
    }

    /// Creates the record, or finds the one of an earlier run whose transfer was interrupted.
    func create(_ document: Value, _ query: RecordQuery, for snapshot: LocalSnapshot?, _ connection: Connection)
        async throws -> Value
    {
        do {
            return try await connection.client.create(document, query)
        } catch let error as APIError where error.isAlreadyExists {
            guard let snapshot else { throw error }
            let found = try await connection.client.get(query)
            guard try EtcdCluster(answer: found).spec.restore?.snapshot?.sha256 == snapshot.spec.sha256 else {
                throw error
            }
            return found
        }
    }

    /// Sends the snapshot, and continues an interrupted transfer where it stopped.
    func send(_ snapshot: LocalSnapshot, _ query: RecordQuery, _ connection: Connection, _ session: Session)
        async throws
    {
        let total = snapshot.plain.byteCount
        var progress = RestoreProgressLine(console: session.console)
        var position = 0
        var unreachableSince: ContinuousClock.Instant?
        while position < total {
            let piece = try await snapshot.plain.bytes(at: position, Self.pieceSize)
            do {
                position = try await connection.client.send(snapshot: piece, at: position, query)
                unreachableSince = nil
            } catch let error as APIError where error.isTemporary {
                let since = unreachableSince ?? .now
                unreachableSince = since
                guard ContinuousClock.now - since < Self.patience else { throw error }
                try await Task.sleep(for: .seconds(1))
            }
            try progress.show(
                "Sending", Int64(position * 100 / total),
                "\(ByteCount(Int64(position)).rounded) of \(ByteCount(Int64(total)).rounded)")
        }
        try progress.finish()
    }
}
