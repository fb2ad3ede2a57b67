import Model

/// Finds the credentials of this machine in the places where the AWS tools read them: the environment, then the shared
/// credentials file.
///
/// The file is read for every use, because another program may refresh it. No server is asked for credentials.
public struct S3CredentialsSource: Sendable {
    private let environment: @Sendable (String) -> String?

    /// Creates a source; `environment` returns the value of a variable, or nil.
    public init(environment: @escaping @Sendable (String) -> String?) {
        self.environment = environment
    }

    /// The current credentials.
    ///
    /// - Throws: `ArchiveError` with the code `misconfigured` if there are none.
    public func credentials() throws(ArchiveError) -> S3Credentials {
        if let id = given("AWS_ACCESS_KEY_ID"), let key = given("AWS_SECRET_ACCESS_KEY") {
            return S3Credentials(accessKeyID: id, secretAccessKey: key, sessionToken: given("AWS_SESSION_TOKEN"))
        }
        let home = given("HOME") ?? "/root"
        let path = given("AWS_SHARED_CREDENTIALS_FILE") ?? "\(home)/.aws/credentials"
        let profile = given("AWS_PROFILE") ?? "default"
        let bytes: [UInt8]
        do {
            bytes = try FileReader.bytes(of: path, upTo: 1 << 20)
        } catch {
            throw missing("the controller's environment has no AWS_ACCESS_KEY_ID, and \(path) cannot be read")
        }
        let entries = ProfileFile.entries(of: profile, in: String(decoding: SavedText.utf8(bytes), as: UTF8.self))
        guard let entries else { throw missing("\(path) has no profile \"\(profile)\"") }
        guard let id = entries["aws_access_key_id"], let key = entries["aws_secret_access_key"] else {
            throw missing("the profile \"\(profile)\" in \(path) has no aws_access_key_id and aws_secret_access_key")
        }
        return S3Credentials(accessKeyID: id, secretAccessKey: key, sessionToken: entries["aws_session_token"])
    }

    private func given(_ name: String) -> String? {
        let value = environment(name).map { String($0.filter { !$0.isWhitespace }) }
        return value?.isEmpty ?? true ? nil : value
    }

    private func missing(_ detail: String) -> ArchiveError {
        ArchiveError(
            .misconfigured, "the credentials for S3", detail,
            remedy: "set credentialsSecretRef of the storage, or give the controller credentials")
    }
}
