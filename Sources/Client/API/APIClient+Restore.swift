import KeyRestore
import Model

extension APIClient {
    /// Plans a restore of keys, or carries out the plan that the request confirms.
    ///
    /// - Throws: `APIError`.
    func restore(_ request: KeyRestoreRequest, in cluster: RecordQuery) async throws -> KeyRestoreReport {
        try report(in: try await post(request, to: cluster.path + "/restore"))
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
        return (document["objects"]?.array ?? [], try report(in: rest))
    }

    private func post(
        _ request: KeyRestoreRequest, to path: String, _ parameters: [(String, String)] = []
    ) async throws -> Value {
        var client: APIClient = self
        // The answer names each selected key, and those of Kubernetes twice.
        client.answerLimit = 512 << 20
        do {
            return try await client.json("POST", path, parameters, body: request.body)
        } catch let error as APIError where request.file != nil {
            // An earlier controller refuses the field, or the size of the body before it reads the field.
            guard var status = error.status,
                ["file: unknown field", "the request is longer than 256 KiB"].contains(where: status.message.hasPrefix)
            else { throw error }
            status.message =
                "the controller at \(server) is too old for \"--from-file\", and nothing was changed; upgrade it, and "
                + "compare the versions with \"lodestone version\""
            throw APIError.refused(status)
        }
    }

    private func report(in document: Value) throws -> KeyRestoreReport {
        var decoding = Decoding.ignoringUnknownFields
        guard let report = KeyRestoreReport.decode(document, &decoding) else {
            throw APIError.unintelligible(
                "the controller at \(server) sent a plan in an unknown format; its version may differ from that of "
                    + "lodestone here: compare them with \"lodestone version\"")
        }
        return report
    }
}

extension KeyRestoreRequest {
    /// The request as it is sent; a controller of an earlier version refuses `cascade`, even if it is false.
    var body: Value {
        var document = encoded
        if !cascades { document["cascade"] = nil }
        return document
    }
}
