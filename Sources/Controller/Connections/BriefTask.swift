/// Runs a part of a job that lasts in a child task.
///
/// A task keeps the memory of its deepest calls until it ends, and a call that reads a record needs kilobytes.
enum BriefTask {
    static func run<Result: Sendable>(_ body: @escaping @Sendable () async throws -> Result) async throws -> Result {
        try await withThrowingTaskGroup(of: Result.self) { group in
            group.addTask { try await body() }
            guard let result = try await group.next() else { preconditionFailure("the group has one task") }
            return result
        }
    }
}
