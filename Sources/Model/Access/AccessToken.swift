/// A bearer token that authenticates a user to the API until it expires or is revoked.
///
/// The server stores only a digest. The client creates the token, shows it once, and sends it only as a bearer token.
public struct AccessToken: Resource {
    public static let summary =
        "A bearer token that authenticates a user to the API. Only its digest is stored. It can expire and be revoked."
    public static let kind = Kind(
        group: Kind.lodestoneGroup, version: "v1alpha1", name: "AccessToken", plural: "accesstokens",
        shortNames: ["token"], categories: ["access"], isNamespaced: false, hasStatus: false)
    public var metadata = ObjectMeta()
    public var spec = AccessTokenSpec()

    public init() {}

    public static let fields: [Field<AccessToken>] = [
        Field("metadata", \.metadata, "Standard object metadata."),
        Field("spec", \.spec, "The user of the token, and when it expires.", required: true),
    ]

    public static let columns: [Column<AccessToken>] = [
        Column("User", "The user that the token authenticates.") { record, _ in .string(record.spec.user) },
        Column("Expires", "When the token expires.") { record, _ in
            .string(record.spec.expires?.description ?? "never")
        },
        Column("State", "Whether the token is valid: Active, Expired or Revoked.") { record, now in
            .string(record.state(at: now).rawValue)
        },
        .age,
        Column("Groups", "The user's groups.", wide: true) { record, _ in
            .string(record.spec.groups.joined(separator: ","))
        },
    ]

    public enum State: String, Sendable {
        case active = "Active"
        case expired = "Expired"
        case revoked = "Revoked"
    }

    /// Whether the token is valid at a given time.
    public func state(at now: Timestamp) -> State {
        if spec.revoked { return .revoked }
        guard let expires = spec.expires, expires <= now else { return .active }
        return .expired
    }

    /// Checks the names of the user and groups, and the form of the digest.
    public func validate() -> [FieldProblem] {
        var problems: [FieldProblem] = []
        let names =
            [(FieldPath("spec.user"), spec.user)]
            + spec.groups.enumerated().map { (FieldPath("spec.groups").appending($0), $1) }
        for (path, name) in names {
            let hasControls = name.unicodeScalars.contains { $0.properties.generalCategory == .control }
            if !(1...256).contains(name.utf8.count) || hasControls {
                problems.append(
                    FieldProblem(path, .invalid, "must be 1 to 256 bytes of text without control characters"))
            } else if name.hasPrefix("system:") {
                problems.append(
                    FieldProblem(path, .forbidden, "must not begin with \"system:\"; the server reserves these names"))
            }
        }
        let isDigest =
            spec.digest.utf8.count == 64
            && spec.digest.utf8.allSatisfy { byte in
                (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(byte)
                    || (UInt8(ascii: "a")...UInt8(ascii: "f")).contains(byte)
            }
        if !isDigest {
            problems.append(
                FieldProblem(
                    "spec.digest", .invalid, "must be a SHA-256 digest in 64 lower-case hexadecimal digits"))
        }
        return problems
    }
}

/// The user of a token, and when it expires.
public struct AccessTokenSpec: Structure {
    public var user = ""
    public var groups: [String] = []
    /// The SHA-256 of the token as clients send it, in hexadecimal digits.
    public var digest = ""
    /// When the token expires; nil for never.
    public var expires: Timestamp?
    /// Whether the token is revoked; this cannot be undone.
    public var revoked = false

    public init() {}

    public static let fields: [Field<AccessTokenSpec>] = [
        Field("user", \.user, "The user that the token authenticates; cannot be changed.", required: true),
        Field("groups", \.groups, "The user's groups; cannot be changed.", .atMost(100)),
        Field(
            "digest", \.digest,
            "The SHA-256 of the token as clients send it, lodestone_ included, in lower-case hexadecimal digits; "
                + "cannot be changed. The token itself is never stored.", required: true),
        Field("expires", \.expires, "When the token expires; never if not given."),
        Field("revoked", \.revoked, "Whether the token is revoked; this cannot be undone.", .decision),
    ]
}
