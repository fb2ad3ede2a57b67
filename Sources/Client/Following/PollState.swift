/// Reads a state again and again, and returns the first wanted one, or the last one at the time limit.
///
/// Unlike `FollowedRecord`, it needs no right to watch, and the first error of `read` ends it.
@discardableResult
func pollState<State>(
    every pause: Duration, for limit: Duration, _ read: () async throws -> State, until isWanted: (State) -> Bool
) async throws -> State {
    let deadline: ContinuousClock.Instant = .now + limit
    while true {
        let state: State = try await read()
        if isWanted(state) || .now >= deadline { return state }
        try await Task.sleep(for: pause)
    }
}
