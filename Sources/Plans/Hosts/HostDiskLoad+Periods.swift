import Model

extension HostDiskLoad {
    /// The stored load, continued with these new counters of the host once a minute.
    ///
    /// The periods begin again after a restart of the machine, and after a silence, which hides what happened.
    func following(_ stored: HostDiskLoad?, at now: Timestamp) -> HostDiskLoad {
        var load = self
        (load.time, load.periods) = (now.wholeSeconds, [])
        guard let stored, let start = stored.time, stored.device == device,
            (.zero ... .seconds(300)).contains(now - start)
        else { return load }
        let seconds = (now.wholeSeconds - start).components.seconds
        guard seconds >= 55 else { return stored }
        let counters: [KeyPath<HostDiskLoad, Int64>] = [\.bytes, \.operations, \.busyMilliseconds, \.waitMilliseconds]
        guard counters.allSatisfy({ stored[keyPath: $0] >= 0 && self[keyPath: $0] >= stored[keyPath: $0] }) else {
            return load
        }
        var period = Period()
        period.bytesPerSecond = (bytes - stored.bytes) / seconds
        period.operationsPerSecond = (operations - stored.operations) / seconds
        period.busyPercent = min((busyMilliseconds - stored.busyMilliseconds) / (seconds * 10), 100)
        period.waitMilliseconds = (waitMilliseconds - stored.waitMilliseconds) / max(operations - stored.operations, 1)
        load.periods = stored.periods.suffix(Self.keptPeriods - 1) + [period]
        return load
    }
}
