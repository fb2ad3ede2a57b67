import Model

/// Converts an `Etcd` of etcd-druid.
enum DruidEtcd {
    static func convert(_ record: inout ForeignRecord, _ input: Conversion) -> Value {
        let replicas = record.integer("spec.replicas")
        var spec = NewCluster.spec(&record, version: version(record), size: replicas == 0 ? nil : replicas, input)
        if replicas == 0 { spec["hibernated"] = true }
        spec.set("storage.quota", record.take("spec.etcd.quota"))
        let flags: [(field: FieldPath, flag: String)] = [
            ("spec.etcd.snapshotCount", "snapshot-count"), ("spec.etcd.metrics", "metrics"),
            ("spec.etcd.enableGRPCGateway", "enable-grpc-gateway"),
            ("spec.sharedConfig.autoCompactionMode", "auto-compaction-mode"),
            ("spec.sharedConfig.autoCompactionRetention", "auto-compaction-retention"),
        ]
        for (field, flag) in flags {
            if let value = record.take(field) { NewCluster.addFlag(flag, value.string ?? value.json, to: &spec) }
        }
        for field: FieldPath in ["spec.etcd.clientUrlTls", "spec.etcd.peerUrlTls"] where record[field] != nil {
            spec.set("tls.automatic", true)
            record.warn(field, "becomes tls.automatic: Lodestone issues its own certificates, and clients need them")
        }
        if let schedule = record.text("spec.etcd.defragmentationSchedule") {
            spec["maintenance"] = [
                "windows": [["schedule": .string(schedule)]], "defragmentation": ["freePercent": 50],
            ]
        }
        if record["spec.backup.store"] != nil { spec["backup"] = backup(&record, input) }
        return Conversion.record(EtcdCluster.kind, record.metadata(), spec: spec)
    }

    /// The version in the tag of the image, if that is an image of etcd and not of druid's wrapper.
    private static func version(_ record: ForeignRecord) -> String? {
        guard let tag = record["spec.etcd.image"]?.string?.prefix(while: { $0 != "@" }).split(separator: ":").last
        else { return nil }
        let number = String(tag.drop { $0 == "v" }.prefix { $0 != "-" })
        return EtcdVersion(number)?.major == 3 ? number : nil
    }

    /// The backup policy; missing fields get the defaults of etcd-druid.
    private static func backup(_ record: inout ForeignRecord, _ input: Conversion) -> Value {
        var backup: Value = ["schedule": .string(record.text("spec.backup.fullSnapshotSchedule") ?? "0 * * * *")]
        backup["storage"] = storage(&record, input)
        // A period of zero turns the deltas off.
        let period = record.text("spec.backup.deltaSnapshotPeriod") ?? "20s"
        if Duration(goText: period) != .zero { backup.set("log.interval", text: period) }
        if record.bool("spec.backup.compression.enabled") == false { backup["compression"] = "none" }
        if record["spec.backup.garbageCollectionPolicy"] == "Exponential" {
            backup["retention"] = ["hourly": 24, "daily": 7, "weekly": 4]
        } else {
            backup.set("retention.keepLast", .integer(record.integer("spec.backup.maxBackupsLimitBasedGC") ?? 7))
        }
        record.take("spec.backup.garbageCollectionPolicy")
        return backup
    }

    private static func storage(_ record: inout ForeignRecord, _ input: Conversion) -> Value? {
        let provider = record.text("spec.backup.store.provider") ?? ""
        guard ["aws", "s3", "stackit"].contains(provider.lowercased()) else {
            record.warn("spec.backup.store", ForeignBucket.unsupported(provider))
            return nil
        }
        var bucket = ForeignBucket()
        bucket.secret = record.text("spec.backup.store.secretRef.name")
        let secret = bucket.secret.flatMap { input.secret($0, in: record.namespace) }
        bucket.name = record.text("spec.backup.store.container") ?? secret?.line("bucketName") ?? ""
        bucket.prefix = record.text("spec.backup.store.prefix") ?? ""
        bucket.endpoint =
            record.text("spec.backup.store.endpointOverride") ?? record.text("spec.backup.store.endpoint")
            ?? secret?.line("endpoint")
        bucket.region = secret?.line("region")
        bucket.isPathStyle = bucket.endpoint != nil
        return bucket.storage(at: "spec.backup.store", of: &record)
    }
}
