package import Model

/// The state of a member's process, for the status.
package struct ProcessView: Equatable, Sendable {
    /// The phase of the process; nil if the process runs and only a probe can show more.
    package var phase: MemberPhase?
    package var pid: Int64?
    package var startTime: Timestamp?
    /// How often the process exited since the last call.
    package var newRestarts: Int64
    /// Why the process ended the last time, if it exited since the last call.
    package var lastExit: String = ""
    /// Whether a signal or a panic has caused that exit, and not something that prevents a start.
    package var hasCrashed: Bool = false
    package var message: String
    /// Why the process does not run; nil if it runs or was stopped.
    package var trouble: MemberTrouble?
    /// Whether etcd has ended because a newer minor version has converted the data.
    package var hasNewerData: Bool = false
    /// Whether the process runs with other settings than the stored ones.
    package var isOutdated: Bool = false
    /// Whether the host gives no answer, so that nothing is known about the process.
    package var isUnknown: Bool = false
    /// Whether the process ended a moment ago and starts again within seconds.
    package var isRestarting: Bool = false
    /// Why other members reject the connections of the process; nil if their logs show nothing.
    package var rejection: String?
    /// Whether the kernel enforces the limits of the process; nil if it has none.
    package var resources: MemberResourceStatus?
    /// Whether a process runs with its data where the stored settings want it.
    package var hasStorage: Bool = false
    /// How often the kernel has killed the member for lack of memory, as its host has counted.
    package var memoryKills: MemoryKills?

    /// Whether the process does not run, and will not within seconds.
    package var cannotStart: Bool { phase == .failed || phase == .backingOff && !isRestarting }

    package init(
        phase: MemberPhase? = nil, pid: Int64? = nil, startTime: Timestamp? = nil, newRestarts: Int64,
        lastExit: String = "", message: String, trouble: MemberTrouble? = nil, isOutdated: Bool = false,
        isUnknown: Bool = false, isRestarting: Bool = false
    ) {
        (self.phase, self.pid, self.startTime, self.newRestarts) = (phase, pid, startTime, newRestarts)
        (self.lastExit, self.message, self.trouble) = (lastExit, message, trouble)
        (self.isOutdated, self.isUnknown, self.isRestarting) = (isOutdated, isUnknown, isRestarting)
    }
}

/// Why a member's process does not run, as far as it decides what is done about it.
package enum MemberTrouble: Equatable, Sendable {
    /// The write-ahead log or the database is missing.
    case dataLost
    /// The write-ahead log or the database is damaged, or its data differs from that of the other members.
    case dataDamaged
    case removed
    /// etcd rejected a flag or cannot read data of a newer version, or the place for the data cannot be used.
    case settingsRefused
    /// The process ended this often in a row, for no reason that its environment explains.
    case crashing(Int)
    /// The process ended for a reason outside the member, such as a full disk.
    case environment

    /// Whether the member cannot continue with its data.
    package var isLossOfData: Bool { self == .dataLost || self == .dataDamaged }
}
