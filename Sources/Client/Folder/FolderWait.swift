import Manifests
import Model
import System

/// Waits until all records of some manifests are ready at the same time.
struct FolderWait {
    /// How many records the notes about the progress name at once.
    private static let mostNoted: Int = 10
    /// How long the first reading may take if the time limit is shorter, as with `--timeout 0`.
    private static let firstReading: Duration = .seconds(30)

    private let queries: [RecordQuery]
    /// The state that `--for` names; nil for the state that each manifest asks for.
    private let goal: WaitGoal?
    private let connection: Connection
    private let session: Session
    private var states: [RecordQuery: Readiness] = [:]

    /// - Throws: `ManifestError` for records without a fixed name.
    init(_ manifests: [Manifest], for goal: WaitGoal?, _ connection: Connection, _ session: Session) throws {
        let problems: [ManifestProblem] = manifests.filter(\.name.isEmpty).map {
            $0.problem(at: "metadata.generateName", "names no record to wait for; use metadata.name")
        }
        guard problems.isEmpty else { throw ManifestError(problems) }
        queries = manifests.map { RecordQuery($0.kind.kind, namespace: $0.namespace, name: $0.name) }
        self.goal = goal
        self.connection = connection
        self.session = session
    }

    /// Waits, and prints a line for each record.
    ///
    /// - Throws: `CommandFailure` with a line for each record that is not ready; `APIError`.
    mutating func run(for timeout: Duration) async throws {
        let deadline: ContinuousClock.Instant = .now + timeout
        let reader: RecordSetReader = RecordSetReader(client: connection.client, deadline: deadline)
        var asked: [RecordQuery] = queries
        while true {
            let began: ContinuousClock.Instant = .now
            let isWhole: Bool = asked.count == queries.count
            let limit: Duration = max(deadline - began, states.isEmpty ? Self.firstReading : .seconds(2))
            guard let records = try await withTimeLimit(limit, { [asked] in try await reader.read(asked) }) else {
                if !states.isEmpty, asked.allSatisfy({ states[$0]?.isReached != true }) {
                    return try finish(open: asked, failed: [], after: timeout)
                }
                throw CommandFailure("the controller has not answered within \(timeout.goText)", code: .timedOut)
            }
            let changed: [RecordQuery] = try judge(asked, records)
            let open: [RecordQuery] = queries.filter { states[$0]?.isReached != true }
            let failed: [RecordQuery] = open.filter { if case .failed? = states[$0] { true } else { false } }
            if open.isEmpty, !isWhole {
                // A record that was ready at first may have changed since.
                asked = queries
                continue
            }
            guard !open.isEmpty, failed.isEmpty, ContinuousClock.now < deadline else {
                return try finish(open: open, failed: failed, after: timeout)
            }
            try note(changed.filter { states[$0]?.isReached != true })
            asked = open
            // Long lists are read less often.
            let pause: Duration = max(.milliseconds(250), (ContinuousClock.now - began) * 4)
            try await Task.sleep(for: min(pause, deadline - ContinuousClock.now))
        }
    }

    /// Stores the states of records, and returns the records whose state is new.
    private mutating func judge(_ asked: [RecordQuery], _ records: [RecordQuery: Value]) throws -> [RecordQuery] {
        let before: [RecordQuery: Readiness] = states
        for query in asked { states[query] = try state(of: records[query], query.kind) }
        for query in asked where query.kind == EtcdInspection.kind {
            let name: String? = records[query]?[path: "spec", "clusterRef", "name"]?.string
            let cluster: RecordQuery = RecordQuery(EtcdCluster.kind, namespace: query.namespace, name: name)
            // Nothing can be inspected in a cluster that does not serve on purpose.
            guard case .pending? = states[query], case .resting(let text)? = states[cluster] else { continue }
            states[query] = .resting("has no good result, and its cluster \(text)")
        }
        return asked.filter { states[$0] != before[$0] }
    }

    private func state(of record: Value?, _ kind: Kind) throws -> Readiness {
        guard let goal, record != nil || goal == .create || goal == .delete else {
            return try Readiness(of: record, kind)
        }
        let verdict: (isMet: Bool, state: String) = goal.judge(record)
        return verdict.isMet ? .ready("is \(goal.words)") : .pending("\(goal.miss(of: kind)): \(verdict.state)")
    }

    private func note(_ changed: [RecordQuery]) throws {
        for query in changed.prefix(Self.mostNoted) { try session.console.note(line(query)) }
        guard changed.count > Self.mostNoted else { return }
        let more: Int = changed.count - Self.mostNoted
        try session.console.note("\(more.counted("more record is", "more records are")) not ready")
    }

    private func finish(open: [RecordQuery], failed: [RecordQuery], after timeout: Duration) throws {
        let records: [Value] = queries.map { query in
            [
                "record": .string(name(query)), "isReady": .bool(states[query]?.isReached == true),
                "state": .string(states[query]?.text ?? ""),
            ]
        }
        session.result?.add(["records": .array(records)])
        try session.console.print(lines: queries.filter { states[$0]?.isReached == true }.map(line))
        guard !open.isEmpty else { return }
        let count: String = "\(open.count) of \(queries.count.counted("record", "records"))"
        let summary: String = "\(count) \(open.count == 1 ? "is" : "are") not \(goal?.words ?? "ready")"
        let first: Set<RecordQuery> = Set(failed)
        let lines: [String] = (failed + open.filter { !first.contains($0) }).map(line)
        throw CommandFailure(
            ([failed.isEmpty ? "\(summary) after \(timeout.goText)" : summary] + lines).joined(separator: "\n"),
            code: failed.isEmpty ? .timedOut : .failure)
    }

    private func line(_ query: RecordQuery) -> String { "\(name(query)) \(states[query]?.text ?? "")" }

    /// The record's name, with its namespace unless that is the one of the context.
    private func name(_ query: RecordQuery) -> String {
        let place: String = query.namespace.flatMap { $0 == connection.namespace ? nil : "\($0)/" } ?? ""
        return "\(place)\(query.kind.singular)/\(query.name ?? "")"
    }
}
