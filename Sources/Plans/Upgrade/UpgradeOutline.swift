import Inspectors
package import Model

/// What a change of the version, the flags or the quota does to a running Local cluster: a pure function of its record.
package struct UpgradeOutline {
    /// Why the change is not possible; nil if it is.
    package private(set) var refusal: ChangeRefusal?
    /// The versions that the members get; empty if the version stays.
    package private(set) var path: UpgradePath
    /// What users should know before the change.
    package private(set) var warnings: [String] = []
    /// The cluster with its new spec and its present status.
    private let cluster: EtcdCluster
    private let present: EtcdVersion

    /// Compares a new record with the stored one.
    ///
    /// - Returns: nil if no member must be restarted.
    package init?(_ new: EtcdCluster, replacing old: EtcdCluster, installed: HostVersions) {
        guard new.spec.provider == .local, !old.status.clusterID.isEmpty, let target = new.spec.version,
            let version = EtcdVersion(target), let present = old.memberVersions.min()
        else { return nil }
        let isNewVersion = old.memberVersions.contains { $0 != version }
        guard
            isNewVersion || !MemberSettings(of: new.spec).hasOptions(of: MemberSettings(of: old.spec))
        else { return nil }
        var cluster = old
        cluster.spec = new.spec
        (self.cluster, self.present) = (cluster, present)
        path = UpgradePath(steps: [])
        if isNewVersion {
            do throws(ChangeRefusal) {
                path = try installed.path(from: old.memberVersions, to: version)
                let review = UpgradeReview(of: path, from: present, for: new.spec)
                (refusal, warnings) = (review.refusal, review.warnings)
                for (host, versions) in installed.ofLearners.sorted(by: { $0.key < $1.key })
                where !versions.contains(where: { EtcdVersion($0) == version }) {
                    let remedy = installed.architectures[host].map { "; \(HostVersions.remedy(forArchitecture: $0))" }
                    warnings.append("the learner on machine \"\(host)\" cannot get etcd \(version)\(remedy ?? "")")
                }
            } catch {
                refusal = error
            }
        }
    }

    /// The plan in short lines, for clients of a dry run; HTTP headers carry them.
    package func plan(watch: Duration) -> [APIWarning] {
        let names = cluster.plannedMembers.sorted { $0.ordinal < $1.ordinal }.map(\.name)
        let leader = names.contains(cluster.status.leader) ? cluster.status.leader : ""
        let others = names.filter { $0 != leader }
        let order = others + (leader.isEmpty ? [] : [others.isEmpty ? leader : "\(leader) (leader)"])
        let serving = cluster.status.readyMembers
        let comparison = cluster.status.conditions[.consistent]?.message ?? ""
        let state: APIWarning = .now(
            "\(serving) of \(names.count.counted("member serves", "members serve")); "
                + (comparison.isEmpty ? "they were not compared yet" : comparison))
        guard let last = path.steps.last else {
            return [.plan("restart \(order.joined(separator: ", then ")) with the new settings"), state]
        }
        var lines = [
            "etcd \(([present] + path.steps).map(\.description).joined(separator: " -> ")), one member after the "
                + "other: \(order.joined(separator: ", "))"
        ]
        guard !cluster.memberVersions.contains(last) else { return lines.map(APIWarning.plan) + [state] }
        lines.append(
            cluster.status.isFollowing
                ? "first compare all members; a standby gets no backup, because its source can refill it"
                : "first compare all members and make a backup; continue only if both are good")
        if cluster.spec.rehearseUpgrades == true {
            lines.append(
                present < last
                    ? "rehearse each new version on a copy of each voting member; stop if it does not serve the same data"
                    : "make no rehearsal, because the version is an older one")
        }
        for (former, next) in zip([present] + path.steps, path.steps) where former.needsRaftSnapshot(before: next) {
            lines.append(
                "before etcd \(next.line), restart each member once more, so that it writes a raft snapshot")
        }
        let isDowngrade = VersionReturn.of(from: present, to: last) == .downgrade
        if isDowngrade {
            lines.append("enable etcd's downgrade, and wait until all members have converted their data")
        }
        if let canary = others.first {
            lines.append(
                "watch \(canary) for \(watch.goText); compare data and reads after each member; stop if worse")
        }
        if !isDowngrade, let step = path.steps.first(where: { $0.line != present.line }) {
            let former = ReleaseLine.of(present)?.newest ?? present
            let later = VersionReturn.of(from: step, to: former).exists ? "by a downgrade" : "only from the backup"
            lines.append(
                "etcd \(present.line) can return until \(leader.isEmpty ? "the last member" : leader) has \(step); "
                    + "after that, \(later)")
        }
        return lines.map(APIWarning.plan) + [state]
    }
}
