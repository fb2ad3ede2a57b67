import API
import Archive
import Build
import Client
import Controller
import Crypto
import Glibc
import Model

/// The options for the controller's own backups; no record can set or change them.
struct SelfBackupOptions: Sendable {
    var location: String = ""
    var keyFile: String = ""
    var interval: Duration = .seconds(900)
    var keepLast: Int = 24
    var keepDaily: Int = 14
    var access: LocationOptions = LocationOptions()

    private static let own: [CommandOption<SelfBackupOptions>] = [
        CommandOption(
            "self-backup", \.location, placeholder: "LOCATION",
            "Storage for backups of the controller itself: a directory, s3://BUCKET/PREFIX or rclone:REMOTE:PATH"),
        CommandOption(
            "self-backup-key-file", \.keyFile, placeholder: "FILE",
            "Keys that encrypt these backups, as \"lodestone backup key new\" prints them"),
        CommandOption("self-backup-interval", \.interval, "Longest time between two of these backups"),
        CommandOption("self-backup-keep", \.keepLast, "Number of the newest of these backups to keep"),
        CommandOption("self-backup-keep-daily", \.keepDaily, "Number of days whose last backup is kept too"),
    ]
    /// The controller has one file of remotes for all purposes, and always works with the present state of a bucket.
    static let options: [CommandOption<SelfBackupOptions>] =
        own
        + LocationOptions.options.filter { !["rclone-config", "s3-version-at"].contains($0.name) }
        .map { $0.within(\SelfBackupOptions.access) }

    var retention: RetentionPolicy { RetentionPolicy(keepLast: keepLast, periods: [.day: keepDaily]) }

    /// How often the controller lists the signals in the storage.
    var checkInterval: Duration { min(interval, .seconds(15)) }

    /// Connects the backups with the parts of a controller, at the place of the options or at that of an import.
    func keeper(
        for service: ControllerService, _ basis: ControllerService.Basis, _ credentials: APICredentials,
        placed: PlacedSelfBackup.Access? = nil, term: @escaping @Sendable () -> Int64?
    ) async throws -> SelfBackupKeeper {
        let secret: [UInt8] = try await SelfBackupStorage.secret(of: basis.store, credentials.authority)
        let storage: SelfBackupStorage = SelfBackupStorage(secret: secret) {
            if let placed { return try await placed.storage() }
            var granted: LocationOptions = access
            let grants: StorageGrants = service.command.storages.grants(
                environment: service.session.environment, engine: basis.engine)
            granted.rcloneConfiguration = grants.rcloneConfiguration
            granted.encryptions = grants.encryptions
            return try granted.storage(
                at: location, scratch: basis.data + "/scratch/self-staging", basis.engine, in: service.session
            ).guarded(by: basis.known)
        }
        let successors: SuccessorWatch = SuccessorWatch(
            storage: storage, interval: checkInterval, data: basis.data, term: term, logger: service.logger,
            halt: { _exit(1) })
        return SelfBackupKeeper(
            store: basis.store, successors: successors, location: placed?.place.location ?? location,
            interval: interval, retention: retention
        ) {
            try await placed?.keys() ?? SnapshotOptions.keys(inFile: keyFile, in: service.session)
        } describe: {
            var header: SelfBackupHeader = SelfBackupHeader()
            header.writer = "lodestone \(Version.current)"
            header.url = basis.ownURL.text
            header.arguments = Array(CommandLine.arguments.drop { $0 != ControllerCommand.name }.dropFirst())
            header.isShared = service.command.records.place == .etcd
            header.authority = credentials.authority.certificatePEM + credentials.authority.privateKeyPEM
            header.adminToken = credentials.adminToken
            header.place = placed?.place
            return header
        }
    }

    /// Returns the error message if the options are not valid together.
    func complaint() -> String? {
        if location.isEmpty != keyFile.isEmpty {
            return "\"--self-backup\" and \"--self-backup-key-file\" must be used together; "
                + "\"lodestone backup key new\" prints a key"
        }
        if keyFile == "-" { return "\"--self-backup-key-file\" must be a file, because each backup reads it" }
        // A mistyped URL must not become a directory on the machine whose loss the backups are for.
        if !location.isEmpty, !location.hasPrefix("/"), !LocationOptions.isRemote(location) {
            return "\"--self-backup\" must be an absolute path, s3://BUCKET/PREFIX or rclone:REMOTE:PATH"
        }
        if interval < .seconds(1) || interval > .seconds(7 * 86_400) {
            return "\"--self-backup-interval\" must be between 1s and 168h"
        }
        if keepLast < 1 { return "\"--self-backup-keep\" must be at least 1" }
        return keepDaily < 0 ? "\"--self-backup-keep-daily\" must not be negative" : nil
    }
}
