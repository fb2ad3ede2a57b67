public import Store

/// Which passes of a loop give way while the controller has more work than it can do.
///
/// Many short backups cause `ControllerBehind` only after 5 minutes; a backup that is late behind a large one is
/// `BackupOverdue` instead. After the start of a large fleet, health results can lack the quota for some minutes.
public struct Precedence: Sendable {
    /// Records with a queue of their own, which has one worker while work of a lower rank waits.
    public struct Deferrable: Sendable {
        let work: String
        let rank: Int
        let workers: Int
        let contains: @Sendable (RecordID) -> Bool

        /// Creates a queue with a rank above that of new records; `work` names it in the backlog.
        public init(
            _ work: String, rank: Int, workers: Int = fewWorkers, contains: @escaping @Sendable (RecordID) -> Bool
        ) {
            (self.work, self.rank, self.workers, self.contains) = (work, rank, workers, contains)
        }
    }

    /// The rank of the first passes over new records; all other passes that are not deferrable have the rank 0.
    public static let rankOfNew: Int = 1

    /// The most workers for passes that mostly compute.
    public static let fewWorkers: Int = 16
    /// The most workers for passes that mostly wait.
    public static let manyWorkers: Int = 160

    let backlog: Backlog
    let work: String
    let new: String?
    let deferrable: [Deferrable]

    /// Creates the order of a loop.
    ///
    /// - Parameters:
    ///   - work: The name of its passes in the backlog.
    ///   - new: The name of its new records there; nil if they go first, like all other changes.
    ///   - deferrable: The records that give way.
    ///   - backlog: The backlog of all loops.
    public init(_ work: String, new: String? = nil, deferrable: [Deferrable] = [], in backlog: Backlog) {
        (self.work, self.new, self.deferrable, self.backlog) = (work, new, deferrable, backlog)
    }
}
