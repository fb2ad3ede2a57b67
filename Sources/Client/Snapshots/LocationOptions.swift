package import Archive
package import Model
import System
package import Transport

/// The options with which a command opens a storage itself: a directory, `s3://BUCKET/PREFIX` or `rclone:REMOTE:PATH`.
package struct LocationOptions: Sendable {
    var endpoint: String?
    var region: String = S3StorageSpec().region
    var authority: String?
    var style: StyleOption = StyleOption()
    var versionTime: String?
    package var rcloneConfiguration: String?
    /// The server-side encryption of new objects, by bucket.
    package var encryptions: [String: S3Encryption] = [:]

    package init() {}

    package static let options: [CommandOption<LocationOptions>] = [
        CommandOption(
            "s3-endpoint", \.endpoint, placeholder: "URL", environment: "AWS_ENDPOINT_URL",
            "URL of the server of an s3:// location; the variables and profiles of the AWS tools name its keys, web "
                + "identity, role, container credentials or credential_process"),
        CommandOption("s3-region", \.region, placeholder: "REGION", "Region of the bucket").reading(S3Region.variables),
        CommandOption(
            "s3-cacert", \.authority, placeholder: "FILE", "Authority of the S3 server's certificate, if it is private"),
        StyleOption.option.within(\.style),
        CommandOption(
            "s3-version-at", \.versionTime, placeholder: "TIME",
            "Read a bucket with versions as it was at this time, such as 2026-12-28T09:30:00Z"),
        CommandOption(
            "rclone-config", \.rcloneConfiguration, placeholder: "FILE",
            "Configuration of rclone for a location rclone:REMOTE:PATH; rclone's own file if not given"),
    ]

    /// Whether a location is not on this machine.
    package static func isRemote(_ location: String) -> Bool {
        location.hasPrefix("s3://") || location.hasPrefix("rclone:")
    }

    /// The options that another command needs to open the same location.
    package var arguments: [String] {
        var words: [String] = rcloneConfiguration.map { ["--rclone-config", $0] } ?? []
        guard let endpoint else { return words }
        words += ["--s3-endpoint", endpoint, "--s3-region", region]
        if let authority { words += ["--s3-cacert", authority] }
        if let versionTime { words += ["--s3-version-at", versionTime] }
        return words + style.arguments
    }

    /// The place of a location as a record would name it, without the settings for the access.
    package func outline(of text: String) -> BackupStorageSpec {
        var storage: BackupStorageSpec = BackupStorageSpec()
        let names: [String] = Self.names(text)
        if text.hasPrefix("rclone:") {
            (storage.type, storage.rclone) = (.rclone, RcloneStorageSpec(text: String(text.dropFirst("rclone:".count))))
        } else if text.hasPrefix("s3://") {
            var s3: S3StorageSpec = S3StorageSpec()
            (s3.endpoint, s3.bucket) = (endpoint ?? "", names.dropFirst().first ?? "")
            s3.prefix = names.dropFirst(2).joined(separator: "/")
            (storage.type, storage.s3) = (.s3, s3)
        } else {
            storage.path = "/" + names.joined(separator: "/")
        }
        return storage
    }

    /// Opens a location; `scratch` is the directory for files on their way to it.
    ///
    /// - Throws: `CommandFailure`, `ArchiveError`.
    package func storage(at text: String, scratch: String, _ engine: HTTPEngine, in session: Session) throws
        -> any BackupStorage
    {
        let (names, place): Tree = try tree(at: text, engine, in: session)
        return try place(names).open(staging: session.path(scratch), engine: engine)
    }

    /// The path of a location, and the place of any path in the same bucket, remote or file system.
    typealias Tree = (names: [String], place: ([String]) throws -> StoragePlace)

    func tree(at text: String, _ engine: HTTPEngine, in session: Session) throws -> Tree {
        if text.hasPrefix("s3://") { return try bucket(at: text, engine, in: session) }
        guard text.hasPrefix("rclone:") else {
            return (Self.names(session.path(text)), { .directory("/" + $0.joined(separator: "/")) })
        }
        let spec: RcloneStorageSpec = RcloneStorageSpec(text: String(text.dropFirst("rclone:".count)))
        func place(_ names: [String]) throws -> StoragePlace {
            .rclone(
                try RclonePlace(
                    remote: spec.remote, path: (spec.path.hasPrefix("/") ? "/" : "") + names.joined(separator: "/"),
                    configuration: rcloneConfiguration.map { session.path($0) }, environment: session.environment))
        }
        return (Self.names(spec.path), place)
    }

    private func bucket(at text: String, _ engine: HTTPEngine, in session: Session) throws -> Tree {
        let names: [String] = Array(Self.names(text).dropFirst())
        guard let endpoint, let bucket = names.first else {
            throw Self.incomplete(text)
        }
        let time: Timestamp? = versionTime.flatMap { Timestamp($0) }
        if let versionTime, time == nil {
            throw CommandFailure(
                "\"--s3-version-at\": \"\(versionTime)\" is not a time like 2026-12-28T09:30:00Z", code: .usage)
        }
        let source: S3CredentialsSource = S3CredentialsSource(
            environment: session.environment,
            remedy: "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or name a profile in AWS_PROFILE")
        let renewal: RenewedCredentials = RenewedCredentials(source, engine: engine)
        let trusted: String? = try authority.map { try Files.text(session.path($0)) }
        func place(_ names: [String]) throws -> StoragePlace {
            var place: S3Place = try S3Place(
                url: endpoint, certificateAuthority: trusted, bucket: bucket, prefix: names.joined(separator: "/"),
                region: region, usesPathStyle: style.usesPathStyle(at: endpoint),
                credentials: RenewedCredentials.placeholder,
                proxy: .ofEnvironment)
            (place.renewal, place.versionTime, place.encryption) = (renewal, time, encryptions[bucket])
            place.styleSetting = .option
            return .s3(place)
        }
        return (Array(names.dropFirst()), place)
    }

    static func incomplete(_ location: String) -> CommandFailure {
        CommandFailure(
            "\(location) needs a bucket and --s3-endpoint, such as https://s3.eu-central-1.amazonaws.com", code: .usage)
    }

    private static func names(_ path: String) -> [String] { path.split(separator: "/").map(String.init) }
}
