import Model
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
        let users = ReleaseUse(clusters: try await store.list(EtcdCluster.self), hosts: hosts).users(of: release)
        if let first = users.first {
            let others = users.count == 1 ? "" : " and \(users.count - 1) more"
            return "it is in use by EtcdCluster \(first.displayName)\(others); first give the clusters another version"
        }
        guard hosts.contains(where: { $0.status.architecture == release.architecture }) else { return nil }
        let rollout = try await store.list(EtcdRollout.self).first {
            $0.spec.change.version == release.version && $0.status.completionTime == nil
        }
        return rollout.map { "it is in use by EtcdRollout \($0.displayName); first wait for its end, or abort it" }
    }
}
