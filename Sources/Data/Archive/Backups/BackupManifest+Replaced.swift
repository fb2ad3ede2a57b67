public import Model

extension BackupManifest {
    /// The newest revisions that a storage has of a cluster.
    ///
    /// A manifest contains only those that are newer than its backup. They exist if the data of the cluster was
    /// replaced by an older state before, for example by `etcdctl snapshot restore`. Its revisions are then used twice.
    public struct Replaced: Structure {
        /// The highest revision that the backups show; nil if there is none.
        public var backups: Int64?
        /// The last revision of the change log; nil if there is none.
        public var log: Int64?

        public init() {}

        public static let fields: [Field<Replaced>] = [
            Field("backups", \.backups, "The highest revision that earlier backups show."),
            Field("log", \.log, "The last revision of the earlier change log."),
        ]

        /// Those that are newer than a backup; nil if none is.
        func newer(than revision: Int64) -> Replaced? {
            var newer = Replaced()
            newer.backups = backups.flatMap { $0 > revision ? $0 : nil }
            newer.log = log.flatMap { $0 > revision ? $0 : nil }
            return newer == Replaced() ? nil : newer
        }
    }

    /// Whether the cluster had the state of this backup before the state of another one.
    ///
    /// Revisions decide, because the clock may have been set back between two backups. Times decide only between
    /// backups whose revisions were used twice, because the data was replaced by an older state.
    public func isEarlier(than other: BackupManifest) -> Bool {
        (reached, finished, content.revision) < (other.reached, other.finished, other.content.revision)
    }

    /// The highest revision that the cluster had reached when this backup was made, as far as backups show it.
    ///
    /// The backup with that revision may be deleted since then.
    var reached: Int64 { max(content.revision, replaced?.backups ?? 0) }
}
