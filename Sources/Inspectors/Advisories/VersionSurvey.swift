public import Model

/// Finds which releases of etcd a fleet runs, their known defects, and the upgrades that end most of them.
public struct VersionSurvey: Sendable {
    /// The versions that machines have or can fetch.
    private let available: [String]
    private let architectures: [String]

    /// Creates a survey for machines with these versions and architectures.
    public init(available: [String] = [], architectures: Set<String> = []) {
        (self.available, self.architectures) = (available, architectures.isEmpty ? ["amd64"] : architectures.sorted())
    }

    public func overview(of clusters: [EtcdCluster]) -> FleetVersions {
        var overview = FleetVersions()
        overview.available = available
        var users: [EtcdVersion: [(cluster: EtcdCluster, members: Int)]] = [:]
        for cluster in clusters {
            // A member that is stopped starts with its stored version again.
            let versions = (cluster.status.members + cluster.status.learners).map {
                EtcdVersion($0.version) ?? EtcdVersion($0.settings?.version ?? "")
            }
            for version in Set(versions.compactMap(\.self)) {
                users[version, default: []].append((cluster, versions.count { $0 == version }))
            }
            if versions.isEmpty || versions.contains(nil) {
                overview.unknown.append(Self.entry(cluster, members: versions.count { $0 == nil }))
            }
        }
        var most = Gain()
        for (version, running) in users.sorted(by: { $0.key < $1.key }) {
            var release = RunningRelease()
            (release.version, release.members) = (version.description, Int64(running.map(\.members).reduce(0, +)))
            release.clusters = running.map { Self.entry($0.cluster, members: $0.members) }
            let line = ReleaseLine.of(version)
            release.isUnsupported = ReleaseLine.supported(after: version) != nil
            release.isUnlisted = line.map { version > $0.newest } ?? true
            release.newest = line.map { max($0.newest, version).description } ?? ""
            let uses = running.map { AdvisoryUse(of: $0.cluster) }
            release.defects = Self.defects(of: version, in: uses)
            if case (var upgrade, let gain)? = Self.bestUpgrade(from: version, with: release.defects, in: uses) {
                upgrade.isAvailable = available.contains(upgrade.to)
                upgrade.commands = commands(for: upgrade, of: running.map(\.cluster)).map(\.line)
                release.upgrade = upgrade
                if most < gain { (most, overview.best) = (gain, release.version) }
            }
            overview.releases.append(release)
        }
        return overview
    }

    /// How many defects an upgrade ends, less those that it brings, each counted once for each cluster.
    private struct Gain: Comparable {
        var serious: Int64 = 0
        var all: Int64 = 0

        static func < (left: Gain, right: Gain) -> Bool { (left.serious, left.all) < (right.serious, right.all) }

        mutating func add(_ defects: [RunningDefect], sign: Int64) {
            for defect in defects {
                let count = sign * (defect.clusters + defect.possibleClusters)
                all += count
                if defect.isSerious { serious += count }
            }
        }
    }

    /// Compares the newest release of the same minor version with that of the next one.
    ///
    /// Serious defects decide. A minor version without fixes is left in any case, and otherwise the nearer one wins a tie.
    private static func bestUpgrade(
        from version: EtcdVersion, with defects: [RunningDefect], in uses: [AdvisoryUse]
    ) -> (SuggestedUpgrade, Gain)? {
        let supported = ReleaseLine.supported(after: version)
        let next = ReleaseLine.of(EtcdVersion(version.major, version.minor + 1, 0))
        var best: (upgrade: SuggestedUpgrade, gain: Gain)?
        for line in supported.map({ [$0] }) ?? [ReleaseLine.of(version), next].compactMap(\.self)
        where line.newest > version {
            let remaining = Self.defects(of: line.newest, in: uses)
            var (upgrade, gain) = (SuggestedUpgrade(), Gain())
            gain.add(defects, sign: 1)
            gain.add(remaining, sign: -1)
            guard best.map({ $0.gain.serious < gain.serious }) ?? (Gain() < gain || supported != nil) else { continue }
            let ended = defects.filter { defect in !remaining.contains { $0.id == defect.id } }
            (upgrade.to, upgrade.remaining) = (line.newest.description, Int64(remaining.count))
            (upgrade.ends, upgrade.endsSerious) = (Int64(ended.count), Int64(ended.count(where: \.isSerious)))
            best = (upgrade, gain)
        }
        return best
    }

    private static func defects(of version: EtcdVersion, in uses: [AdvisoryUse]) -> [RunningDefect] {
        AdvisoryTable.all.compactMap { advisory in
            guard let releases = advisory.releases(around: version) else { return nil }
            var defect = RunningDefect()
            for use in uses {
                guard let isCertain = advisory.applies(in: use) else { continue }
                if isCertain { defect.clusters += 1 } else { defect.possibleClusters += 1 }
            }
            guard defect.clusters + defect.possibleClusters > 0 else { return nil }
            (defect.id, defect.severity, defect.kind) = (advisory.id, "\(advisory.severity)", advisory.kind)
            (defect.summary, defect.remedy) = (advisory.summary, advisory.remedy)
            defect.fixedIn = releases.fixed?.description ?? ""
            return defect
        }
    }

    /// What gets the release and shows the plan for a first cluster; nothing if others run all members.
    private func commands(for upgrade: SuggestedUpgrade, of clusters: [EtcdCluster]) -> [ShellCommand] {
        guard let first = clusters.first(where: { $0.spec.provider == .local })?.metadata else { return [] }
        return (upgrade.isAvailable ? [] : ReleaseLine.additions(of: upgrade.to, for: architectures))
            + [first.command("upgrade \(first.name) --to \(upgrade.to) --dry-run")]
    }

    private static func entry(_ cluster: EtcdCluster, members: Int) -> VersionedCluster {
        var entry = VersionedCluster()
        (entry.namespace, entry.name) = (cluster.metadata.namespace, cluster.metadata.name)
        (entry.members, entry.provider) = (Int64(members), cluster.spec.provider.rawValue)
        return entry
    }
}
