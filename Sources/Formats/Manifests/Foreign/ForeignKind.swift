import Model

/// A kind of another operator that Lodestone converts.
enum ForeignKind {
    case kstoneCluster, kstoneInspection, operatorCluster, druidEtcd

    /// The kind with these names; nil for all others.
    init?(apiVersion: String, kind: String) {
        switch (apiVersion, kind) {
        case ("kstone.tkestack.io/v1alpha1", "EtcdCluster"), ("kstone.tkestack.io/v1alpha2", "EtcdCluster"):
            self = .kstoneCluster
        case ("kstone.tkestack.io/v1alpha1", "EtcdInspection"), ("kstone.tkestack.io/v1alpha2", "EtcdInspection"):
            self = .kstoneInspection
        case ("operator.etcd.io/v1alpha1", "EtcdCluster"): self = .operatorCluster
        case ("druid.gardener.cloud/v1alpha1", "Etcd"): self = .druidEtcd
        default: return nil
        }
    }

    /// The kind of a record, or of the owner in a reference.
    init?(of document: Value) {
        self.init(apiVersion: document["apiVersion"]?.string ?? "", kind: document["kind"]?.string ?? "")
    }
}
