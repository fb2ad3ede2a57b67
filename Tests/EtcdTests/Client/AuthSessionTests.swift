import Synchronization
import TestSupport
import Testing

@testable import Etcd

@Suite(.timeLimit(.minutes(5)))
struct AuthSessionTests {
    /// A server that returns a token only when the test calls `answer`, and counts the requests.
    private actor Server {
        private(set) var asked = 0
        private var waiting: [CheckedContinuation<Result<String, EtcdError>, Never>] = []

        func authenticate() async -> Result<String, EtcdError> {
            asked += 1
            return await withCheckedContinuation { waiting.append($0) }
        }

        func answer(_ result: Result<String, EtcdError>) {
            for continuation in waiting { continuation.resume(returning: result) }
            waiting = []
        }
    }

    private func makeSession(_ server: Server) -> AuthSession {
        AuthSession(at: "http://m0") { () async throws(EtcdError) in try await server.authenticate().get() }
    }

    @Test("Concurrent calls share one authentication")
    func sharing() async throws {
        let server = Server()
        let session = makeSession(server)
        try await withThrowingTaskGroup(of: AuthSession.Token.self) { group in
            for _ in 0..<50 { group.addTask { try await session.token() } }
            try await eventually("the server gets a request") { await server.asked == 1 }
            await server.answer(.success("abc"))
            var tokens: [AuthSession.Token] = []
            for try await token in group { tokens.append(token) }
            #expect(tokens.allSatisfy { $0 == tokens[0] })
            #expect(tokens[0].metadata.map(\.value) == ["abc"])
        }
        #expect(await server.asked == 1)
    }

    @Test("A refused token is replaced once, even if several calls were refused")
    func renewal() async throws {
        let server = Server()
        let session = makeSession(server)
        async let first = session.token()
        try await eventually("the server gets a request") { await server.asked == 1 }
        await server.answer(.success("old"))
        let old = try await first
        try await withThrowingTaskGroup(of: AuthSession.Token.self) { group in
            for _ in 0..<20 { group.addTask { try await session.token(afterRefusalOf: old) } }
            try await eventually("the server gets a second request") { await server.asked == 2 }
            await server.answer(.success("new"))
            for try await token in group { #expect(token.metadata.map(\.value) == ["new"]) }
        }
        #expect(try await session.token(afterRefusalOf: old).metadata.map(\.value) == ["new"])
        #expect(await server.asked == 2)
    }

    @Test("Every waiting call gets the error, and the next call tries again")
    func failure() async throws {
        let server = Server()
        let session = makeSession(server)
        async let outcome = code { try await session.token() }
        try await eventually("the server gets a request") { await server.asked == 1 }
        await server.answer(.failure(EtcdError(.wrongPassword, "no", endpoint: "http://m0")))
        #expect(await outcome == .wrongPassword)
        async let again = session.token()
        try await eventually("the server gets a second request") { await server.asked == 2 }
        await server.answer(.success("abc"))
        #expect(try await again.metadata.count == 1)
    }

    @Test("A call that runs out of time or is cancelled leaves the login to the others")
    func givingUp() async throws {
        let server = Server()
        let session = makeSession(server)
        let cancelled = Task { await code { try await session.token() } }
        try await eventually("the server gets a request") { await server.asked == 1 }
        async let patient = session.token()
        cancelled.cancel()
        #expect(await cancelled.value == .cancelled)
        #expect(await code { try await session.token(within: .milliseconds(1)) } == .timeout)
        await server.answer(.success("abc"))
        #expect(try await patient.metadata.map(\.value) == ["abc"])
        #expect(try await session.token(within: .zero).metadata.map(\.value) == ["abc"])
        #expect(await server.asked == 1)
    }

    @Test("Calls carry no token if authentication is off")
    func off() async throws {
        let session = AuthSession(at: "http://m0") { () async throws(EtcdError) in
            throw EtcdError(.authNotEnabled, "off", endpoint: "http://m0")
        }
        #expect(try await session.token().metadata.isEmpty)
    }

    @Test(
        "Without a token, a missing right or user also leads to a login",
        arguments: [
            (EtcdError.Code.unauthenticated, true, true), (.permissionDenied, true, false),
            (.authPrecondition, true, false), (.timeout, false, false), (.compacted, false, false),
        ])
    func refusals(_ code: EtcdError.Code, withoutToken: Bool, withToken: Bool) async throws {
        let off = AuthSession(at: "http://m0") { () async throws(EtcdError) in
            throw EtcdError(.authNotEnabled, "off", endpoint: "http://m0")
        }
        #expect(try await off.token().isRefused(by: code) == withoutToken)
        #expect(try await AuthSession(at: "http://m0") { "abc" }.token().isRefused(by: code) == withToken)
    }

    @Test("A token without answers stays in use until the member has issued another one")
    func doubt() async throws {
        let server = Server()
        let session = makeSession(server)
        async let first = session.token()
        try await eventually("the server gets a request") { await server.asked == 1 }
        await server.answer(.success("old"))
        let old = try await first
        for _ in 0..<5 { await session.doubt(old) }
        try await eventually("the server gets a second request") { await server.asked == 2 }
        #expect(try await session.token() == old)
        await server.answer(.failure(EtcdError(.noLeader, "no leader", endpoint: "http://m0")))
        try await eventually("the server gets a third request") {
            await session.doubt(old)
            return await server.asked == 3
        }
        #expect(try await session.token() == old)
        await server.answer(.success("new"))
        try await eventually("the token is new") { try await session.token().metadata.map(\.value) == ["new"] }
    }

    @Test("No text form of credentials shows the password")
    func secrecy() {
        let credentials = EtcdCredentials(user: "root", password: "hunter2")
        var dumped = ""
        dump(credentials, to: &dumped)
        for text in ["\(credentials)", String(reflecting: credentials), dumped, "\([credentials])"] {
            #expect(!text.contains("hunter2"))
        }
    }
}
