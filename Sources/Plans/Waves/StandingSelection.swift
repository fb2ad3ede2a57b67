import Model

/// Takes the changes in the specs of clusters into the waves of a standing rollout.
///
/// A further change gives the rollout a new `changeID`, which no earlier approval has, and opens the waves again from
/// the first one that it concerns. The other clusters keep their states, and a stop stays.
struct StandingSelection {
    /// An entry with the index of its wave.
    private struct Place: Equatable {
        var wave: Int
        var entry: WaveCluster
    }

    private let rollout: EtcdRollout
    private let facts: WaveFacts
    private let division: WaveDivision
    private let skips: Set<String>
    /// Whether the waves in the status are those of the spec.
    private let isSameDivision: Bool
    /// The stored entries by their names.
    private let stored: [String: Place]

    /// Whether the waves have not all passed yet.
    private var isOpen: Bool { rollout.status.startTime != nil && !rollout.status.phase.isFinal }

    init(_ rollout: EtcdRollout, _ facts: WaveFacts) {
        self.rollout = rollout
        self.facts = facts
        division = WaveDivision(waves: rollout.spec.waves)
        skips = Set(rollout.skips)
        isSameDivision = division.digest == rollout.status.division
        var stored: [String: Place] = [:]
        for (wave, own) in rollout.status.waves.enumerated() {
            for entry in own.clusters { stored[entry.name] = Place(wave: wave, entry: entry) }
        }
        self.stored = stored
    }

    /// The status with all clusters whose members lack settings of their spec.
    func status(at now: Timestamp) -> EtcdRolloutStatus {
        var status: EtcdRolloutStatus = rollout.status
        let places: [Place] = places()
        let news: [Place] = places.filter { $0 != stored[$0.entry.name] }
        guard !news.isEmpty || !isSameDivision else { return status }
        let continues: Bool = isOpen && isSameDivision
        if !continues { status.waves = division.empty }
        for wave in status.waves.indices {
            status.waves[wave].clusters = places.filter { $0.wave == wave }.map(\.entry)
        }
        status.division = division.digest
        let first: Int? = news.filter { $0.entry.state == .pending }.map(\.wave).min()
        let hasWork: Bool = isOpen || places.contains { [.pending, .reverting].contains($0.entry.state) }
        if !hasWork {
            for wave in status.waves.indices { status.waves[wave].completionTime = now.wholeSeconds }
        } else if let reopened = continues ? first : 0 {
            for wave in status.waves.indices.dropFirst(reopened) {
                status.waves[wave].completionTime = nil
                status.waves[wave].soaked = nil
                status.waves[wave].observedTime = nil
            }
            status.changeID = PacedChange.digest("\(rollout.metadata.uid) \(status.changeID) \(now)")
            status.startTime = now.wholeSeconds
        }
        status.wave = status.waves.first { $0.completionTime == nil }?.name ?? ""
        status.counts = WaveCounts(status.clusters)
        return status
    }

    private func places() -> [Place] {
        guard let last = rollout.spec.waves.indices.last else { return [] }
        var room: Int = EtcdRollout.clusterLimit - (isOpen ? stored.count : 0)
        var listed: [(cluster: EtcdCluster, entry: WaveCluster)] = []
        for cluster in WaveDivision.ranked(facts.subjects.values.map(\.cluster)) {
            let isKnown: Bool = isOpen && stored[cluster.displayName] != nil
            guard isKnown || room > 0, let entry = entry(of: cluster) else { continue }
            if !isKnown { room -= 1 }
            listed.append((cluster, entry))
        }
        let counted: [EtcdCluster] = listed.filter {
            [.pending, .changing, .changed, .failed].contains($0.entry.state)
        }
        .map(\.cluster)
        let shares: [String: Int] = division.places(of: counted)
        // Until the first turn, the percentages count all clusters that have joined, in whatever order they came.
        let isDividedAgain: Bool =
            !stored.values.contains { $0.entry.hasTurn } && listed.contains { stored[$0.entry.name] == nil }
        let present: [Place] = listed.map { cluster, entry in
            let former: Place? = isSameDivision ? stored[entry.name] : nil
            let labelled: Int? = division.wave(byLabelsOf: cluster)
            guard entry.state == .pending else {
                return Place(wave: former?.wave ?? labelled ?? shares[entry.name] ?? last, entry: entry)
            }
            let kept: Int? = former.flatMap { place in
                isOpen && !isDividedAgain && rollout.spec.waves[place.wave].selector.isEmpty ? place.wave : nil
            }
            if let wave = labelled ?? kept ?? shares[entry.name] { return Place(wave: wave, entry: entry) }
            return Place(wave: last, entry: leaving(entry, out: .noWave))
        }
        let gone: [Place] = rollout.status.clusters.filter { isOpen && facts.subjects[$0.name] == nil }.map { entry in
            Place(wave: isSameDivision ? stored[entry.name]?.wave ?? last : last, entry: entry)
        }
        return present + gone
    }

    /// The entry of a cluster; the stored one unless its spec or `spec.skip` has changed, and nil if it needs none.
    private func entry(of cluster: EtcdCluster) -> WaveCluster? {
        let former: WaveCluster? = stored[cluster.displayName].map(\.entry).flatMap {
            facts.subject(of: $0) == nil ? nil : $0
        }
        guard cluster.metadata.deletionTimestamp == nil, WaveReason(restOf: cluster) == nil,
            let change = PacedChange(of: cluster)
        else { return isOpen ? stored[cluster.displayName]?.entry : nil }
        if let former, former.wantedSettings == change.wanted, former.hasTurn { return former }
        var entry: WaveCluster = WaveCluster()
        entry.name = cluster.displayName
        entry.uid = String(cluster.metadata.uid.prefix(8))
        entry.wantedSettings = change.wanted
        entry.formerSettings = change.former
        if let former, isOpen || former.state == .failed, !former.formerSettings.isEmpty {
            entry.formerSettings = former.formerSettings
            // The harm of a change that is still observed must not become the state to compare with.
            entry.changedTime = former.changedTime
            entry.findings = former.findings
            entry.readMicroseconds = former.readMicroseconds
            entry.clients = former.clients
        }
        if skips.contains(entry.name) || skips.contains(rollout.skip(of: entry)) {
            return leaving(entry, out: .skippedByUser)
        }
        if entry.wantedSettings == entry.formerSettings { entry.state = .reverting }
        guard let former, former.wantedSettings == entry.wantedSettings else { return entry }
        // Otherwise each end of the waves would begin them again for the rest of their percentages.
        let staysOut: Bool =
            former.reason == WaveReason.noWave.word && isSameDivision && division.wave(byLabelsOf: cluster) == nil
        return former.state == entry.state || staysOut ? former : entry
    }

    /// A skipped entry; the stored one if it is the same, whose message may have been dropped.
    private func leaving(_ entry: WaveCluster, out reason: WaveReason) -> WaveCluster {
        if let former = stored[entry.name]?.entry, former.reason == reason.word, former.uid == entry.uid,
            former.wantedSettings == entry.wantedSettings
        {
            return former
        }
        var skipped: WaveCluster = entry
        skipped.state = .skipped
        skipped.note(reason)
        return skipped
    }
}
