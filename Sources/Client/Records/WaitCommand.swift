import Manifests
import Model
import System

/// `lodestone wait`: waits for a state of records or of the controller.
struct WaitCommand: Command {
    var targets: [String] = []
    var files: [String] = []
    var isRecursive: Bool = false
    var goal = WaitGoal.condition("Ready", "True")
    var timeout = Duration.seconds(60)
    var connection = ConnectionOptions()

    static let name = "wait"
    static let summary = "Wait until records or the controller reach a state"
    static let discussion = """
        For records, --for accepts condition=TYPE, condition=TYPE=STATUS, phase=PHASE, create and delete. Without
        records, --for ready waits until the controller is ready.

        A condition must belong to the current generation of the spec. The command prints the current state of the
        records to standard error.

        With -f and without --for, the command waits until every record of the manifests is in the state that its spec
        asks for. That is the condition Ready; a kind without it only has to exist. It is also a cluster that is
        hibernated, paused or retired, or waits for its migration, a migration or rollout that is paused or waits for an
        approval, and a suspended record. A record that is missing or has failed permanently ends the wait at once.
        """
    static let operands: [Operand<WaitCommand>] = [
        Operand("KIND/NAME", \.targets, completing: .targets, "Records to wait for; a name alone is a cluster")
    ]
    static let options: [CommandOption<WaitCommand>] =
        [
            CommandOption(
                "filename", short: "f", \.files, placeholder: "FILE",
                "File or directory with the manifests of the records, or - for standard input"),
            CommandOption("recursive", short: "R", \.isRecursive, "Read subdirectories too"),
            CommandOption("for", \.goal, "State to wait for"),
            CommandOption("timeout", \.timeout, "Maximum time to wait"),
        ] + ConnectionOptions.options.map { $0.within(\.connection) }
    static let examples = [
        CommandExample("lodestone wait --for ready", "Wait until the controller is ready."),
        CommandExample("lodestone wait ec/orders --timeout 2m", "Wait until a cluster is Ready."),
        CommandExample("lodestone wait eb/first --for phase=Succeeded", "Wait until a backup is finished."),
        CommandExample("lodestone wait -f fleet/ -R --timeout 10m", "Wait for all records of a directory."),
    ]
    static let exitCodes = [ExitCode.unreachable, .timedOut]

    func complaint() -> String? {
        if !files.isEmpty, !targets.isEmpty { return "give either names or -f, not both" }
        return switch (goal, targets.isEmpty && files.isEmpty) {
        case (.ready, false): "\"--for ready\" waits for the controller; for records use --for condition=Ready"
        case (.ready, true), (_, false): nil
        case (_, true): "name the records to wait for, such as ec/orders"
        }
    }

    func run(in session: Session) async throws -> ExitCode {
        if goal == .ready { return try await waitForController(session) }
        if !files.isEmpty { return try await waitForManifests(session) }
        // A single cluster need not exist yet.
        let words: [String] =
            targets.count == 1 && RecordTargets.isName(targets[0]) ? RecordTargets.clusters(targets) : targets
        let named = try await RecordTargets.read(words, command: Self.name, asking: self.connection, in: session)
        guard named.areNamed else {
            throw UsageError("name the records to wait for, such as ec/orders", command: Self.name)
        }
        let connection = try await connection.connect(in: session)
        let deadline = ContinuousClock.now + timeout
        for target in named.targets {
            let query = RecordQuery(target.kind.kind, namespace: connection.namespace, name: target.name)
            let left = max(.zero, deadline - .now)
            try await wait(for: query, connection.client, within: left, session)
        }
        return .success
    }

    private func waitForManifests(_ session: Session) async throws -> ExitCode {
        let sources: [ManifestSource] = try ManifestFiles.read(files, recursive: isRecursive, in: session)
        let connection: Connection = try await connection.connect(in: session)
        let manifests: [Manifest] = try ManifestReader.read(sources, namespace: connection.namespace)
        guard !manifests.isEmpty else {
            throw CommandFailure("nothing to wait for: \(files.joined(separator: ", ")) contains no record")
        }
        var wait: FolderWait = try FolderWait(
            manifests, for: session.givenOptions.contains("for") ? goal : nil, connection, session)
        try await wait.run(for: timeout)
        return .success
    }

