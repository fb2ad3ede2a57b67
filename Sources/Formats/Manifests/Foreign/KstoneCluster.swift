import Model

/// Converts an `EtcdCluster` of Kstone, most of whose settings are annotations.
enum KstoneCluster {
    /// The cluster, and a copy of its Secret if that lies in another namespace.
    static func convert(_ record: inout ForeignRecord, _ input: Conversion) -> [Value] {
        var copies: [Value] = []
        var spec: Value
        let type = record.text("spec.clusterType")
        if type != "imported", type != "kstone-etcd-operator" {
            record.reject("spec.clusterType", "must be \"imported\" or \"kstone-etcd-operator\"")
        }
        // Kstone adds the address to a cluster of its operator once that runs. A new one in its place would be empty.
        if type == "kstone-etcd-operator", record[annotation("importedAddr")] == nil {
            spec = local(&record, input)
        } else {
            if type == "kstone-etcd-operator" {
                record.warn(
                    "spec.clusterType",
                    "the cluster already runs, so it is imported; \"lodestone migrate\" moves it to Lodestone's machines"
                )
            }
            spec = imported(&record, input, copies: &copies)
        }
        addFeatures(&record, input, to: &spec)
        KstoneInspection.add(to: &spec, of: record, input)
        if record["spec.name"]?.string == record.name { record.take("spec.name") }
        if record.text("spec.storageBackend") == "v2" {
            record.warn("spec.storageBackend", "inspections and backups cover only the keys of API v3")
        }
        // Lodestone recognizes the values of Kubernetes by their content.
        record.take(annotation("kubernetes"))
        if record[annotation("request")] != nil {
            record.warn(annotation("request"), "has no counterpart; the checkup covers all keys")
        }
        for name in ["extraServerCertSANs", "repository"] where record[annotation(name)] != nil {
            record.warn(annotation(name), "has no counterpart; left out")
        }
        let description = record.text("spec.description")
        var metadata = record.metadata()
        metadata.set(FieldPath("annotations").appending("kubernetes.io/description"), text: description)
        return [Conversion.record(EtcdCluster.kind, metadata, spec: spec)] + copies
    }

    private static func annotation(_ name: String) -> FieldPath { FieldPath("metadata.annotations").appending(name) }

    /// The items of a list with commas, without the spaces and line breaks that long annotations get.
    private static func items(_ text: String?) -> [String] {
        (text ?? "").filter { !$0.isWhitespace }.split(separator: ",").map { String($0) }
    }

    private static func local(_ record: inout ForeignRecord, _ input: Conversion) -> Value {
        let (version, size) = (record.text("spec.version"), record.integer("spec.size"))
        let pool = KstonePods.pool(of: &record, input)
        var spec = NewCluster.spec(&record, version: version, size: size, isInPool: pool != nil, input)
        if let pool { KstonePods.place(&record, in: pool, &spec) }
        let (scheme, isEncrypted) = (record.text(annotation("scheme")), record.bool("spec.authConfig.enableTLS"))
        if scheme == "https" || isEncrypted == true { spec.set("tls.automatic", true) }
        for (index, variable) in record.list("spec.env").enumerated() {
            if let name = variable["name"]?.string, name.hasPrefix("ETCD_"), let value = variable["value"]?.string {
                let flag = name.dropFirst(5).lowercased().split(separator: "_").joined(separator: "-")
                NewCluster.addFlag(flag, value, to: &spec)
            } else {
                record.warn(FieldPath("spec.env").appending(index), "is no flag of etcd with a value; left out")
            }
        }
        NewCluster.addFlags(at: "spec.args", of: &record, to: &spec)
        return spec
    }

    private static func imported(_ record: inout ForeignRecord, _ input: Conversion, copies: inout [Value]) -> Value {
        let given = record.text(annotation("scheme")) ?? "http"
        let endpoints = items(record.text(annotation("importedAddr"))).map {
            ($0.contains("://") ? "" : "\(given)://") + ($0.hasSuffix("/") ? String($0.dropLast()) : $0)
        }
        if endpoints.isEmpty { record.reject(annotation("importedAddr"), "must be given: a client URL of the cluster") }
        let isEncrypted = endpoints.contains { $0.hasPrefix("https://") }
        if record.bool("spec.authConfig.enableTLS") == true, !isEncrypted {
            record.warn("spec.authConfig.enableTLS", "is left out, because importedAddr is not an https URL")
        }
        var spec: Value = ["provider": "Imported", "endpoints": .array(endpoints.map { .string($0) })]
        var mappings: [Value] = []
        for item in items(record.text(annotation("extClientURL"))) {
            let urls = item.split(separator: "->").map { Value.string((isEncrypted ? "https://" : "http://") + $0) }
            if urls.count == 2 {
                mappings.append(["advertised": urls[0], "reachable": urls[1]])
            } else {
                record.reject(annotation("extClientURL"), "\"\(item)\" is not like 10.0.0.5:2379->192.0.2.7:12379")
            }
        }
        if !mappings.isEmpty { spec["endpointMap"] = .array(mappings) }
        if isEncrypted {
            record.warn(
                annotation("importedAddr"),
                "Kstone accepts any server certificate, and Lodestone verifies it; for a certificate with another "
                    + "name, run \"lodestone convert\" and set spec.tls.serverName")
        }
        addCredentials(&record, input, isEncrypted: isEncrypted, to: &spec, copies: &copies)
        return spec
    }

