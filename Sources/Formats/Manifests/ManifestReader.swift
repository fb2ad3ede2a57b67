import Model

/// The content of a manifest file, with its name for messages.
public struct ManifestSource: Sendable {
    /// The file name from the command line; `stdin` for standard input.
    public let file: String
    public let bytes: [UInt8]

    public init(file: String, bytes: [UInt8]) {
        self.file = file
        self.bytes = bytes
    }
}

/// Reads manifests and collects the problems of all records, with their lines, before it fails.
///
/// Records of Kstone, etcd-operator and etcd-druid are converted to those of Lodestone.
public struct ManifestReader {
    /// A part of the input.
    private enum Entry {
        case record(SourceNode, file: String)
        case problem(ManifestProblem)
    }

    private let namespace: String
    private var entries: [Entry] = []
    private var warnings: [ManifestProblem] = []
    private var manifests: [Manifest] = []
    private var problems: [ManifestProblem] = []
    private var invalid: [Value] = []
    /// How many problems belong to records that are among `manifests` or `invalid`.
    private var attributed: Int = 0
    private var seen: [String: ManifestProblem] = [:]

    private init(namespace: String) {
        self.namespace = namespace
    }

    /// Reads all records of all files, in their order; a `kind: List` is replaced by its items.
    ///
    /// - Parameters:
    ///   - sources: The files.
    ///   - namespace: The namespace of records without one.
    /// - Returns: The records, validated by the same rules as on the server.
    /// - Throws: `ManifestError` with all problems.
    public static func read(
        _ sources: [ManifestSource], namespace: String = "default"
    ) throws(ManifestError) -> [Manifest] {
        try convert(sources, namespace: namespace).manifests
    }

    /// Reads like ``read(_:namespace:)``, and also returns what the conversion of foreign records has left out.
    ///
    /// - Parameters:
    ///   - sources: The files.
    ///   - namespace: The namespace of records without one.
    ///   - etcdVersion: The version for foreign clusters whose manifest has none.
    ///   - pools: The pools for new clusters of Kstone's operator.
    /// - Returns: The records, and the warnings in the order of the input.
    /// - Throws: `ManifestError` with all problems.
    public static func convert(
        _ sources: [ManifestSource], namespace: String, etcdVersion: String? = nil, pools: PoolChoice = PoolChoice()
    ) throws(ManifestError) -> (manifests: [Manifest], warnings: [ManifestProblem]) {
        let set: ManifestSet = survey(sources, namespace: namespace, etcdVersion: etcdVersion, pools: pools)
        guard set.problems.isEmpty else { throw ManifestError(set.problems) }
        return (set.manifests, set.warnings)
    }

    /// Reads like ``convert(_:namespace:etcdVersion:pools:)``, and returns the valid records beside the problems.
    package static func survey(
        _ sources: [ManifestSource], namespace: String, etcdVersion: String? = nil, pools: PoolChoice = PoolChoice()
    ) -> ManifestSet {
        var reader = ManifestReader(namespace: namespace)
        for source in sources { reader.parse(source) }
        let documents: [Value] = reader.entries.compactMap { entry in
            guard case .record(let root, _) = entry else { return nil }
            return root.value
        }
        let conversion = Conversion(documents, namespace: namespace, etcdVersion: etcdVersion, pools: pools)
        for entry in reader.entries {
            switch entry {
            case .problem(let problem): reader.problems.append(problem)
            case .record(let root, let file): reader.convert(root, in: file, conversion)
            }
        }
        return ManifestSet(
            manifests: reader.manifests, invalid: reader.invalid, problems: reader.problems, warnings: reader.warnings,
            isWhole: reader.attributed == reader.problems.count)
    }

    private mutating func parse(_ source: ManifestSource) {
        var stream = DocumentStream(source.bytes, hasLists: true)
        do throws(YAMLError) {
            while let document = try stream.next() {
                entries += document.problems.map {
                    .problem(ManifestProblem(file: source.file, line: $0.line, path: $0.path, message: $0.message))
                }
                // A field that could not be read would also be reported as missing, so the record is not validated.
                if document.problems.isEmpty { add(document.root, in: source.file) }
            }
        } catch {
            entries.append(.problem(ManifestProblem(file: source.file, line: error.line, message: error.message)))
        }
    }

