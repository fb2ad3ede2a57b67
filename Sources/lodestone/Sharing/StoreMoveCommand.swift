import Client
import Crypto
import EtcdStore
import Glibc
import Model
import Store
import Transport

/// `lodestone store move`: moves the records between the file of one controller and etcd.
struct StoreMoveCommand: Command {
    var target: StoreChoice.Place?
    var dataDirectory = ".lodestone"
    var secretsKeyFile: String?
    var records = StoreChoice()
    var isDryRun: Bool = false

    static let name = "store move"
    static let summary = "Move the records of a stopped controller to etcd, or back into its file"
    static let discussion = """
        All records move, with their revisions, so that clients notice only the pause. The command compares both sides
        before the controller can use the new place. If it is interrupted, run it again.

        With "--to etcd", machines with "lodestone host" must run the members of all clusters, because other controllers
        cannot reach members of this one. With "--to sqlite", stop all controllers first. The records in etcd stay there
        as a copy that no controller uses.
        """
    static let options: [CommandOption<StoreMoveCommand>] =
        [
            CommandOption("to", \.target, "New place of the records"),
            CommandOption(
                "data-dir", \.dataDirectory, placeholder: "DIRECTORY", environment: "LODESTONE_DATA_DIR",
                "Data directory of the controller"),
            CommandOption(
                "secrets-key-file", \.secretsKeyFile, placeholder: "FILE",
                "File with the keys that encrypt Secrets; DATA-DIR/keys/records.key if not given"),
            CommandOption(
                "dry-run", \.isDryRun, "Check that the controllers have stopped and the clusters allow the move"),
        ] + StoreChoice.memberOptions.map { $0.within(\StoreMoveCommand.records) }
    static let examples = [
        CommandExample(
            "lodestone store move --to etcd --data-dir /var/lib/lodestone --store-endpoints http://10.0.0.1:2379",
            "Move the records to etcd, as the user that runs the controller."),
        CommandExample(
            "lodestone store move --to sqlite --data-dir /var/lib/lodestone --store-endpoints http://10.0.0.1:2379",
            "Return to a single controller."),
    ]

    func complaint() -> String? {
        if target == nil { return "give the new place of the records: --to etcd or --to sqlite" }
        return records.members.endpoints.isEmpty ? "\"--store-endpoints URL\" is missing" : nil
    }

    func run(in session: Session) async throws -> ExitCode {
        umask(0o077)
        func absolute(_ path: String) -> String { path.hasPrefix("/") ? path : "\(session.workingDirectory)/\(path)" }
        let engine = HTTPEngine(name: "store")
        defer { engine.shutdown() }
        var choice = records
        choice.place = .etcd
        guard let log = try choice.log(in: session, command: Self.name, engine: engine) else { return .failure }
        var options = StoreOptions(directory: absolute(dataDirectory))
        options.keyFile = secretsKeyFile.map(absolute)
        let election = LeaderElection(log, name: "")
        try await requireNoController(election)
        guard !isDryRun else { return try await preview(options, log, session) }
        let digest: StoreDigest
        if target == .etcd {
            try await requireMovable(options, log)
            try await election.raiseTerm(to: FormerTerm(in: options.directory).value)
            digest = try await RecordStore.move(options, to: log)
        } else {
            // Without its term, the controller could give no orders after the move.
            let term = try await election.storedTerm() + 1
            digest = try await RecordStore.move(options, from: log)
            try FormerTerm(in: options.directory).store(max(term, session.now().secondsSinceEpoch))
        }
        let place = target == .etcd ? log.name : options.directory
        session.result?.add([
            "place": .string(place), "records": .integer(Int64(digest.records)),
            "revision": .integer(Int64(digest.revision)), "sha256": .string(Hex.encode(digest.bytes)),
        ])
        try session.console.print("\(digest.records.counted("record")) at revision \(digest.revision) are in \(place)")
        try session.console.print("SHA-256 of both sides: \(Hex.encode(digest.bytes))")
        let advice = target == .etcd ? "with --store etcd and the same --store options" : "without --store options"
        try session.console.note("start the controller \(advice)")
        return .success
    }

    private func preview(_ options: StoreOptions, _ log: EtcdCommitLog, _ session: Session) async throws -> ExitCode {
        if target == .etcd {
            guard access("\(options.directory)/store.db", F_OK) == 0 else {
                throw CommandFailure("\(options.directory)/store.db does not exist, so there is nothing to move")
            }
            try await requireMovable(options, log)
        }
        let (from, place): (String, String) =
            target == .etcd ? (options.directory, log.name) : (log.name, options.directory)
        session.result?.add(["place": .string(place)])
        try session.console.print("the records of \(from) would move to \(place) (dry run)")
        try session.console.note("only the move itself compares the records of both sides")
        return .success
    }

    /// Waits until all controllers have stopped; one that was killed holds its lease for some seconds.
    private func requireNoController(_ election: LeaderElection) async throws {
        let end = ContinuousClock.now + LeaderElection.timeToLive * 2
        while let running = try await election.controllers().all.first {
            guard ContinuousClock.now < end else {
                throw CommandFailure(
                    "the controller \"\(running.name)\" still uses the records in \(election.log.name); stop it first")
            }
            try await Task.sleep(for: .milliseconds(200))
        }
    }

    /// Rejects records that several controllers cannot share.
    private func requireMovable(_ options: StoreOptions, _ log: EtcdCommitLog) async throws {
        guard access("\(options.directory)/store.db", F_OK) == 0 else { return }  // The move reports it.
        let store = try await RecordStore.open(options)
        let clusters: [EtcdCluster]
        do {
            clusters = try await store.list(EtcdCluster.self).filter { $0.spec.provider == .local }
        } catch {
            await store.close()
            throw error
        }
        await store.close()
        let id = try await log.clusterID()
        if let cluster = clusters.first(where: { $0.status.clusterID == id }) {
            throw CommandFailure(StoreChoice.objection(to: cluster, at: log.name))
        }
        let here = clusters.filter { cluster in
            (cluster.status.members + cluster.status.learners).contains {
                !$0.peerURL.isEmpty && ["", "local"].contains($0.host)
            }
        }
        guard !here.isEmpty else { return }
        let names = here.prefix(5).map { "\($0.metadata.namespace)/\($0.metadata.name)" }.joined(separator: ", ")
        throw CommandFailure(
            "\(here.count.counted("cluster has", "clusters have")) members on this machine, which other controllers cannot reach: \(names). Start "
                + "the controller with --member-address and an address that other machines reach, let them join with "
                + "\"lodestone host invite\", and run \"lodestone host drain local\"; then stop the controller and run this command again"
        )
    }
}
