import Model
public import Transport

/// Asks the controller that this machine joined.
public struct JoinedController: HostRegistry {
    /// The time limit of a question; meanwhile the members of the machine wait.
    private static let patience = Duration.seconds(5)

    private let engine: HTTPEngine

    /// Creates the registry; it connects only to ask.
    public init(engine: HTTPEngine) {
        self.engine = engine
    }

    /// Whether the machine still has a record; nil without an answer that its authority proves.
    public func hasRecord(of identity: HostIdentity) async -> Bool? {
        let credentials = identity.credentials
        let question = HostRecordQuestion(certificate: credentials.certificate)
        guard !identity.server.isEmpty, let answer = try? await ask(question, at: identity.server),
            let hasRecord = answer["hasRecord"]?.bool, let proof = answer["proof"]?.string,
            question.isProven(hasRecord: hasRecord, by: proof, of: credentials.authority)
        else { return nil }
        return hasRecord
    }

    /// Sends the question.
    ///
    /// The certificate of the API is not verified: nothing in the question is secret, and the answer has a proof.
    private func ask(_ question: HostRecordQuestion, at server: String) async throws -> Value {
        let isEncrypted = server.hasPrefix("https://")
        let endpoint = try Endpoint(url: server, tls: isEncrypted ? TLSOptions(skipsVerification: true) : nil)
        var request = HTTPClientRequest(
            method: "POST", path: "/host-records", headers: [("Content-Type", "application/json")],
            body: question.message.jsonBytes, timeout: Self.patience, maximumAnswerByteCount: 64 << 10)
        request.isIdempotent = true
        let response = try await HTTPClient(engine: engine, endpoint: endpoint).send(request)
        return try Value(json: response.body)
    }
}
