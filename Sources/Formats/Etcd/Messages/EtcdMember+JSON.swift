package import Model

/// The JSON in which etcd stores a member and shows it to its peers; empty fields are missing.
extension EtcdMember {
    /// Reads a document; the ID is given, because it has more bits than an integer of `Value`.
    package init(id: MemberID, document: Value) {
        func texts(_ name: String) -> [String] { document[name]?.array?.compactMap(\.string) ?? [] }
        self.init(
            id: id, name: document["name"]?.string ?? "", peerURLs: texts("peerURLs"), clientURLs: texts("clientURLs"),
            isLearner: document["isLearner"]?.bool ?? false)
    }

    /// Reads the bytes of a document; nil if they are not JSON.
    init?(id: MemberID, json: [UInt8]) {
        guard let document = try? Value(json: json) else { return nil }
        self.init(id: id, document: document)
    }

    /// The document of a voter that has not started yet.
    var voterJSON: [UInt8] {
        let document: Value = [
            "id": .numeral("\(id.rawValue)"), "peerURLs": .array(peerURLs.map(Value.string)), "name": .string(name),
        ]
        return document.jsonBytes
    }
}
