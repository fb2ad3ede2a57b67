extension RegisteredKind {
    /// Resolves a manifest that replaces the spec of a record; `stored` is nil for a new record.
    ///
    /// It keeps decisions as well as protections. A patch or an edit that removes a decision means to do so, and
    /// kubectl and server-side apply remove only what they have applied.
    public func resolved(manifest: Value, replacing stored: Value?) -> ResolvedRecord {
        var document: Value = manifest
        if let stored, let spec = schema.properties.first(where: { $0.name == "spec" })?.schema {
            let omitted: [(names: [String], value: Value)] = Self.decisions(
                in: stored["spec"], omittedBy: manifest["spec"], spec, at: ["spec"])
            var decoding: Decoding = .ignoringUnknownFields
            let metadata: ObjectMeta? = omitted.isEmpty ? nil : ObjectMeta.decode(stored["metadata"] ?? [:], &decoding)
            let former: ManifestFields = ManifestFields(of: metadata ?? ObjectMeta())
            for (names, value) in omitted where !former.contains(names) {
                document = document.merging(patch: names.reversed().reduce(value) { [$1: $0] })
            }
        }
        return resolved(document, replacing: stored)
    }

    /// The stored decisions that are no defaults, and that a part of a manifest omits.
    private static func decisions(in stored: Value?, omittedBy given: Value?, _ schema: Schema, at names: [String])
        -> [(names: [String], value: Value)]
    {
        guard let stored else { return [] }
        let isOmitted: Bool = given?.isNull ?? true
        if schema.isDecision { return isOmitted && stored != schema.defaultValue ? [(names, stored)] : [] }
        // What is invalid stays for the validation.
        guard isOmitted || given?.members != nil else { return [] }
        return schema.properties.flatMap {
            decisions(in: stored[$0.name], omittedBy: given?[$0.name], $0.schema, at: names + [$0.name])
        }
    }
}
