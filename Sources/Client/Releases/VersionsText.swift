import Model

/// The overview of versions as `lodestone versions` shows it.
struct VersionsText {
    let overview: FleetVersions
    /// Whether all clusters and defects are named.
    let isWide: Bool

    func lines(_ paint: Paint) -> [String] {
        guard !overview.releases.isEmpty || !overview.unknown.isEmpty else { return ["There are no clusters."] }
        var table = TextTable(["VERSION", "CLUSTERS", "MEMBERS", "DEFECTS", "SERIOUS", "UPGRADE", "ENDS", "WHERE"])
        for release in overview.releases {
            let serious = release.defects.count(where: \.isSerious)
            // A release that is newer than the list has at least the defects without a fix.
            let more = release.isUnlisted ? "+?" : ""
            table.add([
                .init(release.version), .init("\(release.clusters.count)"), .init("\(release.members)"),
                .init("\(release.defects.count)\(more)"), .init("\(serious)\(more)", serious > 0 ? .yellow : nil),
                .init(release.upgrade?.to ?? "-"), .init(release.upgrade.map { "\($0.ends)" } ?? "-"),
                .init(names(release.clusters, atMost: 3)),
            ])
        }
        if !overview.unknown.isEmpty {
            let cells = ["unknown", "\(overview.unknown.count)", "?", "?", "?", "-", "-"]
            table.add((cells + [names(overview.unknown, atMost: isWide ? .max : 3)]).map { .init($0) })
        }
        let notes = overview.releases.compactMap(note)
        let lists = isWide ? overview.releases.map { details(of: $0, paint) } : []
        return Array(([table.lines(paint)] + lists + [notes, advice]).filter { !$0.isEmpty }.joined(separator: [""]))
    }

    private func note(on release: RunningRelease) -> String? {
        if release.isUnsupported {
            return "etcd \(release.version) belongs to a minor version that gets no more fixes."
        }
        return release.isUnlisted
            ? "etcd \(release.version) is newer than the list of defects; it can have others." : nil
    }

    private func details(of release: RunningRelease, _ paint: Paint) -> [String] {
        ["\(paint(.bold, "etcd \(release.version)")): \(names(release.clusters, atMost: .max))"]
            + release.defects.flatMap { defect in
                let fix = defect.fixedIn.isEmpty ? "not fixed in this minor version" : "fixed in \(defect.fixedIn)"
                let reach = [(defect.clusters, "applies to"), (defect.possibleClusters, "may apply to")]
                    .filter { $0.0 > 0 }.map { "\($1) \(Int($0).counted("cluster"))" }.joined(separator: ", ")
                return ["  \(defect.id) (\(defect.severity)): \(reach); \(fix)", "    \(defect.summary)"]
            }
    }

    private var advice: [String] {
        guard let release = overview.releases.first(where: { $0.version == overview.best }),
            let upgrade = release.upgrade
        else { return [] }
        let gain =
            "The upgrade from \(release.version) to \(upgrade.to) ends most defects: \(upgrade.ends) of "
            + "\(release.defects.count), \(upgrade.endsSerious) of them serious, in "
            + "\(release.clusters.count.counted("cluster"))."
        return upgrade.commands.isEmpty
            ? [gain, "These clusters are Imported: upgrade their members with the system that runs them."]
            : ["\(gain) To begin, run:"] + upgrade.commands.map { "  \($0)" }
    }

    private func names(_ clusters: [VersionedCluster], atMost limit: Int) -> String {
        clusters.map { "\($0.namespace)/\($0.name)" }.listed(atMost: limit)
    }
}
