import Model
import Store

/// Collects the mistakes of a set.
struct SetMistakes: Sendable {
    private var found: [ApplyProblem] = []
    /// The records that have a mistake.
    private(set) var records: Set<RecordID> = []
    /// The refusals for a missing right, for the audit log.
    private(set) var refusals: [(id: RecordID, isDeletion: Bool, status: APIStatus)] = []

    var isEmpty: Bool { found.isEmpty }

    /// The problems in the order of the manifests, then those of pruning.
    var problems: [ApplyProblem] { found.sorted { $0.manifest ?? .max < $1.manifest ?? .max } }

    /// Returns the result of a step for a manifest; nil after a mistake.
    mutating func value<Output>(of result: Result<Output, APIStatus>, _ source: NamedManifest) throws(APIStatus)
        -> Output?
    {
        switch result {
        case .success(let output): return output
        case .failure(let status):
            try add(status, source)
            return nil
        }
    }

    mutating func add(_ status: APIStatus, _ source: NamedManifest) throws(APIStatus) {
        try add(status, at: source.index, source.plannedName(isFinal: false))
        note(status, source.id, isDeletion: false)
    }

    mutating func add(_ failure: StoreError, _ source: NamedManifest) throws(APIStatus) {
        guard case .notFound(let missing) = failure, missing.kind == Namespace.kind else {
            return try add(APIStatus(failure), source)
        }
        let remedy: String = "add a manifest of it, or correct metadata.namespace"
        try add(APIStatus(.notFound, "Namespace \"\(missing.name)\" does not exist; \(remedy)"), source)
    }

    mutating func add(_ status: APIStatus, pruning id: RecordID) throws(APIStatus) {
        try add(status, at: nil, PlannedName(id))
        note(status, id, isDeletion: true)
    }

    mutating func add(_ problems: [FieldProblem], _ source: NamedManifest) {
        found += problems.map { ApplyProblem($0, at: source.index, source.plannedName(isFinal: false)) }
    }

    mutating func add(_ source: NamedManifest, repeating first: Int) {
        let twice: FieldProblem = FieldProblem(FieldPath(), .duplicate, "has two manifests; remove one of them")
        var problem: ApplyProblem = ApplyProblem(twice, at: source.index, source.plannedName(isFinal: false))
        problem.firstManifest = first
        found.append(problem)
    }

    /// Adds the causes of a refusal.
    ///
    /// - Throws: The status, if the server has failed and the set may be right.
    mutating func add(_ status: APIStatus, at index: Int?, _ record: PlannedName) throws(APIStatus) {
        guard status.reason.code < 500 else { throw status }
        var problems: [ApplyProblem] = (status.details?.causes ?? []).prefix(APIStatus.problemLimit).map {
            ApplyProblem($0, at: index, record)
        }
        func whole(_ message: String) -> ApplyProblem {
            var problem: ApplyProblem = ApplyProblem(FieldProblem(FieldPath(), .invalid, message), at: index, record)
            problem.reason = status.reason.rawValue
            return problem
        }
        for conflict in status.details?.conflicts ?? [] {
            for steps in conflict.fields.paths.prefix(APIStatus.problemLimit) {
                var problem: ApplyProblem = whole("conflict with \(conflict.owner)")
                problem.path = FieldPath(
                    steps.prefix { $0.memberName != nil }.compactMap(\.memberName).map { .member($0) })
                problem.isConflict = true
                problems.append(problem)
            }
        }
        found += problems.isEmpty ? [whole(status.message)] : problems
    }

    private mutating func note(_ status: APIStatus, _ id: RecordID, isDeletion: Bool) {
        records.insert(id)
        if status.reason == .forbidden { refusals.append((id, isDeletion, status)) }
    }
}

extension ApplyProblem {
    fileprivate init(_ problem: FieldProblem, at index: Int?, _ record: PlannedName) {
        self.init()
        manifest = index
        self.record = record
        path = problem.path
        message = problem.message
        reason = problem.reason.rawValue
    }
}

extension PlannedName {
    init(_ id: RecordID) { self.init(id.kind, namespace: id.namespace, name: id.name) }
}
