import ControllerRuntime
import Model
import Store
import Synchronization

/// Replaces long jobs whose inputs have changed.
///
/// Short work reads its record and Secrets each time. A job that lasts, or waits long for its turn, runs in `hold` or
/// `bound`. Each pass over its record or one of its clusters then compares its ``JobInputs`` with the present ones.
final class JobRenewals: Sendable {
    /// What one attempt of a job works with.
    struct Start<Object: Resource>: Sendable {
        /// The record from which the inputs were read.
        @Box var record: Object
        /// Ends the attempt at once if a setting or a Secret has changed, for a write that cannot wait for a pass.
        let confirm: @Sendable () async throws -> Void
    }

    private struct Outdated: Error {}

    /// The revisions of a record and its Secrets at which the inputs were last the same.
    private final class Confirmed: Sendable {
        let revisions: Mutex<[Int64?]> = Mutex([])
    }

    private struct Holder {
        let isOutdated: @Sendable () async -> Bool
        let renewal: AsyncStream<Void>.Continuation
    }

    private struct State {
        var holders: [RecordID: [Int: Holder]] = [:]
        var count: Int = 0
    }

    private let access: ClusterAccess
    private let state: Mutex<State> = Mutex(State())

    init(_ access: ClusterAccess) {
        self.access = access
    }

    /// Runs `work`, and cancels and repeats it whenever its inputs change.
    ///
    /// The work must be able to continue after an interruption. Two attempts never run together.
    func hold<Object: Resource, Result: Sendable>(
        _ source: JobSource<Object>, while work: @escaping @Sendable (Start<Object>) async throws -> Result
    ) async throws -> Result {
        while true {
            try Task.checkCancellation()
            let (start, inputs): (Start<Object>, JobInputs) = try await BriefTask.run { try await self.begin(source) }
            if let result = try await attempt(source, with: inputs, { try await work(start) }) { return result }
        }
    }

    private func begin<Object: Resource>(_ source: JobSource<Object>) async throws -> (Start<Object>, JobInputs) {
        let record: Object = try await present(source)
        let inputs: JobInputs = try await inputs(of: record, source)
        let secrets: [String] = source.keepsSecrets ? JobInputs.secretNames(in: inputs.settings) : []
        let read: [RecordID] =
            [RecordID(of: record)]
            + secrets.map { RecordID(Secret.kind, namespace: record.metadata.namespace, name: $0) }
        let confirmed: Confirmed = Confirmed()
        let start: Start<Object> = Start(record: record) { [self] in
            // Settings and Secrets change only with a write.
            let revisions: [Int64?] = await revisions(of: read)
            if !revisions.contains(nil), confirmed.revisions.withLock({ $0 == revisions }) { return }
            try await BriefTask.run {
                var own: JobSource<Object> = source
                var known: JobInputs = inputs
                (own.clusters, known.ways) = ([], [])
                // The job continues while the store fails.
                guard let found = try? await self.inputs(of: self.present(own), own) else { return }
                guard found == known else { throw Outdated() }
                confirmed.revisions.withLock { $0 = revisions }
            }
        }
        return (start, inputs)
    }

    /// A job that ends as cancelled when its inputs change, also while it waits; its step then decides again.
    func bound<Work: Job, Object: Resource>(_ job: Work, to source: JobSource<Object>) async throws -> BoundJob<Work> {
        try await bound(to: source) { job }
    }

    /// The same for a job that `make` gives the data of Secrets; it reads them after the inputs, so no change is missed.
    func bound<Work: Job, Object: Resource>(to source: JobSource<Object>, make: () async throws -> Work) async throws
        -> BoundJob<Work>
    {
        let inputs: JobInputs = try await inputs(of: source.record, source)
        let job: Work = try await make()
        return BoundJob(job: job) { [self] handle in
            guard let output = try await attempt(source, with: inputs, { try await job.run(handle) }) else {
                throw CancellationError()
            }
            return output
        }
    }

