import Model

extension RemoteHost {
    /// Receives the changes of members' processes until the task is cancelled.
    ///
    /// The agent detects exits and restarts crashed members itself. After an interruption, it sends what was missed.
    public func run() async {
        var position: Int64?
        var failures = 0
        while !Task.isCancelled {
            do {
                var question = order([:])
                if let position { question["after"] = .integer(position) }
                _ = try await follow("/v1/changes", question) { line in
                    if let error = line["error"] { throw WireFailure.read(error, of: self.name) }
                    position = line["number"]?.integer ?? position
                    failures = 0
                    // A change that only a later version knows is found by the next observation.
                    if let change = line["change"], let known = try? MemberChange.read(change) {
                        self.news.yield(known)
                    }
                    return nil
                }
            } catch {
                failures += 1
                // Other calls report why the machine does not answer. The sleep fails only if the task is cancelled.
                try? await Task.sleep(
                    for: Backoff(first: .seconds(1), cap: .seconds(15)).delay(afterFailures: failures))
            }
        }
    }
}