    /// Reads the annotation `certName`: `SECRET` or `NAMESPACE/SECRET`, with certificates, a user, or both.
    private static func addCredentials(
        _ record: inout ForeignRecord, _ input: Conversion, isEncrypted: Bool, to spec: inout Value,
        copies: inout [Value]
    ) {
        let path = annotation("certName")
        let parts = record.text(path)?.split(separator: "/").map { String($0) } ?? []
        guard let original = parts.last else { return }
        let namespace = parts.count > 1 ? parts[0] : record.namespace
        let secret = input.secret(original, in: namespace)
        var name = original
        if namespace != record.namespace {
            let rule = "a cluster reads only Secrets of its own namespace"
            if let secret {
                name = "\(record.name)-\(original)"
                var copy = Secret()
                (copy.metadata, copy.data) = (ObjectMeta(name: name, namespace: record.namespace), secret.data)
                copies.append(copy.document)
                record.warn(path, "\(rule); the Secret is copied to \"\(name)\" in \"\(record.namespace)\"")
            } else {
                record.warn(path, "\(rule); create the Secret \"\(name)\" in \"\(record.namespace)\"")
            }
        }
        func has(_ key: String, otherwise guess: Bool) -> Bool {
            secret.map { $0.line(key)?.isEmpty == false } ?? guess
        }
        if isEncrypted, has("ca.crt", otherwise: true) || has("tls.crt", otherwise: true) {
            spec.set("tls.secretRef.name", text: name)
        }
        if has("username", otherwise: !isEncrypted) { spec.set("auth.secretRef.name", text: name) }
        if secret == nil {
            record.warn(
                path,
                "the Secret is not in the input, so it is used only for "
                    + (isEncrypted ? "certificates; add it to the input if it has a user too" : "a user"))
        }
    }

    /// Reads the annotations `featureGates` and `backup`.
    ///
    /// An inspection stays on unless all features whose work it does are turned off.
    private static func addFeatures(_ record: inout ForeignRecord, _ input: Conversion, to spec: inout Value) {
        let path = annotation("featureGates")
        var gates: [String: Bool] = [:]
        for item in items(record.text(path)) {
            let parts = item.split(separator: "=").map { String($0) }
            let word = parts.count == 2 ? parts[1].lowercased() : ""
            guard ["true", "t", "1", "false", "f", "0"].contains(word) else {
                record.reject(path, "\"\(item)\" is not like healthy=true")
                continue
            }
            gates[parts[0]] = ["true", "t", "1"].contains(word)
        }
        for type in InspectionType.allCases {
            let features = KstoneInspection.types.filter { $0.value == type }.keys.sorted()
            let off = features.filter { gates[$0] == false }
            let name = type.rawValue.lowercased()
            if off == features {
                spec.set(FieldPath("inspections").appending(name).appending("enabled"), false)
            } else if let feature = off.first {
                let others = features.filter { !off.contains($0) }.joined(separator: ", ")
                record.warn(
                    path, "\(feature)=false has no effect: the inspection \(name) does the work of \(others) too")
            }
        }
        if gates["monitor"] == true {
            record.warn(
                path, "monitor=true creates no ServiceMonitor; Prometheus finds members at /discovery/prometheus")
        }
        for gate in gates.keys.sorted()
        where KstoneInspection.types[gate] == nil && gate != "monitor" && gate != "backup" {
            record.warn(path, "\"\(gate)\" has no counterpart; left out")
        }
        spec["backup"] = record.nested(annotation("backup")) { KstoneBackup.convert(&$0, input) }
        if gates["backup"] != true {
            spec["backup"]?["suspend"] = true
        } else if spec["backup"] == nil {
            record.warn(path, "backup=true needs the annotation \"backup\"; no backups are made")
        }
    }
}
