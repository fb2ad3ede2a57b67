import Archive
import Model
import Synchronization
import Transport

/// A machine on which `lodestone host` runs.
///
/// A machine that hangs delays its callers only briefly: every call has a time limit, and after a failure further calls fail at
/// once for a few seconds.
public final class RemoteHost: Sendable {
    /// How long other calls fail at once after the machine did not answer.
    private static let pause = Duration.seconds(5)
    /// The time limit of short calls, and of the start of long ones.
    private static let timeout = Duration.seconds(10)
    /// The longest silence of a long call; the agent sends a heartbeat every ten seconds.
    private static let silence = Duration.seconds(30)

    private struct Line {
        var credentials: HostCredentials
        var client: HTTPClient
    }

    /// The name of the machine in records.
    public let name: String
    /// The address at which its members listen.
    public let address: String
    /// The changes of members' processes, for one consumer; `run` receives them.
    public let changes: AsyncStream<MemberChange>

    private let url: String
    private let serverName: String
    private let ownVersion: String
    private let engine: HTTPEngine
    private let term: @Sendable () -> Int64
    private let credentials: @Sendable () -> HostCredentials?
    private let line = Mutex<Line?>(nil)
    private let failure = Mutex<(at: ContinuousClock.Instant, error: HostError)?>(nil)
    /// The version that the agent reported last; nil before its first answer.
    let agentVersion: Mutex<String?> = Mutex(nil)
    let news: AsyncStream<MemberChange>.Continuation

    /// Creates a connection, which opens with the first call.
    init(
        name: String, address: String, url: String, serverName: String, engine: HTTPEngine, ownVersion: String,
        term: @escaping @Sendable () -> Int64, credentials: @escaping @Sendable () -> HostCredentials?
    ) {
        (self.name, self.address, self.url, self.serverName) = (name, address, url, serverName)
        (self.engine, self.term, self.credentials) = (engine, term, credentials)
        self.ownVersion = ownVersion
        (changes, news) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1_024))
    }

    deinit { news.finish() }

    // MARK: Calls

    /// Performs a call on the machine.
    ///
    /// - Parameters:
    ///   - call: the call.
    ///   - arguments: its arguments.
    ///   - cluster: the uid of the cluster whose staged snapshot it uses; calls for the same one wait for each other.
    ///   - progress: receives progress reports.
    /// - Returns: the result.
    /// - Throws: the error on the machine; `HostError` if the machine does not answer; `OutdatedProgram` if its agent is
    ///   too old for the call.
    func perform<Result: WireValue, Progress: WireValue, each Argument: WireValue>(
        _ call: HostCall<Result, Progress, repeat each Argument>, _ arguments: repeat each Argument,
        staging cluster: String? = nil, progress: @escaping @Sendable (Progress) -> Void = { (_: Progress) in }
    ) async throws -> Result {
        if HostCalls.needingSupportedVersion.contains(call.route.name) { try await requireSupportedAgent() }
        var message = order(["arguments": .array(call.write(repeat each arguments))])
        if let cluster { message["staging"] = .string(cluster) }
        let path = "/v1/calls/\(call.route.name)"
        let isProbe = call.route.name == HostCalls.facts.route.name
        let answer =
            call.route.isLong
            ? try await follow(path, message) { line in
                guard let report = line["progress"] else { return line }
                // Progress that only a later version understands is not shown.
                if let read = try? Progress.read(report) { progress(read) }
                return .none
            } : try await send(path, message, isProbe: isProbe, isRepeatable: call.route.name != "allocate-ports")
        return try read(answer)
    }

    /// An order of this controller, with its term and its version.
    func order(_ fields: Value.Members) -> Value {
        var order = Value.object(fields)
        order["term"] = .integer(term())
        order["version"] = .string(ownVersion)
        return order
    }

    func read<Result: WireValue>(_ answer: Value) throws -> Result {
        if let error = answer["error"] { throw WireFailure.read(error, of: name) }
        do throws(WireError) {
            return try Result.read(answer["result"])
        } catch {
            throw HostError(.failed, host: name, "the answer has an unexpected form (\(error))")
        }
    }

    /// Sends a message and returns the answer.
    func send(
        _ path: String, _ message: Value, isProbe: Bool = false, isRepeatable: Bool = true
    ) async throws -> Value {
        try await connected(isProbe: isProbe) { client in
            var request = HTTPClientRequest(
                method: "POST", path: path, headers: [("Content-Type", "application/json")], body: message.jsonBytes,
                timeout: Self.timeout)
            request.isIdempotent = isRepeatable
            if let size = request.body?.count, size > 256 << 10 {
                // A slow connection may need long for a piece of a snapshot, as long as bytes flow.
                (request.timeout, request.idleTimeout) = (.seconds(300), Self.timeout)
            }
            let response = try await client.send(request)
            return try self.document(response.body, status: response.status)
        }
    }

    /// Sends a message and passes each line of the answer to `receive`, until it returns a result.
    func follow(_ path: String, _ message: Value, receive: (Value) throws -> Value?) async throws -> Value {
        try await connected(isProbe: false) { client in
            let response = try await client.stream(
                HTTPClientRequest(
                    method: "POST", path: path, headers: [("Content-Type", "application/json")],
                    body: message.jsonBytes, timeout: Self.timeout, idleTimeout: Self.silence))
            defer { response.cancel() }
            var rest: [UInt8] = []
            for try await part in response {
                rest += part
                while let end = rest.firstIndex(of: UInt8(ascii: "\n")) {
                    let line = Array(rest[..<end])
                    rest.removeSubrange(...end)
                    guard !line.isEmpty else { continue }
                    if let result = try receive(try self.document(line, status: response.status)) { return result }
                }
            }
            // An order that the agent refuses has a single document as its answer.
            if !rest.isEmpty, let result = try receive(try self.document(rest, status: response.status)) {
                return result
            }
            throw HostError(.unreachable, host: self.name, "its agent ended during the call")
        }
    }

    private func document(_ bytes: [UInt8], status: Int) throws(HostError) -> Value {
        let value: Value
        do throws(JSONError) {
            value = try Value(json: bytes)
        } catch {
            throw HostError(.failed, host: name, "the answer with the status \(status) is not JSON (\(error))")
        }
        return value
    }

    // MARK: The connection

    /// Runs a request, and remembers whether the machine answers.
    private func connected(
        isProbe: Bool, _ body: (HTTPClient) async throws -> Value
    ) async throws -> Value {
        if !isProbe, let last = failure.withLock(\.self), ContinuousClock.now - last.at < Self.pause {
            throw last.error
        }
        do {
            let answer = try await body(try client())
            failure.withLock { $0 = nil }
            return answer
        } catch let error as HTTPClientError {
            if error.kind == .cancelled || Task.isCancelled { throw CancellationError() }
            let failed = HostError(.unreachable, host: name, "\(error); check that `lodestone host` runs there")
            failure.withLock { $0 = (.now, failed) }
            throw failed
        }
    }

    /// The client with the present certificates; all calls share it.
    private func client() throws -> HTTPClient {
        guard let credentials = credentials() else {
            throw HostError(.refused, host: name, "the controller has no certificate for machines yet")
        }
        return try line.withLock { line in
            if let line, line.credentials == credentials { return line.client }
            do throws(EndpointError) {
                let endpoint = try Endpoint(url: url, tls: credentials.client(of: serverName))
                let client = HTTPClient(engine: engine, endpoint: endpoint)
                line = Line(credentials: credentials, client: client)
                return client
            } catch {
                throw HostError(.unreachable, host: name, "\(error)")
            }
        }
    }
}
