/// The etcd user that a command without a record was given; the commands in its remedies need that user too.
package struct CommandLogin: Sendable {
    let user: String
    /// Nil if the password is in the environment.
    let passwordFile: String?

    package init(user: String, passwordFile: String?) { (self.user, self.passwordFile) = (user, passwordFile) }

    /// The options for a command of Lodestone.
    var arguments: [String] { ["--user", user] + (passwordFile.map { ["--password-file", $0] } ?? []) }
}
