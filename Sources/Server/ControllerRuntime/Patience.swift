/// Limits how long the start of the controller waits for a storage.
package enum Patience {
    /// Returns when the work has ended, or after a time; work on a file system that hangs cannot be cancelled, and continues.
    package static func wait(atMost limit: Duration, for work: @escaping @Sendable () async -> Void) async {
        let (ended, end) = AsyncStream<Void>.makeStream()
        let tasks: [Task<Void, Never>] = [
            Task {
                await work()
                end.finish()
            },
            Task {
                try? await Task.sleep(for: limit)
                end.finish()
            },
        ]
        for await _ in ended {}
        for task in tasks { task.cancel() }
    }
}