    private func wait(
        for query: RecordQuery, _ client: APIClient, within left: Duration, _ session: Session
    ) async throws {
        let reference = "\(query.kind.singular)/\(query.name ?? "")"
        let seen = LastSeen()
        let (goal, timeout) = (goal, timeout)
        try await withTimeLimit(left) {
            CommandFailure(
                "\(reference) \(goal.miss(of: query.kind)) after \(timeout.goText): \(seen.text)", code: .timedOut)
        } _: {
            let present = try await Self.find(query, client, until: ContinuousClock.now + left, seen, session)
            guard present != nil || goal == .delete || goal == .create else {
                let place = query.namespace.map { " in namespace \($0)" } ?? ""
                throw CommandFailure("there is no \(reference)\(place)")
            }
            if try check(present, goal, reference, seen, session) { return }
            let start = present?[path: "metadata", "resourceVersion"]?.string ?? ""
            try await RecordFollower(client: client, query: query, patience: timeout).follow(from: start) { event in
                try check(event.kind == .deleted ? nil : event.object, goal, reference, seen, session)
            }
        }
    }

    /// Reads the record for the first time; a controller that does not answer yet may still be starting.
    ///
    /// - Throws: `APIError.unreachable` if it does not answer until `deadline`.
    private static func find(
        _ query: RecordQuery, _ client: APIClient, until deadline: ContinuousClock.Instant, _ seen: LastSeen,
        _ session: Session
    ) async throws -> Value? {
        let pause = Duration.milliseconds(500)
        var isShown = false
        while true {
            do {
                return try await client.find(query)
            } catch let error as APIError where error.exitCode == .unreachable {
                guard ContinuousClock.now + pause * 2 < deadline else { throw error }
                seen.replace(with: "\(error)")
                // The text of each attempt may contain its duration.
                if !isShown { try session.console.note("\(error)") }
                isShown = true
                try await Task.sleep(for: pause)
            }
        }
    }

    /// Returns whether the record reached the goal.
    ///
    /// If not, prints its state when the state is new.
    private func check(
        _ record: Value?, _ goal: WaitGoal, _ reference: String, _ seen: LastSeen, _ session: Session
    ) throws -> Bool {
        let verdict = goal.judge(record)
        if verdict.isMet {
            if let record { session.result?.track(record) }
            try session.console.print("\(reference) is \(goal.words)")
        } else if seen.replace(with: verdict.state) {
            try session.console.note("\(reference): \(verdict.state)")
        }
        return verdict.isMet
    }

    /// Queries the controller until it is ready.
    ///
    /// At first it may not even have written its kubeconfig.
    private func waitForController(_ session: Session) async throws -> ExitCode {
        let seen = LastSeen()
        let timeout = timeout
        try await withTimeLimit(timeout) {
            CommandFailure("the controller is not ready after \(timeout.goText): \(seen.text)", code: .timedOut)
        } _: {
            // The kubeconfig is read again every 2 seconds, because the first start of a controller replaces it.
            var current: (connection: Connection, since: ContinuousClock.Instant)?
            while true {
                do {
                    let known = current.flatMap { $0.since + .seconds(2) > .now ? $0.connection : nil }
                    let connected: Connection
                    if let known {
                        connected = known
                    } else {
                        connected = try await connection.connect(in: session)
                        current = (connected, .now)
                    }
                    _ = try await connected.client.text("/readyz")
                    session.result?.add(["ready": true])
                    return try session.console.print("the controller is ready")
                } catch let error as APIError {
                    seen.replace(with: "\(error)")
                } catch let error as CommandFailure {
                    seen.replace(with: "\(error)")
                }
                try await Task.sleep(for: .milliseconds(200))
            }
        }
        return .success
    }
}
