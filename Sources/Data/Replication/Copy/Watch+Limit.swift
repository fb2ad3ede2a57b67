internal import Etcd

extension Watch {
    /// Waits for the next batch; nil if none arrives within the limit.
    func next(within limit: Duration) async throws -> WatchBatch? {
        try await withThrowingTaskGroup(of: WatchBatch?.self) { group in
            group.addTask {
                do {
                    return try await self.next()
                } catch {
                    // The time limit cancelled this task. No batch was taken.
                    guard Task.isCancelled else { throw error }
                    return nil
                }
            }
            group.addTask {
                do {
                    try await Task.sleep(for: limit)
                } catch {
                    return nil  // A batch arrived first.
                }
                return nil
            }
            var batch: WatchBatch?
            while let ended = try await group.next() {
                batch = batch ?? ended
                group.cancelAll()
            }
            return batch
        }
    }
}
