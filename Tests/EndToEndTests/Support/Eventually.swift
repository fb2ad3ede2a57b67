import TestSupport

/// Waits as TestSupport's form does, but asks less often: here each question is a request or a process, and what is
/// waited for needs the processors too.
///
/// From the usual `poll` on, the pauses grow with the time that has passed. Give a shorter one for a state that passes.
func eventually(
    _ what: String, timeout: Duration = .seconds(10), poll: Duration = .milliseconds(300),
    _ condition: () async throws -> Bool
) async throws {
    let start = ContinuousClock.now
    try await TestSupport.eventually(what, timeout: timeout, poll: poll) { () -> Bool in
        if poll >= .milliseconds(300) { try await Task.sleep(for: min((.now - start) / 8, .seconds(2))) }
        return try await condition()
    }
}

/// Waits until `value` gives something other than nil and returns it; otherwise fails as the other form does.
func eventually<Value>(
    _ what: String, timeout: Duration = .seconds(10), poll: Duration = .milliseconds(300),
    value: () async throws -> Value?
) async throws -> Value {
    var found: Value?
    try await eventually(what, timeout: timeout, poll: poll) { () -> Bool in
        found = try await value()
        return found != nil
    }
    guard let found else { throw TestSupportError("No value, although it was seen: \(what).") }
    return found
}
