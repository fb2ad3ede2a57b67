public import Model
public import Store

/// The rules for writes and deletions that depend on more than the record itself.
///
/// They cover fields that cannot change, references that must exist, unsupported features, and protection against data
/// loss. The API checks them before every create, update, patch and delete, also for dry runs. The controller supplies
/// them.
public struct Admission: Sendable {
    /// Returns the problems of a write, given the new record, the one it replaces (nil for a new one) and the kind.
    public var problems: @Sendable (_ new: Value, _ old: Value?, _ kind: Kind) async -> [FieldProblem]
    /// Returns a condition on all records after a write, such as their number; nil for no condition.
    ///
    /// It is checked inside the transaction of the write, so it also holds for simultaneous writes.
    public var condition: @Sendable (_ new: Value, _ old: Value?, _ kind: Kind) -> WriteCondition? = { _, _, _ in nil }
    /// Returns warnings for the client about a record that can be written.
    public var warnings: @Sendable (_ new: Value, _ kind: Kind) async -> [String] = { _, _ in [] }
    /// Returns what a write does; `new` is nil for a deletion, and `old` for a creation.
    public var effects: @Sendable (_ new: Value?, _ old: Value?, _ kind: Kind) async -> [RecordEffect] = { _, _, _ in []
    }
    /// Returns what a write does to each cluster that the record concerns without naming it, by the cluster's name.
    public var effectsOnClusters:
        @Sendable (_ new: Value?, _ old: Value?, _ kind: Kind) async -> [String: [RecordEffect]] = { _, _, _ in [:] }
    /// Returns the risks of a change for what already runs, as warnings; for a dry run, also the order of its steps.
    public var consequences:
        @Sendable (_ new: Value, _ old: Value, _ kind: Kind, _ isTrial: Bool) async -> [APIWarning] = {
            _, _, _, _ in []
        }
    /// Returns what the creation of a record means for what already exists, as warnings.
    public var creationWarnings: @Sendable (_ new: Value, _ kind: Kind) async -> [String] = { _, _ in [] }
    /// Returns the deleted record that a new one continues, and whose protections it keeps; nil if there is none.
    public var predecessor: @Sendable (_ new: Value, _ kind: Kind) async -> Value? = { _, _ in .none }
    /// Returns the reason why a record cannot be deleted, in a sentence; nil if it can.
    public var objection: @Sendable (_ record: Value, _ kind: Kind) async -> String? = { _, _ in nil }
    /// Returns what a deletion means for what still runs, as warnings.
    public var removalWarnings: @Sendable (_ record: Value, _ kind: Kind) async -> [String] = { _, _ in [] }

    /// Returns the fields of a write that reach beyond the user's rights, and a merge patch for the stored record.
    ///
    /// `mayWrite` returns whether the user may make the same write in a namespace; the empty one stands for all.
    public var reach:
        @Sendable (
            _ new: Value, _ old: Value?, _ kind: Kind, _ isStatus: Bool, _ mayWrite: @Sendable (String) -> Bool
        ) async -> (problems: [FieldProblem], patch: Value) = { _, _, _, _, _ in ([], [:]) }

    /// Returns a new record of a dry run with the status that the controller would give it, if that is of use.
    public var preview: @Sendable (_ record: Record) async throws(StoreError) -> Record = { $0 }

    /// Creates the rules; the other rules allow everything until they are set.
    ///
    /// - Parameter problems: Returns the problems of a write; empty to allow it.
    public init(problems: @escaping @Sendable (_ new: Value, _ old: Value?, _ kind: Kind) async -> [FieldProblem]) {
        self.problems = problems
    }

    /// The dangerous effects of a write, for clients that show no plan.
    func dangers(_ new: Value, replacing old: Value?, _ kind: Kind) async -> [APIWarning] {
        await effects(new, old, kind).filter(\.dangerous).map(APIWarning.effect)
    }

    /// The warnings about a write that changes the spec: first those about the change, then those about the record.
    func allWarnings(_ new: Value, replacing old: Value?, _ kind: Kind, _ isTrial: Bool) async -> [APIWarning] {
        let dangers: [APIWarning] = await self.dangers(new, replacing: old, kind)
        guard let old else {
            return await dangers + (creationWarnings(new, kind) + warnings(new, kind)).map(APIWarning.plain)
        }
        return await dangers + consequences(new, old, kind, isTrial) + warnings(new, kind).map(APIWarning.plain)
    }

    /// No rules: every valid record can be written and deleted.
    public static let everything = Admission { _, _, _ in [] }
}
