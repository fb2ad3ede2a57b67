extension EtcdCluster {
    /// The longest time between two observations of a cluster's members: 60 s, even if its health inspection runs less
    /// often.
    ///
    /// The conditions Ready and Available must be current. An observation is cheap: each member answers one Status call
    /// from memory, and the leader sends one heartbeat.
    public static let longestLookInterval = Duration.seconds(60)

    /// The greatest age of an observation that a cluster's status may be based on; with an older one, the status is
    /// unknown.
    public static let evidenceLimit = Duration.seconds(120)

    /// The reason of UsersReady after a person has disabled authentication in etcd.
    package static let disabledAuthReason: String = "AuthenticationDisabled"

    /// The interval at which members are observed: that of the health inspection, but at most `longestLookInterval`;
    /// 30 s if the health inspection is disabled.
    public var lookInterval: Duration {
        let health = spec.inspections.health
        return health.enabled ? min(health.interval ?? .seconds(10), Self.longestLookInterval) : .seconds(30)
    }

    /// How long the members of a new or restored cluster may take until they serve.
    ///
    /// etcd needs a few seconds; a busy machine or a large database takes longer.
    static let startLimit = Duration.seconds(60)

    /// Whether the cluster is being created or restored, and its members still have time to start.
    ///
    /// A member that had to be restarted had its time.
    public func isStarting(at now: Timestamp) -> Bool {
        let phases: [ClusterPhase] = [.pending, .creating, .restoring]
        return spec.provider == .local && !spec.paused && phases.contains(status.phase)
            && status.members.allSatisfy { member in
                member.restarts == 0 && (member.startTime.map { now - $0 < Self.startLimit } ?? true)
            }
    }

    /// Whether the cluster is retired, and neither returns for a migration nor is being released.
    public var isRetired: Bool { status.retirement?.isAtRest ?? false }

    /// Why the controller does no work on the cluster, with the next step; nil unless it is retired.
    package var retirementRefusal: String? {
        guard let retirement = status.retirement, retirement.isAtRest else { return nil }
        return "the cluster is retired: \(retirement.summary); to use it again beside \(retirement.successor), delete "
            + "EtcdMigration \(retirement.migration) if it exists, and run \(retirement.releaseCommand(for: metadata))"
    }

    /// The map of the storage to which new backups go; nil before it has a backup.
    package var restoreMap: RestoreMapStatus? { status.backup?.maps.first { $0.role == .first } }

    /// The map of a storage; nil if it has none.
    package func restoreMap(of storage: BackupStorageSpec?, incarnation: String) -> RestoreMapStatus? {
        status.backup?.maps.first { $0.incarnation == incarnation && storage?.isSamePlace(as: $0.storage) ?? false }
    }

    /// The copies in the spec with what is known about them, the one with the latest revision first.
    ///
    /// The storages are those of the spec, so a check of the record's reach covers them.
    package var backupCopies: [BackupCopyStatus] {
        let all: [BackupCopyStatus] = (spec.backup?.copies ?? []).map { copy in
            var known: BackupCopyStatus = status.backup?.copies.first { $0.name == copy.name } ?? BackupCopyStatus()
            var storage: BackupStorageSpec = copy.storage
            if storage.type == .directory { storage.path = storage.path ?? known.storage.path }
            if !known.storage.isSamePlace(as: storage) { known = BackupCopyStatus() }
            (known.name, known.storage) = (copy.name, copy.storage)
            return known
        }
        return all.sorted { $0.revision ?? 0 > $1.revision ?? 0 }
    }
}
