import Archive
import Glibc
import Model
import System
import Transport

/// The options with which a command gets the whole data of a cluster: through the controller, or from a storage.
struct StateOptions: Sendable {
    var past: PastOptions = PastOptions()
    var isLatest: Bool = false
    /// Whether a feed has the node files of its backup.
    var wantsNodeFiles: Bool = false
    var reading: SnapshotOptions = SnapshotOptions()
    var endpoint: String?
    var region: String = "us-east-1"
    var authority: String?
    var isHostStyle: Bool = false
    var connection: ConnectionOptions = ConnectionOptions()

    private static let own: [CommandOption<StateOptions>] = [
        CommandOption("latest", \.isLatest, "The newest state: the newest backup and the changes recorded after it"),
        CommandOption(
            "s3-endpoint", \.endpoint, placeholder: "URL", environment: "AWS_ENDPOINT_URL",
            "URL of the server of an s3:// location; the credentials are found as the AWS tools find them"),
        CommandOption("s3-region", \.region, placeholder: "REGION", environment: "AWS_REGION", "Region of the bucket"),
        CommandOption(
            "s3-cacert", \.authority, placeholder: "FILE", "Authority of the S3 server's certificate, if it is private"),
        CommandOption(
            "s3-host-style", \.isHostStyle, "Put the bucket name into the host name of URLs instead of their path"),
    ]
    static let options: [CommandOption<StateOptions>] =
        PastOptions.options.map { $0.within(\StateOptions.past) } + own
        + SnapshotOptions.options.map { $0.within(\StateOptions.reading) }
        + ConnectionOptions.options.map { $0.within(\StateOptions.connection) }

    /// The problem of a combination; nil if it is valid.
    var complaint: String? {
        guard past.point != nil else { return nil }
        return isLatest
            ? "\"--latest\" cannot be used with \"--at-time\", \"--at-revision\" or \"--from-backup\"" : past.complaint
    }

    private var point: PastPoint { past.point ?? PastPoint(incarnation: past.incarnation) }

    /// Whether a location is a single file, whose own state is wanted.
    func namesFile(_ location: String, in session: Session) -> Bool {
        !location.hasPrefix("s3://") && !File.isDirectory(session.path(location)) && point == PastPoint() && !isLatest
    }

    /// The state of a cluster from the controller.
    func feed(of cluster: String, _ connection: Connection, isPlanOnly: Bool = false) -> StatePart.Feed {
        let path = RecordQuery(EtcdCluster.kind, namespace: connection.namespace, name: cluster).path + "/state"
        let given: [(String, String)] =
            point.parameters.compactMap { name, text in text.map { (name, $0) } }
            + (wantsNodeFiles ? [("nodeFiles", "true")] : [])
        return { take in
            var bytes: [UInt8] = []
            for try await chunk in try await connection.client.open(
                path, given + (isPlanOnly ? [("plan", "true")] : []))
            {
                bytes += chunk
                while let part = try StatePart.take(from: &bytes) { try await take(part) }
            }
        }
    }

    /// The state from a directory or a bucket.
    func feed(
        at text: String, cluster: String?, _ engine: HTTPEngine, in session: Session, isPlanOnly: Bool = false
    ) async throws -> StatePart.Feed {
        let location = try await location(text, cluster: cluster, engine, in: session)
        var point = point
        point.incarnation = point.incarnation ?? location.point.incarnation
        if !isLatest { point.backup = point.backup ?? location.point.backup }
        let keys = try reading.keys(in: session)
        var states: StoredStates = StoredStates(
            of: location.cluster, namespace: location.namespace, in: location.storage, keys: keys)
        states.sendsNodeFiles = wantsNodeFiles
        let feed: StatePart.Feed = states.feed(at: point, isPlanOnly: isPlanOnly)
        return { take in
            do {
                try await feed(take)
            } catch let error as ArchiveError where error.code == .keyMissing && keys == nil {
                throw ArchiveError(
                    .keyMissing, error.subject, error.detail, remedy: "name their Secret's file with --key-file")
            }
        }
    }

    /// The options of this command line that another machine needs to read the same location.
    var accessArguments: [String] {
        var words = reading.keyFile.map { ["--key-file", $0] } ?? []
        guard let endpoint else { return words }
        words += ["--s3-endpoint", endpoint, "--s3-region", region] + (authority.map { ["--s3-cacert", $0] } ?? [])
        return words + (isHostStyle ? ["--s3-host-style"] : [])
    }

    private func location(
        _ text: String, cluster: String?, _ engine: HTTPEngine, in session: Session
    ) async throws -> BackupLocation {
        guard text.hasPrefix("s3://") else {
            guard let real = realpath(session.path(text), nil) else { throw FileError(text, errno: errno) }
            defer { free(real) }
            let path = String(cString: real)
            let names = (File.isDirectory(path) ? path : File.parent(path)).split(separator: "/").map(String.init)
            return try await BackupLocation(names, cluster: cluster, namespace: connection.namespace) {
                try DirectoryStorage(path: "/" + $0.joined(separator: "/"))
            }
        }
        let names = text.dropFirst("s3://".count).split(separator: "/").map(String.init)
        guard let endpoint, let bucket = names.first else {
            throw CommandFailure(
                "\(text) needs a bucket and --s3-endpoint, such as https://s3.eu-central-1.amazonaws.com", code: .usage)
        }
        let credentials: S3Credentials
        do {
            credentials = try S3CredentialsSource { session.environment[$0] }.credentials()
        } catch {
            throw CommandFailure(
                "no credentials for \(text) were found; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or name a "
                    + "profile of ~/.aws/credentials in AWS_PROFILE")
        }
        let trusted = try authority.map { try InputFile.text(session.path($0)) }
        return try await BackupLocation(Array(names.dropFirst()), cluster: cluster, namespace: connection.namespace) {
            let place = try S3Place(
                url: endpoint, certificateAuthority: trusted, bucket: bucket, prefix: $0.joined(separator: "/"),
                region: region, usesPathStyle: !isHostStyle, credentials: credentials, proxy: .ofEnvironment)
            return try StoragePlace.s3(place).open(staging: session.path(reading.scratch), engine: engine)
        }
    }
}
