import Archive
import Model
import Store

extension MemberCare {
    /// Follows the limit and the health in the record of a cluster.
    init(of cluster: EtcdCluster, in store: RecordStore, scratch: String) {
        let (name, namespace): (String, String) = (cluster.metadata.name, cluster.metadata.namespace)
        let first: HoldRule = HoldRule(of: cluster)
        self.init(scratch: scratch) {
            (try? await store.find(EtcdCluster.self, named: name, in: namespace)).map(HoldRule.init(of:)) ?? first
        }
    }
}
