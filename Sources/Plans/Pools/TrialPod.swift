import Model

/// Proves that a node takes a Pod with new settings and pulls its image, before the only Pod of a record is given up.
///
/// A cluster or gateway with more Pods loses only one of them to a successor that does not start. The trial Pod has no
/// volume and no clients, and requests only what the successor needs beyond its predecessor. The proof is an annotation
/// of the predecessor, so the trial Pod has left its node and its quota before the eviction.
struct TrialPod {
    /// The end of its name, after that of the predecessor.
    static let ending: String = "-trial"
    /// The annotation with the revision that was proved.
    static let proofKey: String = "lodestone.dev/proved"
    /// What a container needs to sleep.
    private static let least: (cpu: Int64, memory: Int64) = (10, 32 << 20)

    let predecessor: PoolObject
    /// The Pod that would replace it.
    let successor: Value

    var key: PoolObject.Key { .init(.pod, predecessor.key.name + Self.ending) }

    /// The merge patch that notes the proof on the predecessor.
    var proof: Value {
        ["metadata": ["annotations": [Self.proofKey: .string(PoolObject(successor, of: .pod).revision)]]]
    }

    /// The document; no Service or budget of the record selects it, and it may run beside the predecessor.
    var document: Value {
        var agent = (successor[path: "spec", "containers"]?.array?.first ?? [:]).merging(patch: ["volumeMounts": nil])
        agent["command"] = ["/bin/busybox", "sleep", "86400"]
        let (old, new) = (predecessor.pod?.limits ?? ClusterResources(), PodState(successor).limits)
        let growth = ClusterResources(
            cpu: new.cpu.map { CPUCount(millicores: max(Self.least.cpu, $0.millicores - (old.cpu?.millicores ?? 0))) },
            memory: new.memory.map { ByteCount(max(Self.least.memory, $0.bytes - (old.memory?.bytes ?? 0))) })
        let spec: Value = [
            "containers": [PoolDocuments.container(agent, with: growth)], "initContainers": nil, "volumes": nil,
            "hostname": nil, "subdomain": nil, "terminationGracePeriodSeconds": 1, "topologySpreadConstraints": nil,
            "affinity": ["podAntiAffinity": nil],
        ]
        let labels: Value = [PodNames.namespaceLabel: nil, PodNames.purposeLabel: nil, PodNames.ownerLabel: nil]
        return successor.merging(patch: ["metadata": ["name": .string(key.name), "labels": labels], "spec": spec])
    }
}
