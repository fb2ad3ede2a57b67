import Model

/// The parts that all conversions to a Local cluster share.
enum NewCluster {
    /// The beginning of the spec, with a warning that the cluster starts without data.
    static func spec(
        _ record: inout ForeignRecord, version: String?, size: Int64?, isInPool: Bool = false, _ input: Conversion
    ) -> Value {
        record.note(
            FieldPath(),
            "becomes a new, empty cluster \(isInPool ? "in a pool" : "on Lodestone's machines"); to keep the data of a "
                + "running one, use \"lodestone import\" and then \"lodestone migrate\"")
        var spec: Value = ["provider": "Local"]
        if let version = version ?? input.etcdVersion {
            spec.set("version", text: version.hasPrefix("v") ? String(version.dropFirst()) : version)
        } else {
            record.reject("spec", "names no etcd version; run \"lodestone convert\" with --etcd-version")
        }
        spec.set("size", size.map { .integer($0) })
        return spec
    }

    /// Reads a list of etcd's flags: `--name=value`, `--name value` or `--name`.
    static func addFlags(at path: FieldPath, of record: inout ForeignRecord, to spec: inout Value) {
        for (index, element) in record.list(path).enumerated() {
            let text = (element.string ?? "").drop { $0 == "-" || $0 == " " }
            let name = text.prefix { $0 != "=" && $0 != " " }
            guard !name.isEmpty else {
                record.reject(path.appending(index), "is not a flag; write it like \"--snapshot-count=10000\"")
                continue
            }
            let value = name.count == text.count ? "true" : String(text.dropFirst(name.count + 1))
            addFlag(String(name), value, to: &spec)
        }
    }

    static func addFlag(_ name: String, _ value: String, to spec: inout Value) {
        spec.set(name == "quota-backend-bytes" ? "storage.quota" : FieldPath("args").appending(name), text: value)
    }
}
