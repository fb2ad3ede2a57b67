import Model

/// What was measured in a directory.
package struct DiskFigures: Sendable {
    /// Nil if the kernel does not report the type.
    package let fileSystem: String?
    /// The time of each sync of the log, the shortest first.
    package let syncs: [Duration]
    /// The time of all small writes with their syncs.
    package let logTime: Duration
    package let bulkBytes: Int
    package let bulkTime: Duration

    package init(fileSystem: String?, syncs: [Duration], logTime: Duration, bulkBytes: Int, bulkTime: Duration) {
        self.fileSystem = fileSystem
        self.syncs = syncs.sorted()
        self.logTime = logTime
        self.bulkBytes = bulkBytes
        self.bulkTime = bulkTime
    }

    /// The time within which this share of the syncs ended; nil without syncs.
    package func sync(percentile: Int) -> Duration? {
        syncs.isEmpty ? nil : syncs[(syncs.count * percentile + 99) / 100 - 1]
    }

    package var writesPerSecond: Double? { Self.rate(syncs.count, in: logTime) }
    package var bytesPerSecond: Double? { Self.rate(bulkBytes, in: bulkTime) }

    private static func rate(_ count: Int, in time: Duration) -> Double? {
        count > 0 && time.seconds > 0 ? Double(count) / time.seconds : nil
    }
}
