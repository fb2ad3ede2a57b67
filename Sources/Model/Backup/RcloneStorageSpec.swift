/// A place in a remote of the rclone configuration that the controller's administrator has written.
public struct RcloneStorageSpec: Structure {
    public var remote: String = ""
    public var path: String = ""

    public init() {}

    /// Reads the form `REMOTE:PATH` of rclone, without checking its parts.
    package init(text: String) {
        remote = String(text.prefix { $0 != ":" })
        path = String(text.dropFirst(remote.count + 1))
        while path.count > 1, path.hasSuffix("/") { path.removeLast() }
    }

    public static let fields: [Field<RcloneStorageSpec>] = [
        Field(
            "remote", \.remote,
            "The name of a remote in the controller's --rclone-config, which --rclone-remote grants to this namespace.",
            required: true, .nonEmpty),
        Field(
            "path", \.path,
            "The relative path in the remote, such as \"container/fleet\"; the root of the remote if not given."),
    ]

    /// Whether a text is only a name.
    ///
    /// In other texts, rclone finds options (`name,key=value`) or a type (`:local`).
    package static func isName(_ text: some StringProtocol) -> Bool {
        guard let first = text.first, first != "-", first != "." else { return false }
        return text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "-_.".contains($0)) }
    }

    package func validate(at field: FieldPath) -> [FieldProblem] {
        var problems: [FieldProblem] = []
        let allowed: String = "letters, digits, \"-\", \"_\" and \".\""
        if !remote.isEmpty, !Self.isName(remote) {
            // The message does not repeat the text, because its options may contain a password.
            problems.append(
                FieldProblem(
                    field.appending("remote"), .invalid,
                    "must be only the name of a remote, without \":\" or options; use \(allowed)"))
        }
        let names: [Substring] = path.split(separator: "/", omittingEmptySubsequences: false)
        if !path.isEmpty, path.utf8.count > 400 || !names.allSatisfy({ Self.isName($0) }) {
            problems.append(
                FieldProblem(
                    field.appending("path"), .invalid,
                    "must be a relative path like \"container/fleet\" of at most 400 bytes; use \(allowed), and start "
                        + "no name with \".\" or \"-\""))
        }
        return problems
    }
}
