import Model
import Store

/// A manifest of a set, with the record that it names.
struct NamedManifest: Sendable {
    /// The place in the request; nil for a namespace that the request only needs.
    let index: Int?
    let document: Value
    let target: RecordTarget
    let id: RecordID
    let isNameGenerated: Bool

    /// Reads kind, namespace and name, and generates the name if the manifest asks for that.
    ///
    /// - Throws: `.badRequest` for an unknown kind.
    init(_ given: Value, at index: Int?, _ kinds: KindIndex) throws(APIStatus) {
        let version: String = given["apiVersion"]?.string ?? ""
        let kind: String = given["kind"]?.string ?? ""
        guard let registered = kinds.all.first(where: { $0.kind.name == kind && $0.kind.apiVersion == version }) else {
            throw APIStatus(.badRequest, "the controller has no kind \"\(kind.inert)\" in \"\(version.inert)\"")
        }
        let (document, isGenerated) = GeneratedName.added(to: given)
        let namespace: String = document[path: "metadata", "namespace"]?.string ?? ""
        let name: String = document[path: "metadata", "name"]?.string ?? ""
        self.index = index
        self.document = document
        id = RecordID(registered.kind, namespace: namespace.isEmpty ? "default" : namespace, name: name)
        target = RecordTarget(
            kind: registered, namespace: registered.kind.isNamespaced ? id.namespace : nil, name: name,
            subresource: nil)
        isNameGenerated = isGenerated
    }

    /// The name in a plan; a dry run shows no generated name, because the real run gets another one.
    func plannedName(isFinal: Bool) -> PlannedName {
        let prefix: String? = isNameGenerated && !isFinal ? document[path: "metadata", "generateName"]?.string : nil
        return PlannedName(id.kind, namespace: id.namespace, name: prefix ?? id.name)
    }
}

/// A manifest that was merged with its stored record.
struct ManifestDraft: Sendable {
    let source: NamedManifest
    /// The stored record with all values; nil for a new one.
    let stored: Record?
    /// The stored record as the user may see it; merging and admission use this one.
    let current: Value?
    /// The record to write, with its field owners; nil if the manifest is known to change nothing.
    var document: Value?
    /// The field managers of the stored record.
    var applied: AppliedFields = AppliedFields(ManagedFields())
    var kept: [ResolvedRecord.KeptField] = []
    var warnings: [APIWarning] = []
    var effects: [RecordEffect] = []

    var id: RecordID { source.id }
}
