import TestSupport
import Testing

/// Gives the tests of a serialized suite one server, because its start costs more than most of them.
struct SharedS3: SuiteTrait, TestScoping {
    @TaskLocal private static var server: RealS3?

    /// Runs `body` with the server of the suite.
    static func with(_ body: (RealS3) async throws -> Void) async throws { try await body(try #require(server)) }

    @concurrent
    func provideScope(
        for test: Test, testCase: Test.Case?, performing function: @concurrent @Sendable () async throws -> Void
    ) async throws {
        try await withRealS3 { server in
            try await Self.$server.withValue(server) { try await function() }
        }
    }
}
