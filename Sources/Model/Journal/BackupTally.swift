/// The backups and trial restores of a cluster, and its worst exposure to loss, at one time or over a period.
public struct BackupTally: Sendable, Equatable {
    public var backupsMade: Int = 0
    public var backupsFailed: Int = 0
    public var backupsMissed: Int = 0
    public var drillsMade: Int = 0
    public var drillsFailed: Int = 0
    public var drillsMissed: Int = 0
    /// The longest time whose writes a loss of the cluster would have cost, in whole seconds; nil if none was noted.
    public var worstExposure: Duration?
    /// Whether the cluster had nothing to be restored from.
    public var wasUnprotected: Bool = false

    public init() {}

    public mutating func add(_ other: BackupTally) {
        backupsMade += other.backupsMade
        backupsFailed += other.backupsFailed
        backupsMissed += other.backupsMissed
        drillsMade += other.drillsMade
        drillsFailed += other.drillsFailed
        drillsMissed += other.drillsMissed
        if let exposure = other.worstExposure { worstExposure = max(worstExposure ?? .zero, exposure) }
        wasUnprotected = wasUnprotected || other.wasUnprotected
    }
}
