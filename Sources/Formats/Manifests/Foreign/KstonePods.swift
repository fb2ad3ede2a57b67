import Model

/// Converts the fields of a Kstone cluster that concern its Pods.
enum KstonePods {
    /// The pool of the cluster; nil if it runs on machines.
    static func pool(of record: inout ForeignRecord, _ input: Conversion) -> String? {
        let annotated = record.text(FieldPath("metadata.annotations").appending(PoolChoice.annotation))
        let (pool, reason) = input.pools.choose(for: record.name, in: record.namespace, annotated: annotated)
        if let reason { record.warn("spec.clusterType", "the cluster \(reason)") }
        return pool
    }

    /// Places a cluster in a pool, with the limits of its Pods.
    ///
    /// A request alone is left out: as a limit, it would end members that Kstone lets grow.
    static func place(_ record: inout ForeignRecord, in pool: String, _ spec: inout Value) {
        spec.set("placement.pool", text: pool)
        // v1alpha1 has whole cores and GiB, and 0 for none.
        let cores = record.integer("spec.totalCpu").flatMap { $0 > 0 ? Value.string("\($0)") : nil }
        let memory = record.integer("spec.totalMem").flatMap { $0 > 0 ? Value.string("\($0)Gi") : nil }
        spec.set("resources.cpu", limit("cpu", least: ClusterResources.leastCPU, &record) ?? cores)
        spec.set("resources.memory", limit("memory", least: ClusterResources.leastMemory, &record) ?? memory)
        let owners: [(FieldPath, String)] = [
            ("spec.affinity", "the pool's spec.podTemplate"), ("spec.tolerations", "the pool's spec.podTemplate"),
            ("spec.diskType", "the pool's spec.storageClass"), ("spec.diskSize", "spec.storage.quota"),
        ]
        for (path, owner) in owners where record[path] != nil { record.warn(path, "is left out; \(owner) decides it") }
    }

    private static func limit<Quantity: FieldValue & Comparable>(
        _ name: String, least: Quantity, _ record: inout ForeignRecord
    ) -> Value? {
        let path = FieldPath("spec.resources.limits").appending(name)
        let request = FieldPath("spec.resources.requests").appending(name)
        guard let given = record.take(path) else {
            if record[request] != nil { record.warn(request, "is left out, because it would become a limit too") }
            return nil
        }
        var decoding = Decoding()
        guard let quantity = Quantity.decode(given, &decoding), quantity >= least else {
            record.warn(path, "is left out; use a quantity of at least \(least)")
            return nil
        }
        if let asked = record.take(request), Quantity.decode(asked, &decoding) != quantity {
            record.warn(request, "is raised to the limit, because a member reserves all that it may use")
        }
        return quantity.encoded
    }
}