    /// Ends the attempts that depend on a record, if their inputs are not the present ones.
    func review(_ record: RecordID) async {
        for holder in state.withLock({ $0.holders[record] ?? [:] }).values where await holder.isOutdated() {
            holder.renewal.finish()
        }
    }

    /// Runs the work once; nil if its inputs have changed.
    private func attempt<Object: Resource, Result: Sendable>(
        _ source: JobSource<Object>, with inputs: JobInputs, _ work: @escaping @Sendable () async throws -> Result
    ) async throws -> Result? {
        let namespace: String = source.record.metadata.namespace
        let records: [RecordID] =
            [RecordID(of: source.record)]
            + source.clusters.map { RecordID(EtcdCluster.kind, namespace: namespace, name: $0) }
        let (renewals, renewal) = AsyncStream.makeStream(of: Void.self)
        let holder: Holder = Holder(isOutdated: { [self] in await differ(inputs, from: source) }, renewal: renewal)
        let number: Int = state.withLock { state in
            state.count += 1
            for record in records { state.holders[record, default: [:]][state.count] = holder }
            return state.count
        }
        defer { release(number, of: records) }
        // No pass has seen this holder yet.
        guard try await !BriefTask.run(holder.isOutdated) else { return nil }
        return try await withThrowingTaskGroup(of: Result?.self) { group in
            defer { group.cancelAll() }
            group.addTask {
                do { return try await work() } catch is Outdated { return nil }
            }
            group.addTask {
                for await _ in renewals {}
                return nil
            }
            // The group waits for the cancelled work.
            return try await group.next() ?? nil
        }
    }

    private func release(_ number: Int, of records: [RecordID]) {
        state.withLock { state in
            for record in records {
                state.holders[record]?[number] = nil
                if state.holders[record]?.isEmpty ?? false { state.holders[record] = nil }
            }
        }
    }

    /// Whether the present inputs are other ones; jobs continue while the store fails, and the next pass asks again.
    private func differ<Object: Resource>(_ known: JobInputs, from source: JobSource<Object>) async -> Bool {
        (try? await inputs(of: present(source), source)).map { $0 != known } ?? false
    }

    /// The revision of each record; nil for one that is missing or cannot be read.
    private func revisions(of records: [RecordID]) async -> [Int64?] {
        var revisions: [Int64?] = []
        for id in records { revisions.append(try? await access.store.get(id).revision) }
        return revisions
    }

    /// The stored record; the deletion of a record ends its jobs in another way.
    private func present<Object: Resource>(_ source: JobSource<Object>) async throws -> Object {
        let metadata: ObjectMeta = source.record.metadata
        let found: Object? = try await access.store.find(Object.self, named: metadata.name, in: metadata.namespace)
        return found.flatMap { $0.metadata.uid == metadata.uid ? $0 : nil } ?? source.record
    }

    private func inputs<Object: Resource>(of record: Object, _ source: JobSource<Object>) async throws -> JobInputs {
        var inputs: JobInputs = JobInputs(settings: source.settings(record))
        for name in source.keepsSecrets ? JobInputs.secretNames(in: inputs.settings) : [] {
            inputs.secrets[name] = try await access.secrets(of: record).find(name)?.data
        }
        for name in source.clusters { inputs.ways.append(try await way(to: name, in: record.metadata.namespace)) }
        return inputs
    }

    private func way(to name: String, in namespace: String) async throws -> JobInputs.Way? {
        guard let cluster = try await access.store.find(EtcdCluster.self, named: name, in: namespace) else {
            return nil
        }
        do {
            return JobInputs.Way(to: cluster, try await access.target(for: cluster))
        } catch is AccessProblem {
            return nil
        }
    }
}

/// A job that runs only as long as its inputs stay the same.
struct BoundJob<Work: Job>: Job {
    fileprivate let job: Work
    fileprivate let attempt: @Sendable (JobHandle<Work.Progress>) async throws -> Work.Output

    var name: String { job.name }
    var resource: String { job.resource }
    var retries: Backoff { job.retries }

    @concurrent func run(_ handle: JobHandle<Work.Progress>) async throws -> Work.Output { try await attempt(handle) }
}
