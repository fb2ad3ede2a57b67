/// The custom resource from which a record has its spec, as an annotation of the record notes it.
///
/// The resource has the kind, the namespace and the name of the record. A record without the annotation belongs to a
/// person, and no resource changes it.
package struct RecordOrigin: Structure {
    package static let key: String = "lodestone.dev/custom-resource"
    /// The value of a record that has had no resource yet, and that the one with its name may take.
    ///
    /// A Secret has the annotation too, with the uid and the version of its original in Kubernetes.
    package static let open: String = "open"

    package var uid: String = ""
    package var digest: String = ""
    package var isDetached: Bool = false
    package var isDeleted: Bool = false
    package var requests: [String: String] = [:]

    package init() {}

    /// Reads the value of the annotation; nil if it is missing or invalid.
    package init?(annotation: String?) {
        guard annotation != Self.open else {
            isDetached = true
            return
        }
        var decoding: Decoding = .ignoringUnknownFields
        guard let annotation, let value = try? Value(json: annotation), let origin = Self.decode(value, &decoding)
        else { return nil }
        self = origin
    }

    package init?(of record: Value?) {
        self.init(annotation: record?[path: "metadata", "annotations", Self.key]?.string)
    }

    package static let fields: [Field<RecordOrigin>] = [
        Field("uid", \.uid, "The uid of the resource.", required: true, .nonEmpty),
        Field("digest", \.digest, "A digest of the manifest that was last applied."),
        Field("detached", \.isDetached, "Whether the resource is gone; the next one with its name takes the record."),
        Field("deleted", \.isDeleted, "Whether the resource was deleted on purpose, and is not only missing."),
        Field("requests", \.requests, "The annotations with requests that the record has got."),
    ]
}
