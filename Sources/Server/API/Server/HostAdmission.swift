public import Model
import Transport

/// Invites machines, lets invited ones join, and answers machines whether they still have a record.
public struct HostAdmission: Sendable {
    enum Topic {
        /// An administrator invites a machine (`POST /host-invitations`).
        case invitation
        /// An invited machine joins (`POST /host-joinings`).
        case joining
        /// A machine asks whether it still has a record (`POST /host-records`).
        case record
    }

    private let invite: @Sendable (Value) async throws(APIStatus) -> Value
    private let join: @Sendable (_ request: Value, _ sender: String) async throws(APIStatus) -> Value
    private let check: @Sendable (Value) async throws(APIStatus) -> Value

    /// Creates the routes.
    ///
    /// - Parameters:
    ///   - invite: creates an invitation; only users who may create records of machines get this far.
    ///   - join: checks a request of a machine, which proves by itself that it was invited.
    ///   - check: answers a machine whether it still has a record; its certificate proves that it had one.
    public init(
        invite: @escaping @Sendable (Value) async throws(APIStatus) -> Value,
        join: @escaping @Sendable (_ request: Value, _ sender: String) async throws(APIStatus) -> Value,
        check: @escaping @Sendable (Value) async throws(APIStatus) -> Value
    ) {
        (self.invite, self.join, self.check) = (invite, join, check)
    }

    /// The routes of a server that runs no members.
    public static let nothing = HostAdmission(
        invite: { _ throws(APIStatus) in throw .unknownPath },
        join: { _, _ throws(APIStatus) in throw .unknownPath },
        check: { _ throws(APIStatus) in throw .unknownPath })

    /// Responds to a request of an administrator or of a machine.
    func respond(_ request: HTTPServerRequest, _ topic: Topic) async throws(APIStatus) -> HTTPServerResponse {
        guard request.method == "POST" else { throw .methodNotAllowed }
        let question = try RequestBody.question(request)
        switch topic {
        case .invitation: return .json(try await invite(question), status: 201)
        case .joining: return .json(try await join(question, request.client.address), status: 201)
        case .record: return .json(try await check(question), status: 201)
        }
    }
}
