import Archive
import Model

/// Options for a backup storage that no record names.
struct RestoreStorageOptions: Sendable {
    var path: String?
    var endpoint: String?
    var bucket: String?
    var prefix: String?
    var region: String?
    var credentials: String?
    var authority: String?
    var style: StyleOption = StyleOption()
    var allowsInsecure: Bool = false
    var rclone: String?

    static let options: [CommandOption<RestoreStorageOptions>] = [
        CommandOption(
            "storage-path", \.path, placeholder: "DIRECTORY",
            "Directory of the backups; the storage of the source cluster or of the controller if not given"),
        CommandOption(
            "s3-endpoint", \.endpoint, placeholder: "URL",
            "URL of the S3 server with the backups, such as https://s3.eu-central-1.amazonaws.com"),
        CommandOption("s3-bucket", \.bucket, placeholder: "NAME", "Bucket with the backups"),
        CommandOption("s3-prefix", \.prefix, placeholder: "PREFIX", "Prefix of the object keys in the bucket").orEmpty,
        CommandOption(
            "s3-region", \.region, placeholder: "REGION",
            "Region of the bucket; \(S3Region.variables.joined(separator: ", ")) or us-east-1 if not given"
        )
        .orEmpty,
        CommandOption(
            "s3-secret", \.credentials, placeholder: "NAME", completing: .records(Secret.kind),
            "Secret with accessKeyID and secretAccessKey"),
        CommandOption(
            "s3-ca-secret", \.authority, placeholder: "NAME", completing: .records(Secret.kind),
            "Secret with ca.crt, if the certificate of the S3 server is from a private authority"),
        StyleOption.option.within(\.style),
        CommandOption(
            "s3-allow-insecure", \.allowsInsecure,
            "Allow an S3 server with http:// on another machine; sets allowInsecure"),
        CommandOption(
            "rclone", \.rclone, placeholder: "REMOTE:PATH", "Place of the backups in an rclone remote of the controller"
        ),
    ]

    var isGiven: Bool { path != nil || isS3 || rclone != nil }

    private var isS3: Bool {
        [endpoint, bucket, prefix, region, credentials, authority].contains { $0 != nil } || style.isHostStyle
            || allowsInsecure
    }

    /// The problem of a combination; nil if it is valid.
    var complaint: String? {
        if rclone != nil, isS3 || path != nil {
            return "\"--rclone\" cannot be used with \"--storage-path\" or the options for S3"
        }
        guard isS3 else { return nil }
        if path != nil { return "\"--storage-path\" cannot be used with the options for S3" }
        let needed = [("--s3-endpoint", endpoint), ("--s3-bucket", bucket)]
        if let missing = needed.first(where: { $0.1 == nil }) {
            return "\"\(missing.0)\" is missing; backups in S3 need an endpoint and a bucket"
        }
        return spec(in: [:]).s3?.needsAllowInsecure == true ? Self.insecure : nil
    }

    static let insecure: String =
        "\"--s3-endpoint\" is not encrypted, so others can read backups on the network; use https, or add "
        + "\"--s3-allow-insecure\""

    /// The storage; the controller's own directory if no option is given.
    func spec(in environment: [String: String]) -> BackupStorageSpec {
        var storage = BackupStorageSpec()
        storage.path = path
        if let rclone { (storage.type, storage.rclone) = (.rclone, RcloneStorageSpec(text: rclone)) }
        guard let endpoint, let bucket else { return storage }
        var s3 = S3StorageSpec()
        (s3.endpoint, s3.bucket, s3.prefix) = (endpoint, bucket, prefix ?? "")
        s3.region = region ?? S3Region.named(in: environment) ?? s3.region
        s3.pathStyle = style.usesPathStyle(at: endpoint)
        s3.allowInsecure = allowsInsecure
        if let credentials { s3.credentialsSecretRef = LocalReference(name: credentials) }
        s3.caSecretRef = authority.map { LocalReference(name: $0) }
        storage.type = .s3
        storage.s3 = s3
        return storage
    }
}
