import Model

extension BackupManifest {
    /// The stored document: indented JSON with a line break at its end.
    var bytes: [UInt8] { Array("\(encoded.prettyJSON)\n".utf8) }

    /// Reads a stored document.
    ///
    /// - Throws: `ArchiveError` with the code `invalidManifest`, which lists all problems.
    init(bytes: [UInt8], subject: String) throws(ArchiveError) {
        var document: Value
        do throws(JSONError) {
            document = try Value(json: bytes)
        } catch {
            throw ArchiveError(.invalidManifest, subject, "the manifest is not valid JSON: \(error)")
        }
        switch document["formatVersion"]?.integer {
        case 1: document = Self.upgraded(document)
        case let format? where format != Int64(Self.currentFormat):
            throw ArchiveError(
                .invalidManifest, subject,
                "the manifest has format \(format), but this release reads only formats 1 and \(Self.currentFormat)")
        default: break
        }
        var decoding = Decoding()
        guard let manifest = Self.decode(document, &decoding), decoding.problems.isEmpty else {
            let problems = decoding.problems.map(\.description).joined(separator: "; ")
            throw ArchiveError(.invalidManifest, subject, "the manifest is not valid: \(problems)")
        }
        self = manifest
    }

    /// Converts a document of format 1, which supported only plain files, to format 2.
    private static func upgraded(_ old: Value) -> Value {
        var document = old
        document["formatVersion"] = 2
        guard var file = old["file"], old["stored"] == nil else { return document }
        document["stored"] = .object([
            "name": file["name"] ?? .null, "size": file["size"] ?? .null, "sha256": file["sha256"] ?? .null,
            "compression": .string(BackupCompression.none.rawValue),
        ])
        file["name"] = nil
        document["file"] = file
        return document
    }
}

extension BackupManifest {
    /// The note about node files; nil if the cluster did not ask for them.
    ///
    /// It is a member of `settings`, the only place in which earlier releases accept unknown members.
    package var nodeFileNote: NodeFileNote? {
        get {
            var decoding: Decoding = Decoding.ignoringUnknownFields
            return settings?["nodeFiles"].flatMap { NodeFileNote.decode($0, &decoding) }
        }
        set {
            var document: Value = settings ?? [:]
            document["nodeFiles"] = newValue?.encoded
            settings = document
        }
    }

    /// The object with the node files; nil if the backup has none.
    package var nodeFiles: NodeFileNote? { nodeFileNote.flatMap { $0.name.isEmpty ? nil : $0 } }
}
