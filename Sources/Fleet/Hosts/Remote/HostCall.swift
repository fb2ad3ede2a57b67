import Model

/// One call of `MemberHost`, with its name in requests and the types of its arguments, progress reports and result.
///
/// The controller and the agent use the same declaration (`HostCalls`), so both always agree. Arguments beyond the
/// declared ones are ignored.
struct HostCall<Result: WireValue, Progress: WireValue, each Argument: WireValue>: Sendable {
    typealias Report = @Sendable (Progress) -> Void

    /// The call as the agent performs it.
    let route: HostRoute

    /// Declares a call without progress reports; the answer to a long one is a stream.
    init(
        _ name: String, isLong: Bool = false,
        _ perform: @escaping @Sendable (any MemberHost, repeat each Argument) async throws -> Result
    ) where Progress == WireNothing {
        route = HostRoute(name: name, isLong: isLong) { host, arguments, _ in
            var rest = arguments[...]
            return try await perform(host, repeat try Self.next(of: &rest) as (each Argument)).written
        }
    }

    /// Declares a call with progress reports.
    init(
        long name: String, reporting progress: Progress.Type,
        _ perform: @escaping @Sendable (any MemberHost, @escaping Report, repeat each Argument) async throws -> Result
    ) {
        route = HostRoute(name: name, isLong: true) { host, arguments, report in
            var rest = arguments[...]
            return try await perform(
                host, { report($0.written) }, repeat try Self.next(of: &rest) as (each Argument)
            ).written
        }
    }

    private static func next<Content: WireValue>(of rest: inout ArraySlice<Value>) throws(WireError) -> Content {
        let value = rest.popFirst()
        return try Content.read(value == .null ? nil : value)
    }

    /// The arguments as JSON.
    func write(_ arguments: repeat each Argument) -> [Value] {
        var values: [Value] = []
        repeat values.append((each arguments).written)
        return values
    }
}

/// A call as the agent performs it, whatever its types are.
struct HostRoute: Sendable {
    let name: String
    /// Whether the call can take longer than a few seconds.
    ///
    /// Its answer is then a stream, which shows that the agent still works on it.
    let isLong: Bool
    /// Performs the call and returns its result.
    let perform: @Sendable (any MemberHost, [Value], @escaping @Sendable (Value) -> Void) async throws -> Value
}
