import Archive
import Transport

/// Creates the bucket of a place; `retentionDays` locks every new object for so long.
func createBucket(at place: S3Place, _ engine: HTTPEngine, objectLock: Bool, retentionDays: Int?) async throws {
    var request = S3Request("PUT")
    if objectLock || retentionDays != nil { request.headers = [("x-amz-bucket-object-lock-enabled", "true")] }
    let client = S3Client(place, engine: engine, options: S3Options())
    try await client.send(request)
    if let retentionDays {
        var rule = S3Request("PUT", query: ["object-lock": ""])
        rule.setBody(
            Array(
                """
                <ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule><DefaultRetention>\
                <Mode>COMPLIANCE</Mode><Days>\(retentionDays)</Days></DefaultRetention></Rule>\
                </ObjectLockConfiguration>
                """.utf8))
        try await client.send(rule)
    }
}
