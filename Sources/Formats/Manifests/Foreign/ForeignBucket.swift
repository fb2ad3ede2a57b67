import Model

/// The bucket in which another operator keeps its backups.
struct ForeignBucket {
    var name: String = ""
    var prefix: String = ""
    /// The URL of the server; nil for AWS.
    var endpoint: String?
    var region: String?
    var isPathStyle: Bool = false
    /// The name of the Secret with the credentials.
    var secret: String?

    /// The warning about a storage that does not speak S3.
    static func unsupported(_ type: String) -> String {
        "the storage \"\(type)\" has no counterpart; backups go to the directory of the controller"
    }

    /// The storage of a backup policy in this bucket.
    ///
    /// Its prefix lies beside the other operator's, because that one deletes old files by their prefix.
    func storage(at path: FieldPath, of record: inout ForeignRecord) -> Value {
        var bucket: Value = [:]
        var url = endpoint ?? "s3.\(region ?? "us-east-1").amazonaws.com"
        if !url.contains("://") { url = "https://" + url }
        bucket.set("endpoint", text: url)
        bucket.set("bucket", text: name)
        bucket.set("prefix", text: (["lodestone"] + prefix.split(separator: "/")).joined(separator: "/"))
        bucket.set("region", text: region)
        bucket["pathStyle"] = .bool(isPathStyle)
        bucket.set("credentialsSecretRef.name", text: secret)
        var notes = ["new backups go below \"lodestone/\"; the old ones stay, and Lodestone does not list them"]
        if url.hasPrefix("http://") {
            bucket["allowInsecure"] = true
            notes.append("the endpoint is not encrypted")
        }
        if region == nil { notes.append("the input names no region, so us-east-1 is used") }
        record.note(path, notes.joined(separator: "; "))
        return ["type": "S3", "s3": bucket]
    }
}
