public import Model

/// Brings records of one kind to the state in their spec.
///
/// The loop reads a record, calls the reconciler, and stores its changes: the status, labels, annotations and
/// finalizers. It stores them also after an error, so that the status shows failures. A reconciler changes records of
/// its own kind in no other way. A record is never processed twice at the same time.
///
/// A pass is short and starts from what it observes, not from memory. If something must be stored before an
/// irreversible step, the pass ends with ``Outcome/again(after:because:)`` and a delay of zero. The next pass finds it
/// stored and takes the step.
public protocol Reconciler<Object>: Sendable {
    associatedtype Object: SpecifiedResource

    /// Takes the next step for one record.
    ///
    /// - Parameter object: The stored record; changes to it are stored after the pass.
    /// - Returns: Whether and when the next pass is due.
    /// - Throws: Any error, if the pass is to be retried after a growing delay; ``TerminalError`` if it is not.
    func reconcile(_ object: inout Object) async throws -> Outcome

    /// Whether a pass produced no news: only times, counts and measured figures changed.
    ///
    /// Such a status is shown at once but written only from time to time (``LoopOptions/routineAge``), so that a quiet
    /// fleet does not fill the store. Watches do not receive it.
    ///
    /// - Parameters:
    ///   - object: The record after the pass; only its status differs.
    ///   - base: The record before the pass.
    /// - Returns: Whether the record may be shown without being written.
    func isRoutine(_ object: Object, since base: Object) -> Bool

    /// How long such a status may stay unwritten; nil for the time in the options of the loop.
    func routineAge(of object: Object) -> Duration?

    /// What a pass has finished, for the history; the loop asks only if it writes the record, and stores both together.
    func finishedWork(_ object: Object, since base: Object, at now: Timestamp) -> [JournalWrite]
}

extension Reconciler {
    /// By default every change is written.
    public func isRoutine(_ object: Object, since base: Object) -> Bool { false }

    public func routineAge(of object: Object) -> Duration? { nil }

    public func finishedWork(_ object: Object, since base: Object, at now: Timestamp) -> [JournalWrite] { [] }
}

/// The failure of a pass that exceeded its time limit.
public struct PassTimeout: Error, Sendable, Equatable, CustomStringConvertible {
    public let limit: Duration

    public var description: String { "the pass did not end within \(limit) and was cancelled" }
}
