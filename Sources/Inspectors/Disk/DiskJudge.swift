package import Model

/// Judges the measurements of a directory by `DiskLimits`.
package struct DiskJudge {
    /// Fewer bytes show only the cache of a disk.
    package static let fewestBytes: Int = 32 << 20
    /// Fewer syncs have no 99th percentile.
    private static let fewestSyncs: Int = 100
    /// These file systems write no log for a file without a name, so its syncs are faster than those of etcd.
    private static let skippingSyncs: Set<String> = ["btrfs", "zfs"]
    private static let longer: String = "use a longer --duration"

    private let figures: DiskFigures

    package init(_ figures: DiskFigures) {
        self.figures = figures
    }

    /// Why a directory must not be measured; nil if it can be.
    ///
    /// The sizes are in bytes. As much as the test writes must remain free, and at least 256 MiB, because a member may
    /// use the same disk.
    package static func refusal(fileSystem: String?, free: Int, size: Int) -> String? {
        if let fileSystem, HostCheck.memoryFileSystems.contains(fileSystem) {
            return "the file system is in memory (\(fileSystem)), so a restart of the machine deletes its data; "
                + "name a directory on a disk"
        }
        let reserve: Int = max(size, 256 << 20)
        guard size > free || free - size < reserve else { return nil }
        return "only \(ByteCount(Int64(free)).rounded) are free, but the test writes \(ByteCount(Int64(size)).rounded) "
            + "and leaves \(ByteCount(Int64(reserve)).rounded) to others; free some space, or use a smaller --size"
    }

    package var checks: [CheckResult] { [doubted(latency), doubted(writes), throughput] }

    package var verdict: Verdict {
        let verdicts: [Verdict] = checks.map(\.verdict)
        return verdicts.contains(.degraded) ? .degraded : verdicts.contains(.unknown) ? .unknown : .healthy
    }

    private var latency: CheckResult {
        let limit: Duration = .milliseconds(DiskLimits.syncMilliseconds)
        let slow: Int = figures.syncs.count { $0 >= limit }
        guard let p99 = figures.sync(percentile: 99),
            figures.syncs.count >= Self.fewestSyncs || Double(slow) >= LatencyCheck.fewestSlowWrites
        else { return unknown("latency", "\(figures.syncs.count) of the \(Self.fewestSyncs) necessary syncs") }
        let alarm: Duration = .milliseconds(LatencyCheck.fsyncLimit.standard)
        return CheckResult(
            name: "latency", verdict: p99 < limit ? .healthy : .degraded,
            message: "99 % of \(figures.syncs.count) syncs within \(p99.figure); etcd needs less than "
                + "\(DiskLimits.syncMilliseconds)ms"
                + (p99 > alarm ? ", and the checkup warns above \(LatencyCheck.fsyncLimit.standard)ms" : ""))
    }

    private var writes: CheckResult {
        guard let rate = figures.writesPerSecond,
            Self.suffices(figures.syncs.count, of: Self.fewestSyncs, in: figures.logTime, at: DiskLimits.writes)
        else { return unknown("writes", "\(figures.syncs.count) of the \(Self.fewestSyncs) necessary writes") }
        return CheckResult(
            name: "writes", verdict: rate >= Double(DiskLimits.writes) ? .healthy : .degraded,
            message: "\(Int(rate)) synced writes a second; etcd needs \(DiskLimits.writes), and "
                + "\(DiskLimits.writesUnderHeavyLoad) under heavy load")
    }

    private var throughput: CheckResult {
        let limit: Int = DiskLimits.megabytes * 1_000_000
        guard let rate = figures.bytesPerSecond,
            Self.suffices(figures.bulkBytes, of: Self.fewestBytes, in: figures.bulkTime, at: limit)
        else {
            return unknown("throughput", "\(figures.bulkBytes >> 20) of the \(Self.fewestBytes >> 20) necessary MiB")
        }
        return CheckResult(
            name: "throughput", verdict: rate >= Double(limit) ? .healthy : .degraded,
            message: "\(Int(rate / 1_000_000)) MB/s; etcd needs \(DiskLimits.megabytes), and "
                + "\(DiskLimits.megabytesOfLargeClusters) for large clusters")
    }

    /// A small count is evidence too if a disk with the required rate per second would have reached `fewest`.
    private static func suffices(_ count: Int, of fewest: Int, in time: Duration, at rate: Int) -> Bool {
        count >= fewest || time.seconds * Double(rate) >= Double(fewest)
    }

    private func unknown(_ name: String, _ amount: String) -> CheckResult {
        CheckResult(name: name, verdict: .unknown, message: "only \(amount); \(Self.longer)")
    }

    /// A good result of the log counts only where a sync is known to reach the disk.
    private func doubted(_ result: CheckResult) -> CheckResult {
        guard result.verdict == .healthy, figures.fileSystem.map({ Self.skippingSyncs.contains($0) }) ?? true else {
            return result
        }
        return CheckResult(
            name: result.name, verdict: .unknown,
            message: "\(figures.fileSystem ?? "an unknown file system") may skip the syncs of a file without a name; "
                + "measure with fio")
    }
}
