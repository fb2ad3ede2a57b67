package import Model
import Transport

/// One connection on which a member has proven its ID, for calls that change this member alone.
///
/// A URL can lead to another member with every connection, as that of a Kubernetes Service does. The answer to a
/// defragmentation names no member, so the proof must come first, on the same connection. The connection blocks its
/// thread while it waits, as described in `GRPCPipeline`.
package final class MemberConnection {
    /// How many connections are opened until one leads to the member.
    private static let attempts: Int = 24

    private let client: EtcdClient
    private let pipeline: GRPCPipeline
    private let metadata: [(name: String, value: String)]

    private init(_ client: EtcdClient, _ metadata: [(name: String, value: String)]) throws(EtcdError) {
        (self.client, self.metadata) = (client, metadata)
        do {
            pipeline = try GRPCPipeline(client.endpoint, method: EtcdMethod.status.path, bell: try GRPCPipeline.Bell())
        } catch {
            throw EtcdError(error, isIdempotent: true)
        }
    }

    /// Connects to the URL of a client until the member itself answers.
    ///
    /// - Throws: `EtcdError`, with `otherMember` if no connection leads to the member. Nothing was changed.
    package static func open(to member: MemberKey, through client: EtcdClient) async throws(EtcdError)
        -> MemberConnection
    {
        // This call renews a token that has expired, and reports a refusal with its reason.
        var found = try await client.status().header
        let metadata = try await client.metadata(renewing: false)
        for _ in 0..<attempts {
            let connection = try MemberConnection(client, metadata)
            found = try await connection.status().header
            if MemberKey(found) == member { return connection }
        }
        throw member.mistaken(for: found, at: client.endpoint.url, wasSent: .no)
    }

    package func status() async throws(EtcdError) -> EtcdStatus {
        let message = try await call(.status, [], timeout: client.timeout)
        do {
            return try message.decode(EtcdStatus.init(decoding:))
        } catch {
            throw client.malformed(error)
        }
    }

    /// Rewrites the database file of the member, as `EtcdClient.defragment(timeout:)` does.
    package func defragment(timeout: Duration) async throws(EtcdError) {
        _ = try await call(.defragment, [], timeout: timeout)
    }

    /// Transfers the leadership from the member to another one.
    package func moveLeader(to other: MemberID) async throws(EtcdError) {
        var writer = ProtobufWriter()
        writer.uint64(1, other.rawValue)
        _ = try await call(.moveLeader, writer.bytes, timeout: client.timeout)
    }

    private func call(
        _ method: EtcdMethod, _ request: [UInt8], timeout: Duration
    ) async throws(EtcdError) -> GRPCMessage {
        func failure(_ code: EtcdError.Code, _ text: String) -> EtcdError {
            EtcdError(code, text, endpoint: client.endpoint.url, isIdempotent: method.isIdempotent)
        }
        let deadline = ContinuousClock.now + timeout
        var answer: GRPCPipeline.Answer?
        do throws(GRPCError) {
            try pipeline.send(request, method: method.path, metadata: metadata)
            while answer == nil, !Task.isCancelled, ContinuousClock.now < deadline {
                answer = try pipeline.answers(within: .milliseconds(200)).first
            }
        } catch {
            throw EtcdError(error, isIdempotent: method.isIdempotent)
        }
        guard let answer else {
            throw failure(Task.isCancelled ? .cancelled : .timeout, "\(method.path) got no answer")
        }
        do {
            return try answer.result.get()
        } catch {
            throw EtcdError(error, isIdempotent: method.isIdempotent)
        }
    }
}
