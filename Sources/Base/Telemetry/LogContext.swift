/// Fields that are added to every log line of a task, in all modules.
///
/// A reconcile pass sets its ID once, at its start. Log lines of the HTTP client then contain this ID, without a logger
/// being passed through all calls.
public enum LogContext {
    @TaskLocal static var fields: [LogField] = []

    /// Runs `operation`, and adds `fields` to every log line of it and of its child tasks.
    ///
    /// - Parameters:
    ///   - fields: The fields to add. They follow the fields of outer calls.
    ///   - operation: The work to run.
    /// - Returns: the result of `operation`.
    /// - Throws: the error of `operation`.
    public static func with<Result>(
        _ fields: LogFields, operation: () async throws -> Result
    ) async rethrows -> Result {
        try await $fields.withValue(self.fields + LogField.fields(of: fields), operation: operation)
    }
}
