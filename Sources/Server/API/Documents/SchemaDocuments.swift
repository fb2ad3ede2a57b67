import Crypto
import Model
import Synchronization
import Transport

/// The schemas of all kinds as OpenAPI documents; kubectl needs them for `explain` and before each `apply`.
struct SchemaDocuments: Sendable {
    private struct Document: Sendable {
        let version: GroupVersion
        let bytes: [UInt8]
        let hash: String
    }

    /// The documents are written at the first request, so that the start of a server does not wait for them.
    private final class Cache: Sendable {
        let kinds: KindIndex
        let documents: Mutex<[Document]?> = Mutex(nil)

        init(_ kinds: KindIndex) { self.kinds = kinds }
    }

    private let cache: Cache
    /// The same schemas in OpenAPI 2.
    let old: OldSchemas

    init(_ kinds: KindIndex) {
        cache = Cache(kinds)
        old = OldSchemas { kinds.versions.map { Self.document(of: kinds.kinds(in: $0), in: $0) } }
    }

    private var documents: [Document] {
        cache.documents.withLock { written in
            if let written { return written }
            let documents = cache.kinds.versions.map { version in
                let bytes = Self.document(of: cache.kinds.kinds(in: version), in: version).jsonBytes
                return Document(version: version, bytes: bytes, hash: Hex.encode(SHA256.hash(bytes).prefix(16)))
            }
            written = documents
            return documents
        }
    }

    /// The response to `/openapi/v3`, with the URL of each document; the hash in the URL lets clients cache a document
    /// forever.
    var index: Value {
        var paths = Value.Members()
        for document in documents {
            let url = "/openapi/v3/\(document.version.path)?hash=\(document.hash)"
            paths[document.version.path] = ["serverRelativeURL": .string(url)]
        }
        return ["paths": .object(paths)]
    }

    /// Returns the response to `/openapi/v3/apis/GROUP/VERSION`.
    ///
    /// - Throws: `.notFound` for a group version without a document.
    func answer(for version: GroupVersion, _ request: HTTPServerRequest) throws(APIStatus) -> HTTPServerResponse {
        guard let document = documents.first(where: { $0.version == version }) else { throw .unknownPath }
        let isPinned = request.query("hash") == document.hash
        return HTTPServerResponse(
            status: 200,
            headers: [
                HTTPServerField("Content-Type", "application/json"), HTTPServerField("ETag", "\"\(document.hash)\""),
                HTTPServerField("Vary", "Accept"),
                HTTPServerField(
                    "Cache-Control", isPinned ? "public, immutable, max-age=31536000" : "no-cache, private"),
            ], body: .bytes(document.bytes))
    }

    private static func document(of kinds: [RegisteredKind], in version: GroupVersion) -> Value {
        var paths = Value.Members()
        var schemas = SchemaComponents.all
        if kinds.contains(where: { Scale.isOffered(by: $0.kind) }) {
            schemas[SchemaComponents.scale] = SchemaComponents.scaleSchema
        }
        for registered in kinds {
            for (path, operations) in SchemaPaths.paths(of: registered.kind) { paths[path] = operations }
            schemas[SchemaWriter.name(of: registered.kind)] = SchemaWriter.record(registered)
            schemas[SchemaWriter.listName(of: registered.kind)] = SchemaComponents.list(of: registered.kind)
        }
        return [
            "openapi": "3.0.0", "info": ["title": "Lodestone", "version": .string(version.name)],
            "paths": .object(paths), "components": ["schemas": .object(schemas)],
        ]
    }
}
