/// The Secrets of Kubernetes from which `lodestone import` took the values of a Secret, as an annotation notes them.
///
/// The controller reads them with its own rights, so only a user who may reveal all Secrets can set the annotation.
package struct SecretOrigin: Structure {
    package static let key: String = "lodestone.dev/follows"

    package var namespace: String = ""
    package var entries: [String: String] = [:]
    package var uid: String = ""
    package var pool: String = ""

    package init() {}

    /// Reads the value of the annotation; nil if it is missing or invalid.
    package init?(annotation: String?) {
        var decoding: Decoding = .ignoringUnknownFields
        guard let annotation, let value = try? Value(json: annotation), let origin = Self.decode(value, &decoding)
        else { return nil }
        self = origin
    }

    package static let fields: [Field<SecretOrigin>] = [
        Field("namespace", \.namespace, "The namespace of Kubernetes.", required: true, .nonEmpty),
        Field("entries", \.entries, "The origin of each value, as SECRET/KEY.", required: true),
        Field("uid", \.uid, "The uid of one of the Secrets, which shows the pool of the same Kubernetes cluster."),
        Field("pool", \.pool, "That pool, once the controller has found it."),
    ]

    /// The Secret and the key from which each value comes.
    package var places: [(own: String, secret: String, key: String)] {
        entries.sorted { $0.key < $1.key }.map { own, place in
            (own, String(place.prefix { $0 != "/" }), String(place.drop { $0 != "/" }.dropFirst()))
        }
    }
}
