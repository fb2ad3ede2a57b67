internal import Model

/// A document that is about to be stored: its metadata decoded, the rest unchanged.
struct RecordDraft {
    let kind: Kind
    var metadata: ObjectMeta
    /// Everything but `apiVersion`, `kind` and `metadata`.
    var body: Value.Members

    /// Splits a document into its parts.
    ///
    /// - Throws: ``StoreError/invalid(_:reason:)`` when the document is not an object or its metadata cannot be
    ///   decoded.
    init(_ document: Value, kind: Kind) throws(StoreError) {
        guard var members = document.members else {
            throw .invalid(nil, reason: "a record must be an object, not \(document.typeName)")
        }
        var decoding = Decoding()
        let metadata = decoding.within("metadata") { ObjectMeta.decode(members["metadata"] ?? [:], &$0) }
        guard let metadata else {
            throw .invalid(nil, reason: decoding.problems.map(\.description).joined(separator: "; "))
        }
        for name in ["apiVersion", "kind", "metadata"] { members[name] = nil }
        self.kind = kind
        self.metadata = metadata
        body = members
    }

    /// Takes the metadata and the status of an object, for a write that changes nothing else.
    ///
    /// To encode the whole object would take three times as long.
    init<Object: SpecifiedResource>(statusOf object: Object) {
        kind = Object.kind
        metadata = object.metadata
        let status = object.status.encoded
        body = status.isVacant ? [:] : ["status": status]
    }

    var id: RecordID { RecordID(kind, namespace: metadata.namespace, name: metadata.name) }

    /// The desired state; only its changes increase `generation`.
    var spec: Value? { body["spec"] }

    /// The reported state; nil also for kinds without status.
    var status: Value? {
        get { kind.hasStatus ? body["status"] : nil }
        set { if kind.hasStatus { body["status"] = newValue } }
    }

    var isDeleting: Bool { metadata.deletionTimestamp != nil }

    /// The uids of the records that own this one.
    var owners: Set<String> { Set(metadata.ownerReferences.map(\.uid)) }

    /// The whole document, with its members in the usual order.
    var document: Value {
        var members: Value.Members = [
            "apiVersion": .string(kind.apiVersion), "kind": .string(kind.name), "metadata": metadata.encoded,
        ]
        for (name, value) in body { members.append(name, value) }
        return .object(members)
    }

    /// Whether both have the same content; the revision is ignored.
    func says(the same: RecordDraft) -> Bool {
        var own = metadata
        own.resourceVersion = same.metadata.resourceVersion
        return own == same.metadata && body == same.body
    }
}
