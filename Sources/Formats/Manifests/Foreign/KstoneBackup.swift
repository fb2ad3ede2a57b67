import Model

/// Converts the JSON in the annotation `backup` of Kstone to a backup policy.
enum KstoneBackup {
    /// The policy, which is suspended if Kstone makes only one backup.
    static func convert(_ settings: inout ForeignRecord, _ input: Conversion) -> Value {
        var backup: Value = [:]
        if let seconds = settings.integer("backupPolicy.backupIntervalInSecond"), seconds != 0 {
            backup["interval"] = .string("\(seconds)s")
        } else {
            backup = ["interval": "24h", "suspend": true]
            settings.warn(
                "backupPolicy.backupIntervalInSecond",
                "asks for a single backup; the schedule is suspended, and \"lodestone backup\" makes one")
        }
        // Kstone keeps all backups unless it has a limit.
        let limit = settings.integer("backupPolicy.maxBackups") ?? 0
        backup.set("retention.keepLast", .integer(limit == 0 ? 100_000 : limit))
        backup["storage"] = storage(&settings, input)
        return backup
    }

    private static func storage(_ settings: inout ForeignRecord, _ input: Conversion) -> Value? {
        let type = settings.text("storageType") ?? ""
        let place = FieldPath().appending(type.lowercased())
        guard ["S3", "COS", "OSS", "HostPath"].contains(type) else {
            settings.warn("storageType", ForeignBucket.unsupported(type))
            return nil
        }
        guard let path = settings.text(place.appending("path")) else {
            settings.reject(place.appending("path"), "must be given with the storageType \(type)")
            return nil
        }
        guard type != "HostPath" else {
            settings.warn(
                place.appending("path"), "is a path in a Pod of Kstone; backups go to the directory of the controller")
            return nil
        }
        var bucket = ForeignBucket()
        bucket.name = String(path.prefix { $0 != "/" })
        bucket.prefix = String(path.dropFirst(bucket.name.count))
        switch type {
        case "S3":
            bucket.secret = settings.text("s3.awsSecret")
            bucket.endpoint = settings.text("s3.endpoint")
            bucket.isPathStyle = settings.bool("s3.forcePathStyle") ?? false
            let file = bucket.secret.flatMap { input.secret($0, in: settings.namespace)?.text("config") }
            bucket.region = file.flatMap { ProfileFile.entries(of: "default", in: $0)?["region"] }
        case "COS":
            // The path begins with the host of the bucket: BUCKET.cos.REGION.myqcloud.com.
            let labels = bucket.name.split(separator: ".").map { String($0) }
            guard labels.count > 3 else {
                settings.reject("cos.path", "must be like \"BUCKET.cos.REGION.myqcloud.com/PREFIX\"")
                return nil
            }
            (bucket.name, bucket.region) = (labels[0], labels[2])
            bucket.endpoint = labels.dropFirst().joined(separator: ".")
            bucket.secret = settings.text("cos.cosSecret")
        default:
            let endpoint = settings.text("oss.endpoint") ?? "oss-cn-hangzhou.aliyuncs.com"
            bucket.endpoint = endpoint
            bucket.region = endpoint.split { $0 == "/" || $0 == "." }.first { $0.hasPrefix("oss-") }.map { String($0) }
            bucket.secret = settings.text("oss.ossSecret")
        }
        return bucket.storage(at: place, of: &settings)
    }
}
