import Crypto
import Model
import Synchronization
import System
import Transport

extension HostAgent {
    /// Answers the requests of controllers.
    final class Handler: Sendable {
        let board = ChangeBoard()
        let lastCall = Mutex(ContinuousClock.now)
        /// Whether the members that run already are supervised.
        ///
        /// Requests wait for that: a member that a controller stops meanwhile would be started again.
        let isReady = Mutex(false)
        private let host: LocalHost
        private let identity: HostIdentity
        private let term: HostTerm
        /// Decides whether members may start while no controller calls.
        let lastOrder: LastOrder
        /// Lets calls that use the staged snapshot of one cluster wait for each other.
        ///
        /// After an interruption, the former call may still end while the next one begins.
        private let turns: Limiter = Limiter()
        private let installer = Mutex<@Sendable (HTTPServerOptions.TLS) throws -> Void>({ _ in })

        init(_ host: LocalHost, _ identity: HostIdentity, _ term: HostTerm) {
            (self.host, self.identity, self.term) = (host, identity, term)
            lastOrder = LastOrder(below: host.root)
        }

        /// Replaces the certificates of the running server.
        var install: @Sendable (HTTPServerOptions.TLS) throws -> Void {
            get { installer.withLock(\.self) }
            set { installer.withLock { $0 = newValue } }
        }

        func answer(_ request: HTTPServerRequest) async -> HTTPServerResponse {
            // The wait ends early only if the client has left.
            while !isReady.withLock(\.self), !Task.isCancelled { try? await Task.sleep(for: .milliseconds(10)) }
            if let problem = Self.problem(of: request.client.certificate, at: .now) {
                return failed(.refused, problem, status: 403)
            }
            guard request.method == "POST", let message = try? Value(json: request.body) else {
                return failed(.failed, "the request is not a POST with a JSON document", status: 400)
            }
            do {
                try term.accept(message["term"]?.integer)
            } catch {
                return Self.document(["error": WireFailure.write(error)], status: 409)
            }
            lastCall.withLock { $0 = .now }
            lastOrder.note()
            switch (request.path.first, request.path.dropFirst().first, request.path.count) {
            case ("v1", "changes", 2): return changes(after: message["after"]?.integer)
            case ("v1", "certificate-request", 2):
                return await Self.answer { .string(try self.identity.makeRequest()) }
            case ("v1", "certificate", 2):
                return await Self.answer {
                    try self.identity.renew(
                        certificate: .read(message["certificate"]), authority: .read(message["authority"]),
                        install: self.install)
                    return .null
                }
            case ("v1", "objects", 2):
                return await Self.answer {
                    try await self.turns.run(message["staging"]?.string) {
                        try self.host.receiveObject(message).written
                    }
                }
            case ("v1", "calls", 3): return await call(request.path[2], message)
            default: return failed(.failed, "this version has no \(request.rawPath)", status: 404)
            }
        }

        /// Why a client may not give orders; nil if it may.
        static func problem(of certificate: HTTPClientCertificate?, at now: Timestamp) -> String? {
            guard let certificate else { return "a controller must show its certificate" }
            if let problem = certificate.problem { return "the certificate is not accepted: \(problem)" }
            guard certificate.notAfter > now.secondsSinceEpoch else { return "the certificate has expired" }
            guard certificate.isForClients, certificate.commonNames == [HostCredentials.controllerName] else {
                return "the certificate is not that of a controller"
            }
            return nil
        }

        private func call(_ name: String, _ message: Value) async -> HTTPServerResponse {
            let outdated: OutdatedProgram? = OutdatedProgram("the controller", version: message["version"]?.string)
            guard let route = HostCalls.routes[name] else {
                let cause: String = outdated.map { ": \($0)" } ?? ""
                return failed(.failed, "its agent does not know the call \"\(name)\"\(cause)", status: 404)
            }
            if HostCalls.needingSupportedVersion.contains(name), let outdated {
                return failed(.failed, outdated.description, status: 400)
            }
            let (arguments, staging) = (message["arguments"]?.array ?? [], message["staging"]?.string)
            guard route.isLong else {
                return await Self.answer {
                    try await self.turns.run(staging) {
                        var result = try await route.perform(self.host, arguments) { _ in }
                        if name == HostCalls.facts.route.name {
                            result["certificateExpires"] = self.identity.credentials.expires?.encoded
                        }
                        return result
                    }
                }
            }
            return Self.lines { writer in
                let reports = ReportWriter(writer)
                let answer = await Self.result {
                    try await self.turns.run(staging) {
                        try await route.perform(self.host, arguments) { reports.write($0) }
                    }
                }
                // After an error, the client has left and reads nothing.
                try? await writer.write(answer.jsonBytes + [UInt8(ascii: "\n")])
            }
        }

        private func changes(after position: Int64?) -> HTTPServerResponse {
            Self.lines { writer in
                for await line in self.board.follow(after: position) {
                    // The client has left, or the server stops.
                    guard (try? await writer.write(line.jsonBytes + [UInt8(ascii: "\n")])) != nil else { return }
                }
            }
        }

        // MARK: Answers

        private func failed(_ code: HostError.Code, _ detail: String, status: Int) -> HTTPServerResponse {
            Self.document(["error": WireFailure.write(HostError(code, host: host.name, detail))], status: status)
        }

        private static func document(_ value: Value, status: Int = 200) -> HTTPServerResponse {
            HTTPServerResponse(
                status: status, headers: [HTTPServerField("Content-Type", "application/json")],
                body: .bytes(value.jsonBytes))
        }

        private static func result(_ body: () async throws -> Value) async -> Value {
            do {
                return ["result": try await body()]
            } catch {
                return ["error": WireFailure.write(error)]
            }
        }

        private static func answer(_ body: () async throws -> Value) async -> HTTPServerResponse {
            document(await result(body))
        }

        private static func lines(_ write: @escaping @Sendable (HTTPStreamWriter) async -> Void) -> HTTPServerResponse {
            HTTPServerResponse(
                status: 200, headers: [HTTPServerField("Content-Type", "application/json")],
                body: .stream(
                    HTTPServerStream(heartbeat: [UInt8(ascii: "\n")]) { writer in
                        await write(writer)
                        return .finished
                    }))
        }
    }
}

/// Writes the progress reports of a long call, at most ten times a second.
private final class ReportWriter: Sendable {
    private let writer: HTTPStreamWriter
    private let last = Mutex<ContinuousClock.Instant?>(nil)

    init(_ writer: HTTPStreamWriter) {
        self.writer = writer
    }

    func write(_ progress: Value) {
        last.withLock { last in
            let now = ContinuousClock.now
            if let last, now - last < .milliseconds(100) { return }
            last = now
            let line: Value = ["progress": progress]
            try? writer.offer(line.jsonBytes + [UInt8(ascii: "\n")])  // The next report tries again.
        }
    }
}
