public import Model

/// A record that a write has created, changed or removed.
public struct WrittenRecord: Sendable {
    public let id: RecordID
    /// The former document, in clear also for a Secret; nil for a new record.
    public let before: Value?
    /// The new document; nil for a removed record.
    public let after: Value?

    public init(id: RecordID, before: Value?, after: Value?) {
        self.id = id
        self.before = before
        self.after = after
    }
}

/// Describes the writes of a task for the history, in the commit that stores them.
///
/// It is not asked for a dry run, a refused write or one that changes nothing. It is asked again if another controller
/// was faster, and for each part of a set.
public struct JournalNote: Sendable {
    @TaskLocal public static var current: JournalNote?

    private let describe: @Sendable ([WrittenRecord], Timestamp) -> [JournalWrite]

    public init(_ describe: @escaping @Sendable (_ written: [WrittenRecord], _ now: Timestamp) -> [JournalWrite]) {
        self.describe = describe
    }

    /// Runs `body` with this note for its writes.
    public func inForce<Output, Failure: Error>(_ body: () async throws(Failure) -> Output) async throws(Failure)
        -> Output
    {
        let result: Result<Output, Failure> = await Self.$current.withValue(self) {
            do throws(Failure) {
                return .success(try await body())
            } catch {
                return .failure(error)
            }
        }
        return try result.get()
    }

    /// What the changes of a write add to the history: the note of the task, and the coming and going of clusters.
    static func writes(for changes: [Change], at now: Timestamp) -> [JournalWrite] {
        var writes: [JournalWrite] = []
        for change in changes where change.record.id.kind == EtcdCluster.kind {
            let record: Record = change.record
            guard change.kind != .modified || record.labels != change.previous?.labels else { continue }
            let subject: JournalSubject = JournalSubject(namespace: record.id.namespace, name: record.id.name)
            let uid: String = record.document["metadata"]?["uid"]?.string ?? ""
            var labels: [String: String] = [:]
            for (key, value) in record.labels { labels[key] = value.string }
            writes.append(JournalWrite(subject, .identity(uid: uid, labels: labels)))
            if change.kind == .deleted { writes.append(JournalWrite(subject, .removal(at: now))) }
        }
        guard let current, !changes.isEmpty else { return writes }
        let written: [WrittenRecord] = changes.map { change in
            WrittenRecord(
                id: change.record.id, before: change.previous?.document,
                after: change.kind == .deleted ? .none : change.record.document)
        }
        return writes + current.describe(written, now)
    }
}
