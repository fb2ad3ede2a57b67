import Archive
import Crypto
import Model
import System

/// The storage that `--to` names, and the Secrets that the controller needs for it.
struct BackupDestination: Sendable {
    private(set) var storage: BackupStorageSpec
    private(set) var secrets: [Secret] = []

    /// Reads a location; `former` is the cluster's storage, whose other settings stay if the bucket is the same.
    init(
        _ location: String, _ options: ProtectionOptions, for cluster: ObjectMeta, former: BackupStorageSpec?,
        in session: Session
    ) throws {
        storage = LocationOptions().outline(of: location)
        guard let place = storage.s3 else { return }
        guard var s3 = try Self.completing(place, options.storage, former: former?.s3, session.environment) else {
            throw LocationOptions.incomplete(location)
        }
        try addSecrets(to: &s3, options, for: cluster, former: former?.s3, in: session)
        storage.s3 = s3
    }

    /// Nil if the bucket or its server is unknown.
    private static func completing(
        _ place: S3StorageSpec, _ given: RestoreStorageOptions, former: S3StorageSpec?, _ environment: [String: String]
    ) throws -> S3StorageSpec? {
        let variables: [String: String] = environment.filter { !$0.value.isEmpty }
        let known: S3StorageSpec? = former?.bucket == place.bucket ? former : nil
        guard !place.bucket.isEmpty, let endpoint = given.endpoint ?? variables["AWS_ENDPOINT_URL"] ?? known?.endpoint
        else { return nil }
        var s3: S3StorageSpec = place
        s3.endpoint = endpoint
        s3.region = S3Region.named(in: environment) ?? s3.region
        if let known, known.endpoint.split(separator: "/") == endpoint.split(separator: "/") { s3 = known }
        s3.prefix = place.prefix
        s3.region = given.region ?? s3.region
        s3.pathStyle = given.style.choice.map { !$0 } ?? s3.usesPathStyle
        if given.allowsInsecure { s3.allowInsecure = true }
        if let name = given.credentials { s3.credentialsSecretRef = LocalReference(name: name) }
        if let name = given.authority { s3.caSecretRef = LocalReference(name: name) }
        guard !s3.needsAllowInsecure else { throw CommandFailure(RestoreStorageOptions.insecure, code: .usage) }
        return s3
    }

    private mutating func addSecrets(
        to s3: inout S3StorageSpec, _ options: ProtectionOptions, for cluster: ObjectMeta, former: S3StorageSpec?,
        in session: Session
    ) throws {
        // Each bucket has its own Secret, because the backups in a former one still need theirs.
        let name: String =
            "\(cluster.name)-s3-\(Hex.encode(SHA256.hash(Array("\(s3.endpoint)/\(s3.bucket)".utf8))).prefix(6))"
        func add(_ name: String, _ values: [String: String]) -> LocalReference {
            var secret: Secret = Secret()
            secret.metadata = ObjectMeta(name: name, namespace: cluster.namespace)
            secret.metadata.labels[ImportPlan.secretLabel] = cluster.name
            secret.data = values.mapValues { Base64.encode(Array($0.utf8)) }
            secrets.append(secret)
            return LocalReference(name: name)
        }
        if let file = options.authorityFile {
            s3.caSecretRef = add("\(name)-ca", ["ca.crt": try Files.text(session.path(file))])
        }
        // The keys of this shell must not replace a role or a Secret that a user has chosen for the bucket.
        let isKnown: Bool = former?.bucket == s3.bucket && former?.endpoint == s3.endpoint
        guard options.storage.credentials == nil, !isKnown || s3.credentialsSecretRef?.name == name else { return }
        // Without keys here, the trial shows whether the controller has credentials.
        guard let keys = try? S3CredentialsSource(environment: session.environment, remedy: "").permanentKeys() else {
            return
        }
        s3.credentialsSecretRef = add(name, ["accessKeyID": keys.accessKeyID, "secretAccessKey": keys.secretAccessKey])
    }
}
