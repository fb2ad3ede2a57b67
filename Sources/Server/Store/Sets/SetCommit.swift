internal import Model

/// What became of a set of writes; all indexes are those of the writes as they were given.
public enum SetOutcome: Sendable, Equatable {
    /// All writes were made, or would be in a trial; the state of each record after its write.
    case committed([Record])
    /// Nothing was changed, because of these writes.
    case refused([Int: StoreError])
    /// A set that a shared store takes only in parts was written in part.
    case interrupted(written: [Int], StoreError)
}

/// Makes all writes of a set or none of them; their conditions are checked on the state after all of them.
///
/// A shared log limits the size of a commit. A larger set is tried as a whole, and then written in parts, the records
/// that others need first and deletions last.
struct SetCommit {
    let writer: RecordWriter
    /// The term in which the controller must still lead; nil if it need not lead.
    let term: Int64?

    /// Makes or tries writes, each of another record.
    ///
    /// - Throws: A failure of the store as a whole, before any part is known to be written.
    func run(_ writes: [ProposedWrite], isTrial: Bool) async throws(StoreError) -> SetOutcome {
        let steps: [SetStep] = SetStep.ordered(writes)
        guard !isTrial else { return try await trial(of: steps).outcome }
        var length: Int = writer.options.log == nil ? steps.count : SetStep.fitting(steps[...])
        if length == steps.count, let whole = try await commit(steps[...], before: []) { return whole.outcome }
        if case .failed(let failures) = try await trial(of: steps) { return .refused(failures) }
        var longest: Int = length == steps.count ? max(1, length / 2) : steps.count
        var written: [Int: Record] = [:]
        var rest: ArraySlice<SetStep> = steps[...]
        while !rest.isEmpty {
            length = min(longest, SetStep.fitting(rest))
            do throws(StoreError) {
                switch try await commit(rest.prefix(length), before: rest.dropFirst(length)) {
                case nil: longest = max(1, length / 2)
                case .made(let records)?:
                    written.merge(records) { _, new in new }
                    rest = rest.dropFirst(length)
                case .failed(let failures)?:
                    guard !written.isEmpty, let first = failures.min(by: { $0.key < $1.key }) else {
                        return .refused(failures)
                    }
                    throw first.value
                }
            } catch {
                guard !written.isEmpty else { throw error }
                return .interrupted(written: written.keys.sorted(), error)
            }
        }
        return StepResults.made(written).outcome
    }

    private func trial(of steps: [SetStep]) async throws(StoreError) -> StepResults {
        try await writer.write(keep: false, term: term) { (transaction) throws(StoreError) in
            try SetTransaction(transaction: transaction).perform(steps[...], before: [])
        }
    }

    /// Commits some steps together; nil if a shared log does not take so many at once.
    private func commit(
        _ part: ArraySlice<SetStep>, before rest: ArraySlice<SetStep>
    ) async throws(StoreError) -> StepResults? {
        let unwieldy: StepResults?? = part.count > 1 ? .some(nil) : .none
        // A few records are as fast as one, so they win against other controllers as often, and stay together.
        return try await writer.write(term: term, ifUnwieldy: unwieldy, isSlow: part.count > 64) {
            (transaction) throws(StoreError) -> StepResults? in
            try SetTransaction(transaction: transaction).perform(part, before: rest)
        }
    }
}
