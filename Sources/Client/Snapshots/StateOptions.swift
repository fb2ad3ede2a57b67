import Archive
import Glibc
import Model
import System
import Transport

/// The options with which a command gets the whole data of a cluster: through the controller, or from a storage.
struct StateOptions: Sendable {
    var past: PastOptions = PastOptions()
    var isLatest: Bool = false
    var allowsUnencrypted: Bool = false
    /// Whether a feed has the node files of its backup.
    var wantsNodeFiles: Bool = false
    var reading: SnapshotOptions = SnapshotOptions()
    var access: LocationOptions = LocationOptions()
    var connection: ConnectionOptions = ConnectionOptions()

    private static let own: [CommandOption<StateOptions>] =
        [
            CommandOption(
                "latest", \.isLatest, "The newest state: the newest backup and the changes recorded after it"),
            CommandOption(
                StorageTrust.option, \.allowsUnencrypted,
                "With --key-file, also use unencrypted objects that are later than encrypted ones"),
        ] + LocationOptions.options.map { $0.within(\StateOptions.access) }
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
        !LocationOptions.isRemote(location) && !File.isDirectory(session.path(location)) && point == PastPoint()
            && !isLatest
    }

    /// The state of a cluster from the controller.
    func feed(of cluster: String, _ connection: Connection, isPlanOnly: Bool = false) -> StatePart.Feed {
        let path = RecordQuery(EtcdCluster.kind, namespace: connection.namespace, name: cluster).path + "/state"
        let given: [(String, String)] =
            point.parameters.compactMap { name, text in text.map { (name, $0) } }
            + (wantsNodeFiles ? [("nodeFiles", "true")] : []) + (isPlanOnly ? [("plan", "true")] : [])
        return { verifies, take in
            var bytes: [UInt8] = []
            let all: [(String, String)] = given + (verifies ? [("verify", "true")] : [])
            for try await chunk in try await connection.client.open(path, all) {
                bytes += chunk
                while let part = try StatePart.take(from: &bytes) { try await take(part) }
            }
        }
    }

    /// The state from a directory or a bucket.
    func feed(
        at text: String, cluster: String?, _ engine: HTTPEngine, in session: Session, isPlanOnly: Bool = false
    ) async throws -> StatePart.Feed {
        let location: BackupLocation = try await location(text, cluster: cluster, engine, in: session)
        return feed(of: try states(at: location, in: session), at: location, isPlanOnly: isPlanOnly)
    }

    /// The states at a location that is open.
    func states(at location: BackupLocation, in session: Session) throws -> StoredStates {
        let trust: StorageTrust = StorageTrust(
            keys: try reading.keys(in: session), allowsUnencrypted: allowsUnencrypted)
        return StoredStates(
            StateReader(of: location.cluster, namespace: location.namespace, in: location.storage, trust: trust))
    }

    /// The state from the states at a location.
    func feed(of given: StoredStates, at location: BackupLocation, isPlanOnly: Bool) -> StatePart.Feed {
        var point = point
        point.incarnation = point.incarnation ?? location.point.incarnation
        point.backup = point.backup ?? location.point.backup
        var states: StoredStates = given
        states.readsTime = true
        states.sendsNodeFiles = wantsNodeFiles
        states.continuesBackup = isLatest
        let feed: StatePart.Feed = states.feed(at: point, isPlanOnly: isPlanOnly)
        return { verifies, take in
            do {
                try await feed(verifies, take)
            } catch let error as ArchiveError where error.code == .keyMissing && given.reader.catalog.trust.keys == nil
            {
                throw ArchiveError(
                    .keyMissing, error.subject, error.detail, remedy: "name their Secret's file with --key-file")
            }
        }
    }

    /// The options of this command line that another machine needs to read the same location.
    var accessArguments: [String] {
        (reading.keyFile.map { ["--key-file", $0] } ?? []) + (allowsUnencrypted ? ["--\(StorageTrust.option)"] : [])
            + access.arguments
    }

    func location(
        _ text: String, cluster: String?, _ engine: HTTPEngine, in session: Session
    ) async throws -> BackupLocation {
        var place: String = text
        if !LocationOptions.isRemote(text) {
            guard let real = realpath(session.path(text), nil) else { throw FileError(text, errno: errno) }
            defer { free(real) }
            let path: String = String(cString: real)
            place = File.isDirectory(path) ? path : File.parent(path)
        }
        let tree: LocationOptions.Tree = try access.tree(at: place, engine, in: session)
        return try await BackupLocation(tree.names, cluster: cluster, namespace: connection.namespace) {
            try tree.place($0).open(staging: session.path(reading.scratch), engine: engine)
        }
    }
}
