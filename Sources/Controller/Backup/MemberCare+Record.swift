import Archive
import Model
import Store

extension MemberCare {
    /// Follows the limit and the health in the record of a cluster.
    init(of cluster: EtcdCluster, in store: RecordStore, scratch: String) {
        let (name, namespace): (String, String) = (cluster.metadata.name, cluster.metadata.namespace)
        let first: HoldRule = HoldRule(of: cluster)
        self.init(scratch: scratch) {
            let present: HoldRule? = try? await BriefTask.run {
                HoldRule(of: try await store.get(EtcdCluster.self, named: name, in: namespace))
            }
            return present ?? first
        }
    }
}
