/// Where the credentials of this machine come from.
enum CredentialsOrigin: Sendable, Equatable {
    /// A role, and the Security Token Service (STS) that issues its credentials.
    struct Role: Sendable, Equatable {
        var service: String
        var region: String
        /// The parameters of the request, such as `RoleArn`.
        var parameters: [String: String]
    }

    case keys(S3Credentials)
    case webIdentity(Role, tokenFile: String)
    indirect case assumed(Role, by: CredentialsOrigin)
    /// The agent of ECS or of EKS Pod Identity.
    case container(url: String)
    /// The command line of `credential_process`.
    case process(String)

    /// The origin as messages name it.
    ///
    /// A command line or a URL may contain a secret.
    var subject: String {
        switch self {
        case .keys: "the credentials for S3"
        case .webIdentity(let role, _), .assumed(let role, _):
            "the role \(role.parameters["RoleArn"] ?? "of the web identity")"
        case .container: "the container credentials"
        case .process: "the credential_process"
        }
    }
}
