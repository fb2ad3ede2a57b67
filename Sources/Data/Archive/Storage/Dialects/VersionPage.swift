import Model

/// One page of a listing of versions, in Amazon's form or in that of Google's XML API.
///
/// Google has a header that asks for Amazon's form, but is reported to refuse it beside Amazon's signature.
struct VersionPage {
    private let root: XMLNode

    /// Takes the answer of a server.
    ///
    /// - Throws: `S3Failure` if it is no such page, as from a server that ignores the request for versions.
    init(_ root: XMLNode) throws(S3Failure) {
        let isOfGoogle: Bool = root.name == "ListBucketResult" && root.child("Contents") == nil
        guard root.name == "ListVersionsResult" || isOfGoogle else {
            throw S3Listing.malformed("<\(root.name)> instead of versions")
        }
        self.root = root
    }

    /// Adds the versions and the delete markers to the histories of their objects.
    func add(to histories: inout [String: ObjectHistory]) throws {
        for node in root.children where node.name == "Version" || node.name == "DeleteMarker" {
            let id: VersionID? =
                node["VersionId"].map(VersionID.version)
                ?? node["Generation"].flatMap { Int64($0) }.map(VersionID.generation)
            guard let name = node["Key"].flatMap(S3Listing.name), let id,
                let modified = node["LastModified"].flatMap({ Timestamp($0) })
            else { throw S3Listing.malformed("a version without key, ID or date") }
            guard node.name == "Version" else {
                histories[name, default: ObjectHistory()].deletions.append(modified)
                continue
            }
            let end: Timestamp? = node["DeletedTime"].flatMap { Timestamp($0) }
            // A version is a former one only if the server says so, because a sealing removes those.
            let isCurrent: Bool = end == nil && node["IsLatest"] != "false"
            histories[name, default: ObjectHistory()].add(
                ObjectHistory.Version(object: try S3Listing.object(node), id: id, isCurrent: isCurrent, end: end))
        }
    }

    /// The parameters that ask for the next page; nil after the last one.
    func next() throws(S3Failure) -> [String: String]? {
        guard root["IsTruncated"] == "true" else { return nil }
        guard let key = text(of: "NextKeyMarker") ?? text(of: "NextMarker") else {
            throw S3Listing.malformed("an incomplete listing without a continuation token")
        }
        var position: [String: String] = position(after: S3Listing.name(key) ?? key)
        position["version-id-marker"] = text(of: "NextVersionIdMarker")
        position["generation-marker"] = text(of: "NextGenerationMarker")
        return position
    }

    /// The parameters that ask for the objects after a name, on a page that has a next one.
    func position(after name: String) -> [String: String] {
        [text(of: "NextKeyMarker") == nil ? "marker" : "key-marker": name]
    }

    private func text(of field: String) -> String? { root[field].flatMap { $0.isEmpty ? nil : $0 } }
}
