import Model

extension Console {
    /// Runs work that has no progress of its own, and shows every five seconds what it waits for and since when.
    func waiting<Result>(for subject: String, _ work: () async throws -> Result) async throws -> Result {
        try await withThrowingTaskGroup(of: Void.self, returning: Result.self) { group in
            group.addTask {
                var (line, waited): (StatusLine, Duration) = (StatusLine(console: self), .zero)
                // Progress that cannot be shown does not stop the work.
                defer { try? line.finish() }
                while true {
                    try await Task.sleep(for: .seconds(5))
                    waited += .seconds(5)
                    try line.show("waiting for \(subject) (\(waited.goText))", in: subject)
                }
            }
            defer { group.cancelAll() }
            return try await work()
        }
    }
}
