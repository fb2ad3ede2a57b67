package import Archive
import Model
package import Transport

/// What the controller's administrator lends to records: credentials for buckets, and remotes of rclone.
public struct StorageGrants: Sendable {
    /// The namespace that stands for all.
    package static let everyNamespace: String = "*"

    /// The server-side encryption, by bucket.
    package var encryptions: [String: S3Encryption] = [:]
    package var rcloneConfiguration: String?
    /// The namespaces that may use a remote, by its name.
    package var remotes: [String: Set<String>] = [:]
    /// The controller's own credentials, by the buckets for which records may use them.
    private(set) var credentials: [String: RenewedCredentials] = [:]
    private let environment: [String: String]

    /// Creates grants that lend nothing; `environment` is that of the controller.
    public init(environment: [String: String] = [:]) { self.environment = environment }

    /// Lends the credentials of a profile for a bucket, or those that the environment names.
    package mutating func lend(_ bucket: String, profile: String? = nil, engine: HTTPEngine) {
        let source: S3CredentialsSource = S3CredentialsSource(
            environment: environment, profile: profile,
            remedy: "set credentialsSecretRef of the storage, or give the controller credentials")
        credentials[bucket] = RenewedCredentials(source, engine: engine)
    }

    /// The place that a record of a namespace names; the empty namespace is that of the administrator.
    ///
    /// - Throws: `AccessProblem` if the remote is not granted; `ArchiveError`.
    func place(_ spec: RcloneStorageSpec, in namespace: String) throws -> RclonePlace {
        // A status holds settings too, and admission does not check those.
        if let problem = spec.validate(at: "storage.rclone").first {
            throw AccessProblem(reason: "RemoteInvalid", description: "\(problem)")
        }
        let isGranted: Bool =
            namespace.isEmpty || !remotes[spec.remote, default: []].isDisjoint(with: [namespace, Self.everyNamespace])
        guard isGranted, let rcloneConfiguration else {
            throw AccessProblem(
                reason: "RemoteNotGranted",
                description:
                    "storage.rclone.remote: \"\(spec.remote)\" is not granted to namespace \"\(namespace)\"; start the "
                    + "controller with `--rclone-config FILE --rclone-remote \(shell: spec.remote)=\(shell: namespace)`"
            )
        }
        return try RclonePlace(
            remote: spec.remote, path: spec.path, configuration: rcloneConfiguration, environment: environment)
    }
}
