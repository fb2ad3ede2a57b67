import Model

/// Brings the commits of other controllers into this controller's view.
struct LogFollower: Sendable {
    private static let backoff: Backoff = Backoff(first: .milliseconds(50), cap: .seconds(2))
    /// How often the view is compared with the log.
    private static let interval = Duration.seconds(2)

    let log: any CommitLog
    let writer: RecordWriter
    let progress: ViewProgress

    /// Follows the log until the task is cancelled.
    func run() async {
        while !Task.isCancelled {
            await withTaskGroup(of: Void.self) { group in
                group.addTask { await follow() }
                group.addTask { await compare() }
                // After a return to older records, the former position may be in the log's future.
                await group.next()
                group.cancelAll()
            }
        }
    }

    /// Applies all commits; after an error it continues where the view is.
    private func follow() async {
        var failures = 1
        while !Task.isCancelled {
            let start = await writer.position
            do throws(CommitLogError) {
                try await log.follow(after: start) { await take($0) }
            } catch {
                guard !Task.isCancelled else { return }
                if case .compacted = error {
                    await reload()
                } else {
                    progress.fail("\(error)")
                }
            }
            failures = await writer.position > start ? 1 : failures + 1
            // Ends early only when the store is closed.
            try? await Task.sleep(for: Self.backoff.delay(afterFailures: failures))
        }
    }

    /// Applies a commit; returns false if the view cannot take it.
    private func take(_ commit: LoggedCommit) async -> Bool {
        do throws(StoreError) {
            try await writer.apply(commit)
            return !Task.isCancelled
        } catch {
            if case .expired = error { await reload() } else { progress.fail("\(error)") }
            return false
        }
    }

    /// Notes regularly whether the view has everything, so that readers know its age.
    ///
    /// Returns when the log has older records than the view, after all of them are read again.
    private func compare() async {
        while !Task.isCancelled {
            do throws(CommitLogError) {
                // The log is never behind the view, unless it was restored from a backup.
                let (least, asked) = (await writer.revision, ContinuousClock.now)
                let head = try await log.head()
                if head < least {
                    if await reload() { return }
                } else if await writer.revision >= head {
                    progress.confirm()
                } else if await progress.reach(head) {
                    // While other controllers write, the view is often a moment behind.
                    progress.confirm(asOf: asked)
                }
            } catch {
                progress.fail("\(error)")
                // The log did not answer at the start, or was restored from a backup. The next round tries again.
                if case .unconverted = error { try? await log.convert() }
            }
            // Ends early only when the store is closed.
            try? await Task.sleep(for: Self.interval)
        }
    }

    /// Reads all records of the log; returns whether the view has them.
    @discardableResult
    private func reload() async -> Bool {
        do throws(StoreError) {
            try await writer.reload()
            return true
        } catch {
            progress.fail("\(error)")
            return false
        }
    }
}
