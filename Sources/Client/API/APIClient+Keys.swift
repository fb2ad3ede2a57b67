import Model

extension APIClient {
    /// Reads a page of a cluster's keys.
    ///
    /// - Parameters:
    ///   - cluster: The cluster.
    ///   - prefix: The beginning of the keys.
    ///   - after: The last key of the previous page.
    ///   - revision: The revision to read; nil for the latest.
    ///   - limit: The largest number of keys.
    ///   - past: The state to read from backups instead of `revision`.
    /// - Returns: The keys without their values.
    /// - Throws: `APIError`.
    func keys(
        of cluster: RecordQuery, prefix: EtcdKey, after: EtcdKey?, revision: Int64?, limit: Int, past: PastPoint? = nil
    ) async throws -> KeyPage {
        let parameters: [(String, String?)] = [
            ("prefix", prefix.text), ("after", after?.text), ("revision", revision.map { "\($0)" }),
            ("limit", "\(limit)"),
        ]
        return try await decoded(KeyPage.self, at: cluster.path + "/keys", parameters + (past?.parameters ?? []))
    }

    /// Reads the value of a key, or a part of it.
    ///
    /// - Parameters:
    ///   - key: The key.
    ///   - cluster: The cluster.
    ///   - format: The form of the value; nil for YAML if it is a document, else the stored bytes.
    ///   - offset: The position of the part.
    ///   - revision: The revision to read; nil for the latest.
    ///   - history: The largest number of earlier versions to list; with any, a deleted key is found too.
    ///   - isRevealed: Whether to show the values of Secrets.
    ///   - past: The state to read from backups instead of `revision`.
    /// - Returns: The part, with the key's revisions.
    /// - Throws: `APIError`.
    func value(
        of key: EtcdKey, in cluster: RecordQuery, as format: KeyFormat?, from offset: Int = 0, revision: Int64?,
        history: Int = 0, isRevealed: Bool, past: PastPoint? = nil
    ) async throws -> KeyContent {
        let parameters: [(String, String?)] = [
            ("key", key.text), ("format", format?.rawValue), ("offset", offset > 0 ? "\(offset)" : nil),
            ("revision", revision.map { "\($0)" }), ("history", history > 0 ? "\(history)" : nil),
            ("deleted", history > 0 ? "true" : nil), ("reveal", isRevealed ? "true" : nil),
            ("log", history > 0 ? "true" : nil),
        ]
        return try await decoded(KeyContent.self, at: cluster.path + "/value", parameters + (past?.parameters ?? []))
    }

    /// Reads a page of the keys that changed between two states of a cluster.
    ///
    /// - Throws: `APIError`.
    func changes(of cluster: RecordQuery, _ query: ChangeQuery, isRevealed: Bool) async throws -> ChangePage {
        var parameters: [(String, String?)] = [
            ("prefix", EtcdKey(query.keys.prefix).text), ("after", query.keys.after.map { EtcdKey($0).text }),
            ("limit", "\(query.keys.limit)"), ("kubernetesNamespace", query.kubernetesNamespace), ("kind", query.kind),
            ("incarnation", query.since.incarnation), ("diff", query.readsValues ? "true" : nil),
            ("reveal", isRevealed ? "true" : nil),
        ]
        for (name, point) in [("since", query.since), ("until", query.until)] {
            parameters.append((name, point.time?.text(fractionDigits: 3)))
            parameters.append((name + "Revision", point.revision.map { "\($0)" }))
        }
        return try await decoded(ChangePage.self, at: cluster.path + "/changes", parameters)
    }

    private func decoded<Answer: Structure>(
        _ type: Answer.Type, at path: String, _ parameters: [(String, String?)]
    ) async throws -> Answer {
        let given = parameters.compactMap { name, text in text.map { (name, $0) } }
        var body = Value.Members()
        for (name, text) in given { body.append(name, .string(text)) }
        // Long keys do not fit into a URL.
        let isLong = given.reduce(0) { $0 + $1.1.utf8.count } > 2000
        let document = try await isLong ? json("POST", path, body: .object(body)) : json("GET", path, given)
        var decoding = Decoding.ignoringUnknownFields
        guard let answer = Answer.decode(document, &decoding) else {
            throw APIError.unintelligible(
                "the controller at \(server) sent keys in an unknown format; its version may differ from that of "
                    + "lodestone here: compare them with \"lodestone version\"")
        }
        return answer
    }
}
