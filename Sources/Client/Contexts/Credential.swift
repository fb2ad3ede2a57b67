import Model
import Pods

/// The credential of a kubeconfig's user, apart from a client certificate.
enum Credential: Sendable {
    /// No credential, or only a client certificate.
    case none
    case token(String)
    /// A file with a bearer token. Its content can change.
    case tokenFile(KubeconfigFile, String)
    /// A program that prints a token or a certificate.
    case program(CredentialProgram)

    /// Reads the credential of a user entry.
    ///
    /// Only an entry that `isTrusted` may run programs.
    ///
    /// - Throws: `CommandFailure` for a credential that Lodestone does not support. Otherwise requests would be sent
    ///   without credentials.
    init(_ user: KubeconfigSet.Entry, isTrusted: Bool) throws {
        if user.text("as") != nil {
            throw user.file.failure(
                "uses impersonation for \"\(user.name)\", which Lodestone does not support; remove the field \"as\"")
        }
        if let file = user.text("tokenFile") {
            self = .tokenFile(user.file, file)
        } else if let token = user.text("token") {
            // A token copied from a file can end with a line feed, which no header may contain.
            self = .token(token.trimmed)
        } else if user.text("username") != nil || user.text("password") != nil {
            throw user.file.failure(
                "has a user name and a password for \"\(user.name)\"; a Lodestone controller accepts only tokens and "
                    + "certificates: ask an administrator to run \"lodestone token create\"")
        } else if let program = user.content["exec"], program != .null {
            guard isTrusted else {
                throw user.file.failure(
                    "runs the program \(program["command"]?.string ?? "") for \"\(user.name)\", but other users can "
                        + "write this file; if you trust the program, use --kubeconfig \(shell: user.file.shownAs)")
            }
            self = .program(try CredentialProgram(program, of: user))
        } else if user.content["auth-provider"] != nil {
            throw user.file.failure(
                "has an auth-provider for \"\(user.name)\", which kubectl no longer supports since version 1.26; use a "
                    + "token or an exec entry"
            )
        } else {
            self = .none
        }
    }
}
