public import Model
import Synchronization

/// The store as it would be after a set of writes, for the rules that admit them.
///
/// While the set is in force, the reads of its task show the new and changed records, and not the deleted ones. So no
/// rule depends on the order of the writes. Watches, unparsed listings and writes do not see the set.
public final class ProposedSet: Sendable {
    @TaskLocal private static var chosen: ProposedSet?

    /// The set that is in force for the present task.
    public static var current: ProposedSet? {
        // A task that a rule has started may outlive the admission.
        chosen.flatMap { $0.users.load(ordering: .relaxed) > 0 ? $0 : nil }
    }

    private let entries: [RecordID: RecordCache.Entry]
    /// The new and changed records, by kind and namespace.
    private let written: [String: [String: [Record]]]
    private let users: Atomic<Int> = Atomic(0)
    private let answers: Mutex<[String: any Sendable]> = Mutex([:])

    /// Creates the view of writes to different records.
    public init(_ writes: [ProposedWrite]) {
        var entries: [RecordID: RecordCache.Entry] = [:]
        for write in writes { entries[write.id] = write.future.map(RecordCache.Entry.present) ?? .absent }
        var written: [String: [String: [Record]]] = [:]
        for case (let id, .present(let record)) in entries {
            written[id.kind.tableName, default: [:]][id.namespace, default: []].append(record)
        }
        self.entries = entries
        self.written = written
    }

    /// Runs `body` with the set in force, also for its child tasks.
    public func inForce<Output, Failure: Error>(
        _ body: () async throws(Failure) -> Output
    ) async throws(Failure) -> Output {
        users.add(1, ordering: .relaxed)
        defer { users.subtract(1, ordering: .relaxed) }
        return try await Self.choosing(self, body)
    }

    /// Runs `body` with reads that show what is stored, whether or not a set is in force.
    public static func setAside<Output, Failure: Error>(
        _ body: () async throws(Failure) -> Output
    ) async throws(Failure) -> Output {
        try await choosing(nil, body)
    }

    /// Returns a record as it is stored, whether or not a set is in force; nil if there is none.
    public static func stored<Object: Resource>(
        _ type: Object.Type, named name: String, in namespace: String, of store: RecordStore
    ) async throws(StoreError) -> Object? {
        try await setAside { () async throws(StoreError) -> Object? in
            try await store.find(type, named: name, in: namespace)
        }
    }

    private static func choosing<Output, Failure: Error>(
        _ set: ProposedSet?, _ body: () async throws(Failure) -> Output
    ) async throws(Failure) -> Output {
        let result: Result<Output, Failure> = await $chosen.withValue(set) {
            do throws(Failure) {
                return .success(try await body())
            } catch {
                return .failure(error)
            }
        }
        return try result.get()
    }

    /// Computes something from many records, once for all records of the set in force; without a set, each time.
    ///
    /// - Parameters:
    ///   - question: Names the result, with everything but the records that it depends on.
    ///   - answer: Computes the result.
    /// - Returns: The result.
    /// - Throws: The error of `answer`, which is not remembered.
    public static func once<Answer: Sendable, Failure: Error>(
        _ question: @autoclosure () -> String, _ answer: () async throws(Failure) -> Answer
    ) async throws(Failure) -> Answer {
        guard let set = current else { return try await answer() }
        let key: String = question()
        if let kept = set.answers.withLock({ $0[key] }), let known = kept as? Answer { return known }
        let found: Answer = try await answer()
        set.answers.withLock { $0[key] = found }
        return found
    }

    /// Whether the set deletes a record.
    public func deletes(_ id: RecordID) -> Bool { if case .absent? = entries[id] { true } else { false } }

    /// The state in which the set writes a record; nil if it does not write it.
    public func record(_ id: RecordID) -> Record? {
        if case .present(let record)? = entries[id] { record } else { nil }
    }

    /// The state of a stored record after the set; nil if it is deleted.
    func future(of stored: Record) -> Record? { deletes(stored.id) ? nil : record(stored.id) ?? stored }

    /// The state in which the set writes a record; nil if the stored one counts.
    ///
    /// - Throws: `.notFound` if the set deletes it.
    func get(_ id: RecordID) throws(StoreError) -> Record? {
        guard !deletes(id) else { throw .notFound(id) }
        return record(id)
    }

    /// All records that a query selects after the set, in the order of a list.
    func records(
        _ given: StoreQuery, over stored: (StoreQuery) async throws(StoreError) -> [Record]
    ) async throws(StoreError) -> [Record] {
        var query: StoreQuery = given
        (query.limit, query.continuation, query.revision) = (nil, nil, nil)
        guard query.name == nil, !query.needsDocument else {
            return applied(to: try await stored(query), selectedBy: query)
        }
        return try await Self.once("list \(query.kind.tableName) \(query.namespace ?? "*")") {
            [query] () async throws(StoreError) -> [Record] in
            applied(to: try await stored(query), selectedBy: query)
        }
    }

    private func applied(to stored: [Record], selectedBy query: StoreQuery) -> [Record] {
        let kept: [Record] = stored.filter { entries[$0.id] == nil }
        let namespaces: [String: [Record]] = written[query.kind.tableName] ?? [:]
        let candidates: [Record] = query.namespace.map { namespaces[$0] ?? [] } ?? Array(namespaces.values.joined())
        let added: [Record] = candidates.filter(query.matches)
        return added.isEmpty ? kept : (kept + added).sorted { $0.id.precedes($1.id) }
    }
}
