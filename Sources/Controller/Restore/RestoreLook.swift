import Archive
import Model
import Plans

/// The plan of a record's restore in one storage, with the listing in which another plan can be made.
struct RestoreLook: Sendable {
    /// A storage, and the backups in it that a record names.
    struct Source: Sendable {
        /// The storage, with every default filled in.
        var storage: BackupStorageSpec
        /// The name of the storage among the copies; nil for the storage that the record names.
        var copy: String?
        /// The cluster of the backups, with its namespace.
        var owner: BackedUpCluster
        /// The name of a backup in the storage; nil leaves the choice to the plan.
        var backup: String?
        var encryption: BackupEncryption?
        /// The SHA-256 that the record of the named backup has; nil without a record.
        var sha256: String?

        var namespace: String { owner.namespace ?? "" }
    }

    /// The parts of a record on which its plan depends.
    struct Order: Sendable, Equatable {
        let restore: ClusterRestore?
        let version: String?
        /// The revision up to which a recovery has promised the data.
        let approved: Int64?

        init(_ cluster: EtcdCluster) {
            restore = cluster.spec.restore
            version = cluster.spec.version
            approved = cluster.recoveredChoice.map { $0.revision ?? 0 }
        }
    }

    let source: Source
    let order: Order
    /// When the storage was listed.
    let listed: ContinuousClock.Instant = .now
    private(set) var found: StateReader.Found
    /// What is known about users and roles beyond the backup; nil for a trial restore, which tests the backup itself.
    private(set) var rights: StateRights?
    private let wish: StateWish

    var choice: StateChoice { found.choice }
    var keys: BackupKeyring? { found.reader.catalog.trust.keys }

    /// Lists the storage, and makes the plan.
    ///
    /// - Throws: `RestoreFailure` if the storage does not give the state; `ArchiveError` if it cannot be listed.
    init(for cluster: EtcdCluster, in source: Source, with unlisted: StateReader) async throws {
        let order: Order = Order(cluster)
        var wish: StateWish = StateWish(
            PastPoint(
                time: order.restore?.time, revision: order.restore?.revision, backup: source.backup,
                incarnation: source.owner.incarnation))
        wish.continuesBackup = order.restore?.latest ?? false
        // A trial restore tests one backup.
        wish.insists = cluster.isDrill
        wish.isImplied = cluster.metadata.annotations[EtcdCluster.impliedIncarnationKey] != nil
        var reader: StateReader = unlisted
        reader.catalog.version = order.version.flatMap { EtcdVersion($0) }
        do {
            try await reader.list(for: wish)
        } catch let error as ArchiveError where error.code == .invalidName {
            throw RestoreFailure("BackupMissing", error.description, .over)
        }
        do {
            let named: BackupManifest? = try reader.catalog.backup(namedIn: wish.point)
            // A recovery has shown its user the revision up to which the log has no gap.
            if let approved = order.approved, wish.continuesBackup, let named {
                wish.point.revision = max(approved, reader.catalog.reach(behind: named))
            }
            if let known = source.sha256, let named, named.file.sha256 != known {
                try reader.catalog.reject(
                    named.id,
                    because: ArchiveError(.contradiction, named.id.description, "its record has another SHA-256"))
            }
            found = try await reader.found(wish)
        } catch let error as ArchiveError {
            throw RestoreFailure(ofPlan: error, canGetKey: source.encryption != nil || order.approved != nil)
        }
        self.source = source
        self.order = order
        self.wish = wish
        try await readRights()
    }

    /// The plan as the status shows it.
    var chosen: ClusterRestoreStatus {
        var status: ClusterRestoreStatus = ClusterRestoreStatus()
        status.storage = source.storage
        status.copy = source.copy ?? ""
        status.cluster = source.owner
        status.cluster?.incarnation = choice.backup.cluster.incarnation
        status.backup = choice.backup.name
        status.encryption = source.encryption
        status.figures = DataFigures(choice.backup)
        status.warnings = choice.warnings
        return status
    }

    /// Makes the next plan after the backup has turned out to be bad or, once it `isFetched`, its replay.
    ///
    /// - Throws: The error, if nothing else may be tried; `RestoreFailure` if nothing else gives the state.
    mutating func pass(_ error: ArchiveError, isFetched: Bool) async throws {
        switch error.code {
        case _ where !isFetched:
            guard wish.target != nil, !wish.insists else { throw error }
            try found.reader.catalog.reject(choice.backup.id, because: error)
        case .incomplete: throw RestoreFailure("NotRecoverable", "\(error)", .over)
        case .contradiction where error.segment != nil:
            try found.reader.catalog.rejectSegment(of: choice.backup.id.cluster, because: error, needsSubstitute: false)
        case .contradiction:
            // The error of another machine does not say which segment is damaged.
            if try await found.reader.verifyLog(of: choice) { throw RestoreFailure(damagedLog: error) }
        default: throw error
        }
        do {
            found = try await found.reader.found(wish)
        } catch let error as ArchiveError {
            throw RestoreFailure(ofPlan: error, canGetKey: true)
        }
        try await readRights()
    }

    private mutating func readRights() async throws {
        rights = wish.insists ? nil : try await found.rights(asLatest: order.approved != nil)
    }
}

extension RestoreLook.Source {
    /// The source that a status has stored, which needs no record of a backup any more; nil if it has none.
    init?(_ status: ClusterRestoreStatus, of cluster: EtcdCluster) {
        guard let storage = status.storage, let owner = status.cluster, owner.namespace != nil else {
            return nil
        }
        let isNamed: Bool = cluster.spec.restore?.backupRef != nil || cluster.spec.restore?.backup != nil
        self.init(
            storage: storage, copy: status.copy.isEmpty ? nil : status.copy, owner: owner,
            backup: isNamed ? status.backup : nil, encryption: status.encryption)
    }
}
