import Etcd
package import Model

/// Reads the names of backups, and chooses among the incarnations of a cluster.
package enum BackupChoice {
    /// Whether a name in the storage belongs to the name that a user gives.
    static func isNamed(_ stored: String, _ name: String) -> Bool {
        // The stored name is the time in 14 digits, the name of the record, and 8 characters of its uid.
        stored == name || stored.dropFirst(15).dropLast(9) == name
    }

    /// When the record of a backup was created, by its name in the storage; nil if the name has another form.
    static func time(in stored: String) -> Timestamp? {
        let digits: [Character] = Array(stored.prefix(14))
        guard digits.count == 14 else { return nil }
        func part(_ start: Int, _ count: Int = 2) -> String { String(digits[start..<(start + count)]) }
        return Timestamp("\(part(0, 4))-\(part(4))-\(part(6))T\(part(8)):\(part(10)):\(part(12))Z")
    }

    /// The manifests of two backups before a time, two after it, and the newest one, of each incarnation.
    ///
    /// - Returns: nil if these are all, or if a name shows no time.
    static func manifests(around time: Timestamp, among objects: [StoredObject]) -> [StoredObject]? {
        let all: [StoredObject] = BackupID.manifests(among: objects)
        var near: Set<StoredObject> = []
        let groups: [[StoredObject]] = Array(Dictionary(grouping: all, by: { $0.key.directory.dropLast() }).values)
        for group in groups {
            // The first backup shows whether its source was still backed up beside it.
            if groups.count > 1 { near.formUnion(group.prefix(1)) }
            let times: [Timestamp] = group.compactMap { Self.time(in: $0.key.directory.last ?? "") }
            guard times.count == group.count else { return nil }
            let earlier: Int = times.count { $0 <= time }
            near.formUnion(
                [group.prefix(earlier).suffix(2), group.dropFirst(earlier).prefix(2), group.suffix(1)].joined())
        }
        return near.count < all.count ? all.filter(near.contains) : nil
    }

    /// Whether an incarnation is of an abandoned cluster; that of an Imported cluster begins with the cluster's ID.
    static func isAbandoned(_ incarnation: String, _ abandoned: Set<ClusterID>) -> Bool {
        abandoned.contains { $0.text == incarnation.prefix { $0 != "-" } }
    }

    /// The backups that a default choice may take.
    static func kept(among backups: [BackupManifest], abandoned: Set<ClusterID>) -> [BackupManifest] {
        backups.filter { ClusterID(text: $0.cluster.id).map { !abandoned.contains($0) } ?? true }
    }

    /// The incarnation that continues all others; nil if a person must choose, as after members have started empty.
    package static func lastIncarnation(among backups: [BackupManifest], abandoned: Set<ClusterID> = []) -> String? {
        let accepted: [BackupManifest] = kept(among: backups, abandoned: abandoned).filter(\.id.cluster.isAccepted)
        let ids: Set<ClusterID> = Set(accepted.compactMap { ClusterID(text: $0.cluster.id) })
        let ends: [BackupManifest] = accepted.filter { backup in
            !ids.contains { RestoredCluster.isRestored($0, from: ClusterID(text: backup.cluster.id) ?? 0) }
        }
        guard !hasFork(accepted), let newest = ends.max(by: { $0.finished < $1.finished }),
            ends.allSatisfy({ $0.cluster.id == newest.cluster.id || $0.content.revision < newest.content.revision })
        else { return nil }
        return newest.cluster.incarnation
    }

    /// Whether a cluster was still backed up after the first backup of one that was restored from it.
    static func hasFork(_ backups: [BackupManifest]) -> Bool {
        let times: [ClusterID: [Timestamp]] = Dictionary(grouping: backups) { ClusterID(text: $0.cluster.id) ?? 0 }
            .mapValues { $0.map(\.started) }
        return times.contains { descendant, own in
            times.contains { source, others in
                guard let last = others.max(), let first = own.min(), last > first else { return false }
                return RestoredCluster.isRestored(descendant, from: source)
            }
        }
    }

    /// The incarnation in which a point lies; nil if a person must choose it.
    ///
    /// `present` is the one that the record of the cluster accepts. A time belongs to the incarnation that was last
    /// backed up before it. A history that no user accepted is chosen only if there is no other, and an abandoned
    /// one never.
    static func incarnation(
        at point: PastPoint, present recorded: String?, among backups: [BackupManifest], abandoned: Set<ClusterID> = []
    ) -> String? {
        let present: String? = recorded.flatMap { isAbandoned($0, abandoned) ? nil : $0 }
        let kept: [BackupManifest] = kept(among: backups, abandoned: abandoned)
        let accepted = kept.filter(\.id.cluster.isAccepted)
        let all = accepted.isEmpty ? kept : accepted
        if let time = point.time, case let earlier = all.filter({ $0.finished <= time }), !earlier.isEmpty {
            if earlier.contains(where: { $0.cluster.incarnation == present }) { return present }
            let begun: Set<String> = Set(earlier.map(\.cluster.id))
            if hasFork(all.filter { begun.contains($0.cluster.id) }) { return nil }
            return earlier.max { $0.finished < $1.finished }?.cluster.incarnation
        }
        // After a raise, lower revisions exist only in the incarnation before it.
        let fitting = all.filter { $0.content.revision <= point.revision ?? .max }
        let reaching = Set(fitting.map(\.cluster.incarnation))
        if point.revision != nil, reaching.count == 1 { return reaching.first }
        let names = Set(all.map(\.cluster.incarnation))
        if let present { return names.contains(present) ? present : nil }
        return names.count == 1 ? names.first : nil
    }
}

extension ClusterIncarnation {
    /// Whether a user has accepted this history.
    var isAccepted: Bool { !incarnation.hasSuffix(EtcdCluster.unacceptedSuffix) }
}
