/// How long a condition is waited for that should be true within `timeout`: a machine that is busy with other things is
/// slow, and what is waited for is whether something comes true, not when.
public func patience(_ timeout: Duration) -> Duration { min(timeout * 4, timeout + .seconds(120)) }

/// The pause after a question that is a request or a process: what is waited for needs the processors too.
private let slowPoll = Duration.milliseconds(300)

/// Waits until `condition` holds, polling it, and fails with a sentence that names what was awaited.
///
/// An error thrown by `condition` counts as "not yet"; the last one is reported at the time limit.
///
/// `poll` is the pause between two questions: usually 20 ms, and `slowPoll` in the end-to-end tests. From `slowPoll` on,
/// the pauses grow with the time that has passed. Give a shorter one for a state that passes.
public func eventually(
    _ what: String = "the condition", timeout: Duration = .seconds(10), poll: Duration? = nil,
    caller: String = #fileID, _ condition: () async throws -> Bool
) async throws {
    let pause = poll ?? (caller.hasPrefix("EndToEndTests/") ? slowPoll : .milliseconds(20))
    let clock = ContinuousClock()
    let start = clock.now
    let deadline = start + patience(timeout)
    var lastError: (any Error)?
    while true {
        do {
            if try await condition() { return }
            lastError = nil
        } catch is CancellationError {
            throw CancellationError()
        } catch {
            lastError = error
        }
        guard clock.now < deadline else {
            let cause = lastError.map { " The last error was: \($0)" } ?? ""
            throw TestSupportError("After \(patience(timeout)), still waiting until \(what).\(cause)")
        }
        let growth = pause >= slowPoll ? min((clock.now - start) / 8, .seconds(2)) : .zero
        try await clock.sleep(for: pause + growth)
    }
}

/// Waits until `value` gives something other than nil and returns it; otherwise fails as the other form does.
public func eventually<Value>(
    _ what: String = "the value is there", timeout: Duration = .seconds(10), poll: Duration? = nil,
    caller: String = #fileID, value: () async throws -> Value?
) async throws -> Value {
    var found: Value?
    try await eventually(what, timeout: timeout, poll: poll, caller: caller) {
        found = try await value()
        return found != nil
    }
    guard let found else { throw TestSupportError("No value, although it was seen: \(what).") }
    return found
}
