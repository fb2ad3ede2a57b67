import Model

/// A stored `manifest.json` of any released format; no other type knows how these formats differ.
struct ManifestDocument {
    /// The manifest in the current format.
    let manifest: BackupManifest
    /// What an authentication covers: the document in the format in which it is stored, without the MAC.
    let authenticated: Value

    /// - Throws: `ArchiveError` with the code `laterFormat`, or `invalidManifest` with a list of all problems.
    init(bytes: [UInt8], subject: String) throws(ArchiveError) {
        var document: Value
        do throws(JSONError) {
            document = try Value(json: bytes)
        } catch {
            throw ArchiveError(.invalidManifest, subject, "the manifest is not valid JSON: \(error)")
        }
        var covered: Value = document
        var decoding: Decoding = .ignoringUnknownFields
        switch document["formatVersion"]?.integer {
        case let format? where format > BackupManifest.currentFormat:
            throw .laterFormat(format, of: "the manifest", subject)
        case 2:
            covered["settings"]?["authentication"]?["mac"] = .none
            document = Self.converted(fromFormat2: document)
            // This format gets no further members, so an unknown one is damage.
            decoding = Decoding()
        default: covered["authentication"]?["mac"] = .none
        }
        guard let manifest = BackupManifest.decode(document, &decoding) else {
            let problems: String = decoding.problems.map(\.description).joined(separator: "; ")
            throw ArchiveError(.invalidManifest, subject, "the manifest is not valid: \(problems)")
        }
        self.manifest = manifest
        authenticated = covered
    }

    /// Format 2 has four members inside `settings`, where one that is not valid counts as missing.
    private static func converted(fromFormat2 stored: Value) -> Value {
        var document: Value = stored
        func moveOutOfSettings<Content: FieldValue>(_ name: String, _: Content.Type) {
            var decoding: Decoding = .ignoringUnknownFields
            let content: Content? = stored[path: "settings", name].flatMap { Content.decode($0, &decoding) }
            document[name] = content?.encoded
            document["settings"]?[name] = .none
        }
        moveOutOfSettings("members", [BackupManifest.ListedMember].self)
        moveOutOfSettings("stamp", WriterStamp.self)
        moveOutOfSettings("nodeFiles", NodeFileNote.self)
        moveOutOfSettings("authentication", ManifestAuthentication.self)
        if document["settings"]?.isVacant == true { document["settings"] = .none }
        if stored[path: "stored", "encryption", "algorithm"]?.string == "AES-256-GCM sealed stream 1" {
            document["stored"]?["encryption"]?["algorithm"] = .string(BackupManifest.Encryption.sealedStream)
        }
        document["formatVersion"] = BackupManifest.currentFormat.encoded
        return document
    }
}
