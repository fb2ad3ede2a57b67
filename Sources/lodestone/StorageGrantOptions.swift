import Archive
import Client
import Controller
import Model
import Transport

/// The options with which the administrator lends the controller's access to storages.
struct StorageGrantOptions: Sendable {
    var buckets: [String] = []
    var encryptions: [String] = []
    var rcloneConfiguration: String?
    var remotes: [String] = []

    static let options: [CommandOption<StorageGrantOptions>] = [
        CommandOption(
            "s3-bucket", \.buckets, placeholder: "BUCKET",
            "S3 bucket that all clusters may use with the controller's own credentials; BUCKET=PROFILE chooses a "
                + "profile of the AWS tools"),
        CommandOption(
            "s3-encryption", \.encryptions, placeholder: "BUCKET=METHOD",
            "Server-side encryption for new objects in a bucket: AES256, aws:kms or aws:kms:KEY"),
        CommandOption(
            "rclone-config", \.rcloneConfiguration, placeholder: "FILE",
            "Configuration of rclone with the remotes for backups"),
        CommandOption(
            "rclone-remote", \.remotes, placeholder: "REMOTE=NAMESPACE",
            "Remote of --rclone-config that the clusters of a namespace may use; * stands for all namespaces"),
    ]

    func complaint() -> String? {
        if let bad = encryptions.first(where: { S3Encryption(Self.parts($0).value ?? "") == nil }) {
            return "\"--s3-encryption\": \"\(bad)\" is not BUCKET=AES256, BUCKET=aws:kms or BUCKET=aws:kms:KEY"
        }
        for text in remotes {
            let (remote, namespace): (String, String?) = Self.parts(text)
            guard RcloneStorageSpec.isName(remote),
                namespace == StorageGrants.everyNamespace || RcloneStorageSpec.isName(namespace ?? "")
            else {
                return "\"--rclone-remote\": \"\(text)\" is not REMOTE=NAMESPACE; repeat the option for each namespace"
            }
        }
        return remotes.isEmpty || rcloneConfiguration != nil ? nil : "\"--rclone-remote\" needs \"--rclone-config\""
    }

    func grants(environment: [String: String], engine: HTTPEngine) -> StorageGrants {
        var grants: StorageGrants = StorageGrants(environment: environment)
        grants.rcloneConfiguration = rcloneConfiguration
        for (bucket, profile) in buckets.map(Self.parts) { grants.lend(bucket, profile: profile, engine: engine) }
        for case let (bucket, method?) in encryptions.map(Self.parts) {
            grants.encryptions[bucket] = S3Encryption(method)
        }
        for case let (remote, namespace?) in remotes.map(Self.parts) {
            grants.remotes[remote, default: []].insert(namespace)
        }
        return grants
    }

    private static func parts(_ text: String) -> (name: String, value: String?) {
        let parts: [String] = text.split(separator: "=", maxSplits: 1).map(String.init)
        return (parts.first ?? "", parts.dropFirst().first)
    }
}
