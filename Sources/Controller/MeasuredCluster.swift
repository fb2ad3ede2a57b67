internal import Model
internal import Telemetry

/// A cluster during one scrape, with what its series share.
final class MeasuredCluster {
    let record: EtcdCluster
    let labels: SharedLabels
    /// The labels of the members, in the order of the status.
    let members: [SharedLabels]
    var inspections: [EtcdInspection] = []

    init(_ record: EtcdCluster) {
        let (namespace, name): (String, String) = (record.metadata.namespace, record.metadata.name)
        self.record = record
        labels = SharedLabels(["namespace": namespace, "cluster": name])
        members = record.status.members.map {
            SharedLabels(["namespace": namespace, "cluster": name, "member": $0.name])
        }
    }
}
