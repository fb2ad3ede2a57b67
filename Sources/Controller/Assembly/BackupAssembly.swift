import Plans

extension ControllerServices {
    var origins: BackupOrigins {
        BackupOrigins(
            store: store, access: access, finder: members, observer: health, observations: observations,
            wakeups: wakeups)
    }

    var backupScheduler: BackupScheduler {
        BackupScheduler(
            reader: ScheduleReader(store: store, archives: archives, chores: chores, logs: logs),
            executor: ScheduleExecutor(
                store: store, access: access, connections: connections, archives: archives, origins: origins,
                chores: chores, logs: logs, events: events))
    }

    /// Creates the reconciler of backups, with the one limit of their verifications.
    func makeBackupReconciler() -> BackupReconciler {
        let boards = BackupBoards(transfers: jobs, checks: presence, chores: chores)
        return BackupReconciler(
            reader: BackupReader(store: store, access: access, reach: reach, archives: archives, boards: boards),
            executor: BackupExecutor(
                access: access, keys: BackupKeys(store: store), archives: archives, origins: origins,
                settings: { [store] in try await BackedUpSettings(store: store).document(of: $0, member: $1, at: $2) },
                boards: boards, wakeups: wakeups), events: events)
    }

    /// Notes that this controller leads now, after another one may have made backups.
    public func beginTerm(in directories: SharedDirectories) { directories.beginTerm(waking: wakeups) }
}
