/// How much the disk with the members' data works, for all programs of its machine.
public struct HostDiskLoad: Structure {
    /// The name of the block device, such as `nvme0n1p2`.
    public var device: String = ""
    /// When the counters were read, by the controller's clock.
    public var time: Timestamp?
    /// The bytes that were read and written since the machine started.
    public var bytes: Int64 = 0
    public var operations: Int64 = 0
    /// The time in which the disk had work, in milliseconds.
    public var busyMilliseconds: Int64 = 0
    /// The sum of the durations of all reads and writes, in milliseconds.
    public var waitMilliseconds: Int64 = 0
    /// The last periods of about a minute, oldest first.
    public var periods: [Period] = []

    public static let keptPeriods: Int = 5

    public init() {}

    public static let fields: [Field<HostDiskLoad>] = [
        Field("device", \.device, "The name of the block device."),
        Field("time", \.time, "When the counters were read."),
        Field("bytes", \.bytes, "The bytes that were read and written since the machine started."),
        Field("operations", \.operations, "The reads and writes since the machine started."),
        Field("busyMilliseconds", \.busyMilliseconds, "The time in which the disk had work."),
        Field("waitMilliseconds", \.waitMilliseconds, "The sum of the durations of all reads and writes."),
        Field("periods", \.periods, "The last five periods of about a minute, oldest first."),
    ]

    /// The work of a disk between two readings of its counters.
    public struct Period: Structure {
        /// The bytes a second.
        public var bytesPerSecond: Int64 = 0
        /// The reads and writes a second.
        public var operationsPerSecond: Int64 = 0
        /// The part of the time in which the disk had work, in percent.
        public var busyPercent: Int64 = 0
        /// The mean duration of a read or write, in milliseconds.
        public var waitMilliseconds: Int64 = 0

        public init() {}

        public static let fields: [Field<Period>] = [
            Field("bytesPerSecond", \.bytesPerSecond, "The bytes that were read and written in a second."),
            Field("operationsPerSecond", \.operationsPerSecond, "The reads and writes in a second."),
            Field("busyPercent", \.busyPercent, "The part of the time in which the disk had work."),
            Field("waitMilliseconds", \.waitMilliseconds, "The mean duration of a read or write."),
        ]
    }
}
