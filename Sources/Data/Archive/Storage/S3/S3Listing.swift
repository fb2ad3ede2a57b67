import Model
import Transport

/// Lists the objects, uploads and parts in a bucket, page by page.
package struct S3Listing: Sendable {
    package struct Object {
        package let name: String
        let byteCount: Int
        let modified: Timestamp
        var isArchived: Bool = false
        /// The ETag; nil if the server shows none.
        var tag: String?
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
        try await scan(below: beginning, .all) { objects.append($0) }
        return objects
    }

    /// Passes on the objects whose names start with a text, and skips the pages outside a scope.
    func scan(below beginning: String, _ scope: ListingScope, _ take: (Object) -> Void) async throws {
        var position: [String: String] = [:]
        var (maySkip, seen): (Bool, String) = (true, "")
        while true {
            let page: XMLNode = try await page(below: beginning, at: position)
            let objects: [Object] = try page.all("Contents").map(Self.object)
            // A server that ignores `start-after` begins again, and one without order cannot skip.
            if let start = position["start-after"], objects.contains(where: { $0.name < start }) { maySkip = false }
            if !zip(objects, objects.dropFirst()).allSatisfy({ $0.name < $1.name }) { maySkip = false }
            for object in objects where object.name > seen { take(object) }
            guard let token = try next(page, after: position["continuation-token"], "NextContinuationToken") else {
                return
            }
            position = ["continuation-token": token]
            if maySkip, let last = objects.last?.name, let start = scope.skip(after: last) {
                (position, seen) = (["start-after": start], last)
            }
        }
    }

    /// The versions and delete markers of the objects whose names start with a text, by name; for few objects.
    func histories(below beginning: String) async throws -> [String: ObjectHistory] {
        var all: [String: ObjectHistory] = [:]
        try await scanHistories(below: beginning, .all) { name, history in
            all[name] = history
            return true
        }
        return all
    }

    /// Passes on the whole history of each such object, in the order of their names, until `take` returns false.
    func scanHistories(
        below beginning: String, _ scope: ListingScope, _ take: (String, ObjectHistory) async throws -> Bool
    ) async throws {
        var histories: [String: ObjectHistory] = [:]
        var skipped: String = ""
        var position: [String: String] = [:]
        let query: [String: String] = [
            "versions": "", "prefix": beginning, "max-keys": "\(client.options.pageSize)", "encoding-type": "url",
        ]
        while true {
            let request: S3Request = S3Request("GET", query: query.merging(position) { $1 })
            let page: VersionPage = try VersionPage(try await client.document(request))
            try page.add(to: &histories)
            let following: [String: String]? = try page.next()
            let names: [String] = histories.keys.sorted()
            // The next page can have further versions of the last object.
            for name in names.dropLast(following == nil ? 0 : 1) {
                if let history = histories.removeValue(forKey: name), try await !take(name, history) { return }
            }
            guard var following else { return }
            if let start = names.last.flatMap(scope.skip), start > skipped {
                following = page.position(after: start)
                histories = [:]
                skipped = start
            }
            guard following != position else { throw Self.malformed("the same page of versions twice") }
            position = following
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

    private func page(below beginning: String, at position: [String: String]) async throws -> XMLNode {
        // Names may contain characters that XML does not allow, so the server must encode them.
        var query = [
            "list-type": "2", "prefix": beginning, "max-keys": "\(client.options.pageSize)", "encoding-type": "url",
        ]
        query.merge(position) { $1 }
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

    static func object(_ node: XMLNode) throws -> Object {
        guard let name = node["Key"].flatMap(Self.name), let size = node["Size"].flatMap({ Int($0) }),
            let modified = node["LastModified"].flatMap({ Timestamp($0) })
        else { throw malformed("an object without key, size or date") }
        let isArchived: Bool = ["GLACIER", "DEEP_ARCHIVE"].contains(node["StorageClass"] ?? "")
        return Object(name: name, byteCount: size, modified: modified, isArchived: isArchived, tag: node["ETag"])
    }

    static func malformed(_ what: String) -> S3Failure {
        S3Failure(.malformed("the storage answered with \(what), so it may not support S3"))
    }
}
