import Model
import Transport

/// Lists the objects, uploads and parts in a bucket, page by page.
package struct S3Listing: Sendable {
    package struct Object {
        package let name: String
        let byteCount: Int
        let modified: Timestamp
        var isArchived: Bool = false
    }

    /// An upload in parts that is neither completed nor aborted.
    package struct Upload: Equatable {
        package let name: String
        let id: String
        let begun: Timestamp
    }

    struct Part: Equatable {
        let number: Int
        let tag: String
        let byteCount: Int
        let modified: Timestamp
    }

    let client: S3Client

    /// Creates listings for the bucket of a client.
    package init(client: S3Client) {
        self.client = client
    }

    /// All objects whose names start with a text.
    package func objects(below beginning: String) async throws -> [Object] {
        var objects: [Object] = []
        var token: String?
        repeat {
            let page = try await page(below: beginning, token, size: client.options.pageSize)
            objects += try page.all("Contents").map(Self.object)
            token = try next(page, after: token, "NextContinuationToken")
        } while token != nil
        return objects
    }

    /// The first object, in byte order, whose name starts with a text.
    func first(below beginning: String) async throws -> String? {
        try await page(below: beginning, nil, size: 1).child("Contents").map { try Self.object($0).name }
    }

    /// The versions and delete markers of the objects whose names start with a text, by name.
    func histories(below beginning: String) async throws -> [String: ObjectHistory] {
        var histories: [String: ObjectHistory] = [:]
        var query: [String: String] = [
            "versions": "", "prefix": beginning, "max-keys": "\(client.options.pageSize)", "encoding-type": "url",
        ]
        while true {
            let page: XMLNode = try await client.document(S3Request("GET", query: query))
            guard page.name == "ListVersionsResult" else { throw Self.malformed("<\(page.name)> instead of versions") }
            for node in page.children where node.name == "Version" || node.name == "DeleteMarker" {
                guard let name = node["Key"].flatMap(Self.name), let id = node["VersionId"],
                    let modified = node["LastModified"].flatMap({ Timestamp($0) })
                else { throw Self.malformed("a version without key, ID or date") }
                if node.name == "Version" {
                    histories[name, default: ObjectHistory()].versions.append(
                        ObjectHistory.Version(
                            object: try Self.object(node), id: id, isCurrent: node["IsLatest"] == "true"))
                } else {
                    histories[name, default: ObjectHistory()].deletions.append(modified)
                }
            }
            guard let key = try next(page, after: nil, "NextKeyMarker") else { return histories }
            let former: [String: String] = query
            query["key-marker"] = Self.name(key) ?? key
            query["version-id-marker"] = page["NextVersionIdMarker"].flatMap { $0.isEmpty ? nil : $0 }
            guard query != former else { throw Self.malformed("the same page of versions twice") }
        }
    }

    /// The pending uploads of objects whose names start with a text.
    package func uploads(below beginning: String) async throws -> [Upload] {
        var uploads: [Upload] = []
        var query = ["uploads": "", "prefix": beginning, "max-uploads": "\(client.options.pageSize)"]
        query["encoding-type"] = "url"
        var key: String?
        repeat {
            let page = try await client.document(S3Request("GET", query: query))
            for upload in page.all("Upload") {
                guard let name = upload["Key"].flatMap(Self.name), let id = upload["UploadId"],
                    let begun = upload["Initiated"].flatMap({ Timestamp($0) })
                else { throw Self.malformed("an upload without key, ID or date") }
                uploads.append(Upload(name: name, id: id, begun: begun))
            }
            key = try next(page, after: key, "NextKeyMarker").map { Self.name($0) ?? $0 }
            query["key-marker"] = key
            query["upload-id-marker"] = page["NextUploadIdMarker"]
        } while key != nil
        return uploads
    }

    /// The parts of an upload that arrived.
    func parts(of id: String, _ name: String) async throws -> [Part] {
        var parts: [Part] = []
        var marker: String?
        repeat {
            var query = ["uploadId": id, "max-parts": "\(client.options.pageSize)"]
            query["part-number-marker"] = marker
            let page = try await client.document(S3Request("GET", name, query: query))
            for part in page.all("Part") {
                guard let number = part["PartNumber"].flatMap({ Int($0) }), let tag = part["ETag"],
                    let size = part["Size"].flatMap({ Int($0) }),
                    let modified = part["LastModified"].flatMap({ Timestamp($0) })
                else { throw Self.malformed("a part without number, tag, size or date") }
                parts.append(Part(number: number, tag: tag, byteCount: size, modified: modified))
            }
            marker = try next(page, after: marker, "NextPartNumberMarker")
        } while marker != nil
        return parts
    }

    private func page(below beginning: String, _ token: String?, size: Int) async throws -> XMLNode {
        // Names may contain characters that XML does not allow, so the server must encode them.
        var query = ["list-type": "2", "prefix": beginning, "max-keys": "\(size)", "encoding-type": "url"]
        query["continuation-token"] = token
        let page = try await client.document(S3Request("GET", query: query))
        guard page.name == "ListBucketResult" else { throw Self.malformed("<\(page.name)> instead of a listing") }
        return page
    }

    /// The token of the next page; nil after the last page.
    private func next(_ page: XMLNode, after last: String?, _ field: String) throws -> String? {
        guard page["IsTruncated"] == "true" else { return nil }
        guard let next = page[field], !next.isEmpty, next != last else {
            throw Self.malformed("an incomplete listing without a continuation token")
        }
        return next
    }

    /// Decodes a name from a listing with `encoding-type=url`; nil for invalid escapes or invalid UTF-8.
    ///
    /// AWS writes a space as a plus sign there, and always escapes a real plus sign. The object of another program can
    /// have a zero in its name, which must not make the listing fail.
    static func name(_ encoded: String) -> String? {
        PercentEncoding.decode(encoded, plusIsSpace: true, allowsZero: true)
    }

    private static func object(_ node: XMLNode) throws -> Object {
        guard let name = node["Key"].flatMap(Self.name), let size = node["Size"].flatMap({ Int($0) }),
            let modified = node["LastModified"].flatMap({ Timestamp($0) })
        else { throw malformed("an object without key, size or date") }
        let isArchived: Bool = ["GLACIER", "DEEP_ARCHIVE"].contains(node["StorageClass"] ?? "")
        return Object(name: name, byteCount: size, modified: modified, isArchived: isArchived)
    }

    private static func malformed(_ what: String) -> S3Failure {
        S3Failure(.malformed("the storage answered with \(what), so it may not support S3"))
    }
}
