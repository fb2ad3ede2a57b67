import KeyRestore
import Model

extension APIClient {
    /// Plans a restore of keys, or carries out the plan that the request confirms.
    ///
    /// - Throws: `APIError`.
    func restore(_ request: KeyRestoreRequest, in cluster: RecordQuery) async throws -> KeyRestoreReport {
        try KeyRestoreReport.read(answer: try await post(request, to: cluster.path + "/restore"))
    }

    /// Reads Kubernetes objects of the past as manifests; the report has the keys that are left out.
    ///
    /// - Throws: `APIError`.
    func manifests(
        _ request: KeyRestoreRequest, in cluster: RecordQuery, isRevealed: Bool
    ) async throws -> (objects: [Value], rest: KeyRestoreReport) {
        let document = try await post(request, to: cluster.path + "/manifests", isRevealed ? [("reveal", "true")] : [])
        let rest: Value = [
            "source": document["source"] ?? [:], "entries": document["omitted"] ?? [], "notes": document["notes"] ?? [],
        ]
        return (document["objects"]?.array ?? [], try KeyRestoreReport.read(answer: rest))
    }

    private func post(
        _ request: KeyRestoreRequest, to path: String, _ parameters: [(String, String)] = []
    ) async throws -> Value {
        var client: APIClient = self
        // The answer names each selected key, and those of Kubernetes twice.
        client.answerLimit = 512 << 20
        return try await client.json("POST", path, parameters, body: request.encoded)
    }
}
