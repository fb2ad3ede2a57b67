import Model

extension APIClient {
    /// The largest part of a value that is requested, in bytes; the controller reads the whole value for each part.
    private static let partSize: Int = 4 << 20

    /// Reads up to `query.limit` keys of one state without their values, page by page.
    ///
    /// - Throws: `APIError`, and the errors of `show`.
    func keys(of cluster: RecordQuery, _ query: KeyQuery, show: (KeyPage) throws -> Void) async throws {
        try await pages(at: cluster.path + "/keys", listing: "keys", from: query, show: show) { query in
            query.parameters + [("revision", query.revision.map { "\($0)" })] + (query.past?.parameters ?? [])
        } next: { query, end, count in
            var next: KeyQuery = query
            (next.past, next.revision) = (end.source?.point, end.source == nil ? end.revision : nil)
            (next.after, next.limit) = (end.keys.last?.key.bytes, query.limit - count)
            return end.hasMore && next.limit > 0 ? next : nil
        }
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
            ("log", history > 0 ? "true" : nil), ("limit", history > 0 ? nil : "\(Self.partSize)"),
        ]
        return try KeyContent.read(
            answer: try await document(at: cluster.path + "/value", parameters + (past?.parameters ?? [])))
    }

    /// Reads up to `query.keys.limit` keys that changed between two states of a cluster, page by page.
    ///
    /// - Throws: `APIError`, and the errors of `show`.
    func changes(
        of cluster: RecordQuery, _ query: ChangeQuery, isRevealed: Bool, show: (ChangePage) throws -> Void
    ) async throws {
        try await pages(at: cluster.path + "/changes", listing: "changes", from: query, show: show) { query in
            var parameters: [(String, String?)] = [
                ("kubernetesNamespace", query.kubernetesNamespace), ("kind", query.kind),
                ("incarnation", query.since.incarnation), ("diff", query.readsValues ? "true" : nil),
                ("reveal", isRevealed ? "true" : nil),
            ]
            for (name, point) in [("since", query.since), ("until", query.until)] {
                parameters.append((name, point.time?.text(fractionDigits: 3)))
                parameters.append((name + "Revision", point.revision.map { "\($0)" }))
            }
            return query.keys.parameters + parameters
        } next: { query, end, count in
            var next: ChangeQuery = query
            (next.since, next.until) = (end.since.point, end.until.point)
            (next.keys.after, next.keys.limit) = (end.changes.last?.key.bytes, query.keys.limit - count)
            return end.hasMore && next.keys.limit > 0 ? next : nil
        }
    }

    /// Reads each page while the one before it is decoded and shown.
    ///
    /// `next` gets a page with only the last element of its list, and the length of that list.
    private func pages<Query, Page: Structure>(
        at path: String, listing name: String, from first: Query, show: (Page) throws -> Void,
        parameters: (Query) -> [(String, String?)], next: (Query, Page, Int) -> Query?
    ) async throws {
        var (query, present): (Query, Value) = (first, try await document(at: path, parameters(first)))
        while let list = present[name]?.array, let last = list.last {
            var end: Value = present
            end[name] = [last]
            guard let following = next(query, try Page.read(answer: end), list.count) else { break }
            let asked: [(String, String?)] = parameters(following)
            async let coming: Value = document(at: path, asked)
            try show(try Page.read(answer: present))
            (query, present) = (following, try await coming)
        }
        try show(try Page.read(answer: present))
    }

    private func document(at path: String, _ parameters: [(String, String?)]) async throws -> Value {
        let given = parameters.compactMap { name, text in text.map { (name, $0) } }
        var body = Value.Members()
        for (name, text) in given { body.append(name, .string(text)) }
        // Long keys do not fit into a URL.
        let isLong = given.reduce(0) { $0 + $1.1.utf8.count } > 2000
        return try await isLong ? json("POST", path, body: .object(body)) : json("GET", path, given)
    }
}

extension KeyQuery {
    /// The parameters that select the keys of the next page.
    fileprivate var parameters: [(String, String?)] {
        [
            ("prefix", EtcdKey(prefix).text), ("after", after.map { EtcdKey($0).text }),
            ("limit", "\(min(limit, Self.mostKeys))"),
        ]
    }
}
