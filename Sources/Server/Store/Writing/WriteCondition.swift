public import Model

/// A condition on all records together with a new write; if it does not hold, the write is rolled back.
///
/// It is checked inside the transaction of the write, so that each of several simultaneous writes sees the earlier
/// ones.
/// Two writes cannot both pass a quota that has space for only one.
public struct WriteCondition: Sendable {
    private let problems: @Sendable (StoredRecords) throws(StoreError) -> [FieldProblem]

    /// Creates a condition.
    ///
    /// - Parameter problems: Returns the problems of the write, given all records including it; an empty list allows
    ///   the
    ///   write. It runs on the store's own thread and blocks all other writes, so it must not wait for anything.
    public init(_ problems: @escaping @Sendable (StoredRecords) throws(StoreError) -> [FieldProblem]) {
        self.problems = problems
    }

    /// Combines several conditions into one; nil for an empty list.
    public static func all(_ conditions: [WriteCondition]) -> WriteCondition? {
        guard conditions.count > 1 else { return conditions.first }
        return WriteCondition { (records) throws(StoreError) in
            var problems: [FieldProblem] = []
            for condition in conditions { problems += try condition.problems(records) }
            return problems
        }
    }

    /// Rejects a write that does not meet the condition.
    ///
    /// - Throws: `.refused`.
    func check(_ id: RecordID, among records: StoredRecords) throws(StoreError) {
        let problems = try problems(records)
        guard problems.isEmpty else { throw .refused(id, problems) }
    }
}

/// All records as they are after a write, before its commit.
///
/// All conditions of a set of writes get the same object.
public final class StoredRecords {
    private let transaction: RecordTransaction
    private var answers: [String: any Sendable] = [:]

    init(_ transaction: RecordTransaction) {
        self.transaction = transaction
    }

    /// Computes something from many records, once for all conditions that ask the same question.
    public func once<Answer: Sendable>(
        _ question: String, _ answer: () throws(StoreError) -> Answer
    ) throws(StoreError) -> Answer {
        if let kept = answers[question], let known = kept as? Answer { return known }
        let found: Answer = try answer()
        answers[question] = found
        return found
    }

    public func count(_ kind: Kind, in namespace: String) throws(StoreError) -> Int {
        try once("count \(kind.tableName) \(namespace)") { () throws(StoreError) in
            try transaction.count(kind, in: namespace)
        }
    }

    /// Returns the documents of a kind in a namespace, or all documents of a kind without namespaces.
    public func documents(of kind: Kind, in namespace: String = "") throws(StoreError) -> [Value] {
        try transaction.rows(of: kind, in: namespace).map(\.draft.document)
    }

    /// Returns the document of this kind and name; nil if it does not exist.
    public func document(of kind: Kind, named name: String, in namespace: String = "") throws(StoreError) -> Value? {
        try once("get \(kind.tableName) \(namespace)/\(name)") { () throws(StoreError) -> [Value] in
            try transaction.row(RecordID(kind, namespace: namespace, name: name)).map { [$0.draft.document] } ?? []
        }.first
    }
}
