import Model

/// What a server-side apply takes from the document that it gets.
enum AppliedConfiguration {
    /// Returns the part of an applied document that this path can set: the subresource, or everything except the
    /// status.
    static func wanted(_ document: Value, _ target: RecordTarget) -> Value {
        var wanted = document
        switch target.subresource {
        case nil:
            wanted["status"] = nil
            if target.kind.kind == Secret.kind {
                wanted = withTextsFolded(wanted)
            }
        case .status:
            wanted = conditions(of: document)
            wanted["status"] = document["status"]
        case .scale:
            wanted = conditions(of: document)
            if let replicas = document[path: "spec", "replicas"] {
                wanted["spec"] = ["size": replicas]
            }
        }
        return wanted
    }

    /// Returns a document with only the conditions `resourceVersion` and `uid`.
    private static func conditions(of document: Value) -> Value {
        var metadata = Value.Members()
        for field in ["resourceVersion", "uid"] {
            metadata[field] = document[path: "metadata", field]
        }
        return metadata.isEmpty ? [:] : ["metadata": .object(metadata)]
    }

    /// Moves the plain texts of a Secret to its data, in stored form, so that their fields get owners there.
    private static func withTextsFolded(_ document: Value) -> Value {
        guard let texts = document["stringData"]?.members else { return document }
        var folded = document
        let stored = document["data"].flatMap { $0 == .null ? nil : $0 } ?? [:]
        guard let data = stored.members else { return document }
        var others = Value.Members()
        var encoded = Value.Members()
        for (key, text) in texts {
            if let text = text.string {
                encoded.append(key, .string(Base64.encode(Array(text.utf8))))
            } else {
                // A value that is not text stays here, so that validation reports it under its own name.
                others.append(key, text)
            }
        }
        let all = data.merging(encoded) { _, _, text in text }
        if !all.isEmpty {
            folded["data"] = .object(all)
        }
        folded["stringData"] = .none
        if !others.isEmpty {
            folded["stringData"] = .object(others)
        }
        return folded
    }
}
