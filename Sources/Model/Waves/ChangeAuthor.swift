/// The user with whose rights the controller changes records later; the API notes it in an annotation.
public struct ChangeAuthor: Structure {
    /// The annotation.
    public static let key: String = "lodestone.dev/author"
    /// The value of the annotation with which a user becomes the author.
    public static let takeOver: String = "me"

    public var user: String = ""
    public var groups: [String] = []
    /// The name of the user's AccessToken; empty for another credential.
    public var token: String = ""
    public var tokenUID: String = ""
    public var expires: Timestamp?

    /// Creates an author without a name.
    public init() {}

    /// Reads the value of the annotation; nil if it is not valid.
    public init?(text: String) {
        var decoding = Decoding()
        guard let value = try? Value(json: text), let author = Self.decode(value, &decoding) else { return nil }
        self = author
    }

    /// The value of the annotation.
    public var text: String { encoded.json }

    public static let fields: [Field<ChangeAuthor>] = [
        Field("user", \.user, "The user's name.", required: true, .nonEmpty),
        Field("groups", \.groups, "The user's groups."),
        Field("token", \.token, "The name of the user's AccessToken."),
        Field("tokenUID", \.tokenUID, "The uid of that AccessToken."),
        Field("expires", \.expires, "When the user's client certificate expires."),
    ]
}

/// A change of a cluster's spec that passes the same checks as a request of its author.
package struct AuthoredWrite: Sendable, Equatable {
    package enum Answer: Sendable, Equatable {
        /// The write was made, or would be; with the warnings that a client gets.
        case accepted([String])
        /// The author may not even read the cluster.
        case hidden
        /// The author may not make this write.
        case forbidden(String)
        /// The author's credential is no longer valid.
        case unauthorized(String)
        /// This write is refused for every user.
        case refused(String)
        /// The cluster was deleted, or its spec has changed.
        case outdated
        /// The records cannot be read or written now.
        case unavailable(String)
    }

    package let namespace: String
    package let name: String
    /// The uid that the cluster must have.
    package let uid: String
    /// The generation that the cluster must have.
    package let generation: Int64?
    /// The merge patch of the spec.
    package let patch: Value

    /// Creates the write of a cluster whose spec must not change in between.
    package init(_ patch: Value, of cluster: ObjectMeta) {
        (namespace, name, uid, generation) = (cluster.namespace, cluster.name, cluster.uid, cluster.generation)
        self.patch = patch
    }

    package var cluster: String { "\(namespace)/\(name)" }
}