    /// Adds a record, or the items of a list.
    private mutating func add(_ root: SourceNode, in file: String) {
        let (apiVersion, kind) = (root["apiVersion"]?.value.string ?? "", root["kind"]?.value.string ?? "")
        let item = String(kind.dropLast(4))
        let isKnown =
            item.isEmpty || RegisteredKind.named(item) != nil || ForeignKind(apiVersion: apiVersion, kind: item) != nil
        guard !apiVersion.isEmpty, kind.hasSuffix("List"), isKnown else {
            return entries.append(.record(root, file: file))
        }
        guard case .sequence(let items)? = root["items"]?.content else {
            let line = root.line(of: "items")
            return entries.append(
                .problem(ManifestProblem(file: file, line: line, path: "items", message: "must be a list of records")))
        }
        for item in items { add(item, in: file) }
    }

    private mutating func convert(_ root: SourceNode, in file: String, _ conversion: Conversion) {
        let value = root.value
        guard let result = conversion.convert(value) else { return read(root, value, in: file) }
        let record = Manifest.displayName(kind: value["kind"]?.string ?? "", source: root)
        func located(_ remark: ForeignRecord.Remark) -> ManifestProblem {
            ManifestProblem(
                file: file, line: root.line(of: remark.path), record: record, path: remark.path, message: remark.message
            )
        }
        warnings += result.warnings.map(located).sorted { $0.line < $1.line }
        problems += result.problems.map(located)
        guard result.problems.isEmpty else { return }
        for document in result.documents { read(root, document, in: file) }
    }

    private mutating func read(_ root: SourceNode, _ value: Value, in file: String) {
        func problem(_ path: FieldPath, _ message: String) {
            problems.append(ManifestProblem(file: file, line: root.line(of: path), path: path, message: message))
        }
        guard value.members != nil else {
            return problem(FieldPath(), "a record must be an object with apiVersion and kind, not \(value.typeName)")
        }
        // Kustomize needs no kind in this file.
        guard value["kind"]?.string != "Kustomization", value["kind"]?.string != nil || value["resources"]?.array == nil
        else {
            return problem(
                FieldPath(), "this is a file of Kustomize; apply the output of \"kubectl kustomize\" instead")
        }
        guard let apiVersion = value["apiVersion"]?.string, !apiVersion.isEmpty else {
            return problem("apiVersion", "must be given, such as \"lodestone.dev/v1alpha1\"")
        }
        guard let kind = value["kind"]?.string, !kind.isEmpty else {
            return problem("kind", "must be given, such as \"EtcdCluster\"")
        }
        guard let registered = RegisteredKind.claimed(apiVersion: apiVersion, kind: kind) else {
            let (field, message) = Self.unknownKind(kind, apiVersion: apiVersion)
            return problem(field, message)
        }
        read(root, value, as: registered, in: file)
    }

    private static func unknownKind(_ kind: String, apiVersion: String) -> (FieldPath, String) {
        let kinds = RegisteredKind.all.map(\.kind)
        if let known = kinds.first(where: { $0.name == kind }) {
            return ("apiVersion", "\"\(apiVersion)\" has no kind \(kind); write \"\(known.apiVersion)\"")
        }
        if let known = closestWord(to: kind, among: kinds.map(\.name)) {
            return ("kind", "unknown kind \"\(kind)\"; did you mean \"\(known)\"?")
        }
        return ("kind", "unknown kind \"\(kind)\"; use one of \(kinds.map(\.name).joined(separator: ", "))")
    }

    private mutating func read(_ root: SourceNode, _ value: Value, as kind: RegisteredKind, in file: String) {
        var document = value
        if kind.kind.isNamespaced, value[path: "metadata", "namespace"]?.isVacant != false,
            value["metadata"]?.members != nil
        {
            document["metadata"]?["namespace"] = .string(namespace)
        }
        let normalised: Value
        do throws(InvalidRecord) {
            normalised = try kind.normalised(kind.resolved(document, replacing: .none).document)
        } catch {
            let record = Manifest.displayName(kind: kind.kind.name, source: root)
            problems += error.problems.map {
                ManifestProblem(
                    file: file, line: root.line(of: $0.path), record: record, path: $0.path, message: $0.message)
            }
            guard document[path: "metadata", "name"]?.string?.isEmpty == false else { return }
            invalid.append(document)
            attributed += error.problems.count
            return
        }
        let manifest = Manifest(kind: kind, document: document, normalised: normalised, file: file, source: root)
        if !manifest.name.isEmpty {
            let identity = "\(kind.kind.qualifiedPlural)/\(manifest.namespace)/\(manifest.name)"
            let place = manifest.problem(at: "metadata.name", "")
            if let first = seen[identity] {
                problems.append(
                    manifest.problem(
                        at: "metadata.name",
                        "is a duplicate of the record in \(first.file):\(first.line); remove one of them"))
                attributed += 1
                return
            }
            seen[identity] = place
        }
        manifests.append(manifest)
    }
}
