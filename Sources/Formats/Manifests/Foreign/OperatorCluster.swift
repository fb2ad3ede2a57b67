import Model

/// Converts an `EtcdCluster` of etcd-io/etcd-operator.
enum OperatorCluster {
    static func convert(_ record: inout ForeignRecord, _ input: Conversion) -> Value {
        let (version, size) = (record.text("spec.version"), record.integer("spec.size"))
        var spec = NewCluster.spec(&record, version: version, size: size, input)
        NewCluster.addFlags(at: "spec.etcdOptions", of: &record, to: &spec)
        // An empty object turns TLS on too.
        if record["spec"]?["tls"]?.members != nil {
            spec.set("tls.automatic", true)
            if let provider = record.text("spec.tls.provider"), provider != "auto" {
                record.warn("spec.tls.provider", "has no counterpart; Lodestone issues the certificates itself")
            }
        }
        return Conversion.record(EtcdCluster.kind, record.metadata(), spec: spec)
    }
}
