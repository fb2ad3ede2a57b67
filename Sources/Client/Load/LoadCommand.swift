import Etcd
import Model
import Observers
import Transport

/// `lodestone load`: writes sample keys into a cluster.
struct LoadCommand: Command {
    var cluster: String?
    var keys = 10_000
    var valueBytes = 1024
    var seed = 1
    var prefix = "/registry"
    var isForced = false
    var members = MemberOptions()
    var isDryRun: Bool = false
    var connection = ConnectionOptions()

    static let name = "load"
    static let summary = "Write sample keys into a cluster, for tests"
    static let discussion = """
        The keys and values have the form that a Kubernetes API server stores. The same --seed always creates the same
        keys and values. If the prefix contains other keys, such as those of a real API server, the command writes
        nothing and fails.
        """
    static let operands: [Operand<LoadCommand>] = [
        Operand(
            "CLUSTER", \.cluster, completing: .records(EtcdCluster.kind),
            "Name of an EtcdCluster; without it, --endpoints is needed")
    ]
    static let options: [CommandOption<LoadCommand>] =
        [
            CommandOption("keys", \.keys, "Number of keys"),
            CommandOption("value-bytes", \.valueBytes, "Average size of a value in bytes"),
            CommandOption("seed", \.seed, "Seed for the keys and values"),
            CommandOption("prefix", \.prefix, "Prefix of all keys"),
            CommandOption("force", \.isForced, "Write even if the prefix contains other keys"),
            CommandOption("dry-run", \.isDryRun, "Check the cluster and the prefix, but write nothing"),
        ] + MemberOptions.options.map { $0.within(\.members) }
        + ConnectionOptions.options.map { $0.within(\.connection) }
    static let examples = [
        CommandExample("lodestone load orders --keys 10000", "Write 10000 keys into a cluster of the controller."),
        CommandExample("lodestone load --endpoints http://127.0.0.1:2379", "Write keys into any cluster."),
    ]
    static let exitCodes = [ExitCode.unreachable]

    func complaint() -> String? {
        // The variables of etcdctl alone select no cluster here, because the command writes to it.
        switch (cluster, !members.isGiven) {
        case (nil, true): return "name a cluster, or its members with \"--endpoints\""
        case (.some, false): return "name either a cluster or \"--endpoints\", not both"
        default: break
        }
        if !(1...100_000_000).contains(keys) { return "\"--keys\" must be between 1 and 100000000" }
        if !(16...1_000_000).contains(valueBytes) { return "\"--value-bytes\" must be between 16 and 1000000" }
        if prefix.isEmpty { return "\"--prefix\" must not be empty" }
        return members.complaint()
    }

    func run(in session: Session) async throws -> ExitCode {
        let endpoints = try await endpoints(in: session)
        let sample = SampleKeyspace(prefix: prefix, valueSize: valueBytes, seed: UInt64(bitPattern: Int64(seed)))
        do {
            if !isForced { try await refuseForeignKeys(endpoints, sample) }
            guard !isDryRun else {
                session.result?.add(["keys": .integer(Int64(keys)), "prefix": .string(prefix)])
                try session.console.print("would write \(keys.counted("key")) under \(prefix) (dry run)")
                return .success
            }
            let start = ContinuousClock.now
            let summary = try await write(sample, to: endpoints, session)
            session.result?.add([
                "keys": .integer(Int64(keys)), "prefix": .string(prefix), "size": .integer(Int64(summary.bytes)),
                "revision": .integer(Int64(summary.revision)),
            ])
            let seconds = max((ContinuousClock.now - start).seconds, 0.001)
            try session.console.print(
                "wrote \(keys.counted("key")) (\(ByteCount(Int64(summary.bytes)).rounded)) in \(Self.rounded(seconds)) s, "
                    + "\(Int(Double(keys) / seconds)) keys per second; revision \(summary.revision)")
        } catch let error as EtcdError {
            guard error.code != .cancelled else { throw CancellationError() }
            throw CommandFailure("\(error)", code: error.code == .unavailable ? .unreachable : .failure)
        }
        return .success
    }

    private func endpoints(in session: Session) async throws -> EtcdEndpoints {
        let target: ClusterTarget
        if let cluster {
            let connection = try await connection.connect(in: session)
            target = try await connection.target(of: cluster)
        } else {
            target = try members.resolved(in: session, command: Self.name).target(in: session, command: Self.name)
        }
        let finder = MemberFinder(engine: HTTPEngine())
        let urls = target.endpoints + target.knownMembers.map(\.endpoint)
        let clients = try urls.map { try finder.client(for: $0, of: target) }
        guard let first = clients.first else {
            throw CommandFailure(
                "the cluster \"\(cluster ?? "")\" has no members yet; wait until it is Ready", code: .unreachable)
        }
        return EtcdEndpoints(first, Array(clients.dropFirst()))
    }

    /// Refuses a prefix with other keys: an API server that uses the same prefix would read the samples as real
    /// objects.
    private func refuseForeignKeys(_ endpoints: EtcdEndpoints, _ sample: SampleKeyspace) async throws {
        let prefix = prefix
        let (first, marker) = try await endpoints.perform { (client) throws(EtcdError) in
            let first = try await client.range(
                RangeRequest(.prefix(prefix), selection: .first(1), content: .keysOnly))
            return (first.keyValues.first, try await client.get(sample.marker))
        }
        guard let first, marker == nil else { return }
        throw CommandFailure(
            "the cluster has keys under \(prefix) that are not samples, such as "
                + "\(String(decoding: first.key, as: UTF8.self)); "
                + "choose another --prefix, or use --force to write anyway")
    }

    private func write(
        _ sample: SampleKeyspace, to endpoints: EtcdEndpoints, _ session: Session
    ) async throws -> BulkWriter.Summary {
        var shown = ContinuousClock.now
        let (keys, console) = (keys, session.console)
        let summary = try await endpoints.bulkWrite { writer in
            try await writer.put(sample.marker, Array("keys \(keys), seed \(seed)".utf8))
            for index in 0..<keys {
                let pair = sample.pair(index)
                try await writer.put(pair.key, pair.value)
                if console.errorsAreTerminal, index % 256 == 0, ContinuousClock.now - shown > .milliseconds(200) {
                    shown = .now
                    try console.rewriteNote("\(index) of \(keys.counted("key"))")
                }
            }
        }
        if console.errorsAreTerminal { try console.rewriteNote("") }
        return summary
    }

    private static func rounded(_ seconds: Double) -> String {
        let hundredths = Int64((seconds * 100).rounded())
        let rest = hundredths % 100
        return "\(hundredths / 100).\(rest < 10 ? "0" : "")\(rest)"
    }
}
