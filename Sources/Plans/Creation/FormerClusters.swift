import Model

/// Judges the stored incarnations of a name: which one has the latest state, and whether its cluster has ended.
struct FormerClusters {
    /// The shortest watch of a storage; a change log with the default interval pauses for less while clients write.
    static let shortestWatch: Duration = .seconds(15)
    /// The shortest watch after a former cluster has shown that it runs; its members may only be restarting.
    static let watchAfterActivity: Duration = .seconds(60)
    /// The longest pause between writes for which a watch waits.
    private static let slowestPace: Duration = .seconds(300)
    /// How many pauses show a pace.
    private static let fewestPauses: Int = 3
    /// How far the clock of a storage may be behind; S3 refuses requests beyond that.
    private static let clockError: Duration = .seconds(900)

    let all: [StoredIncarnation]

    /// The incarnation that was backed up last.
    ///
    /// A history that no user has accepted is taken only if there is no other.
    var last: StoredIncarnation? {
        accepted.max { Self.end(of: $0) < Self.end(of: $1) }.flatMap { best(named: $0.name) }
    }

    /// An incarnation in the storage that has its highest revision; of several, the first.
    func best(named name: String) -> StoredIncarnation? {
        all.filter { $0.name == name }.max { $0.revision < $1.revision }
    }

    /// The incarnations that still wrote after another one had begun; each has writes that the other lacks.
    func rivals(of chosen: StoredIncarnation) -> [StoredIncarnation] {
        let own: [StoredIncarnation] = all.filter { $0.name == chosen.name }
        let names: [String] = accepted.filter { other in
            other.name != chosen.name
                && own.contains { own in
                    if other.period.upperBound > own.period.lowerBound { return true }
                    guard other.copy == own.copy, let end = other.lastSegment, let start = own.firstStored else {
                        return false
                    }
                    return end > start
                }
        }.map(\.name)
        return Set(names).sorted().compactMap(best(named:))
    }

    /// Notes the signs of life that a reading at `time` shows.
    func note(in watch: inout ClusterBootstrapStatus, at time: Timestamp) {
        let lastWrite: Timestamp? = writer?.writes.last?.wholeSeconds
        let hasWritten: Bool = watch.lastWrite.map { $0 < lastWrite ?? $0 } ?? false
        let isActive: Bool = hasWritten || all.contains { $0.answering != nil }
        if isActive || watch.quietTime ?? time >= time { watch.quietTime = time.wholeSeconds }
        watch.wasActive = watch.wasActive || isActive
        watch.lastWrite = [watch.lastWrite, lastWrite].compactMap(\.self).max()
    }

    /// Until when the storages must stay as they are; nil if a reading at `time` shows that nothing writes to them.
    func endOfWatch(_ watch: ClusterBootstrapStatus, at time: Timestamp) -> Timestamp? {
        guard let writes = writer?.writes, let lastWrite = writes.last else { return nil }
        let pauses: [Duration] = zip(writes.dropFirst(), writes).map { $0 - $1 }.sorted()
        let pace: Duration = pauses.count < Self.fewestPauses ? .zero : pauses[(pauses.count - 1) / 2]
        let length: Duration = max(
            watch.wasActive ? Self.watchAfterActivity : Self.shortestWatch, pace > Self.slowestPace ? .zero : pace * 2)
        if !watch.wasActive, time - lastWrite > length + Self.clockError { return nil }
        let end: Timestamp = (watch.quietTime ?? time) + length
        return time < end ? end : nil
    }

    /// The incarnation of another controller that has written last.
    private var writer: StoredIncarnation? {
        all.filter { !$0.isKnown }.max { Self.lastWrite(of: $0) < Self.lastWrite(of: $1) }
    }

    private var accepted: [StoredIncarnation] {
        let accepted: [StoredIncarnation] = all.filter { !$0.name.hasSuffix(EtcdCluster.unacceptedSuffix) }
        return accepted.isEmpty ? all : accepted
    }

    private static func lastWrite(of stored: StoredIncarnation) -> Timestamp {
        stored.writes.last ?? stored.period.upperBound
    }

    /// The names of backups have whole seconds.
    private static func end(of stored: StoredIncarnation) -> (Timestamp, Timestamp) {
        (stored.period.upperBound, lastWrite(of: stored))
    }
}
