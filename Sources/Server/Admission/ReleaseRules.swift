import Model
import Plans
import Store

/// The rules for the records of etcd's release archives.
struct ReleaseRules {
    let store: RecordStore

    static func problems(_ new: EtcdRelease, replacing old: EtcdRelease?) -> [FieldProblem] {
        old.map { $0.spec != new.spec } ?? false ? [RecordRules.immutable("spec")] : []
    }

    /// Why a release may not be removed; nil if nothing needs it.
    func objection(toRemoving record: Value) async throws(StoreError) -> String? {
        guard let release = try? EtcdRelease(document: record).spec else { return nil }
        let hosts = try await store.list(EtcdHost.self)
        let clusters = try await store.list(EtcdCluster.self)
        let users = ReleaseUse(clusters: clusters, hosts: hosts).users(of: release)
        if let first = users.first {
            let others = users.count == 1 ? "" : " and \(users.count - 1) more"
            return "it is in use by EtcdCluster \(first.displayName)\(others); first give the clusters another version"
        }
        guard hosts.contains(where: { $0.status.architecture == release.architecture }) else { return nil }
        /// Whether a change may need the release as a step in between.
        func isStep(of cluster: EtcdCluster, to target: String?) -> Bool {
            guard let step = EtcdVersion(release.version), let target = EtcdVersion(target ?? ""),
                let present = cluster.memberVersions.min()
            else { return false }
            return present < step && (step.major, step.minor) < (target.major, target.minor)
        }
        if let cluster = clusters.first(where: { isStep(of: $0, to: $0.spec.version) }) {
            return "it can be a step of the upgrade of EtcdCluster \(cluster.displayName); first wait for its end"
        }
        let rollout = try await store.list(EtcdRollout.self).first { rollout in
            let target = rollout.spec.change.version
            return rollout.status.completionTime == nil
                && (target == release.version || clusters.contains { isStep(of: $0, to: target) })
        }
        return rollout.map { "EtcdRollout \($0.displayName) may need it; first wait for its end, or abort it" }
    }
}
