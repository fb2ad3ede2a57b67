/// A kind with the operations on its records that need no static type: validate, apply defaults, show in tables.
public struct RegisteredKind: Sendable {
    public let kind: Kind
    public let summary: String
    /// The schema of its records, without `apiVersion` and `kind`.
    public let schema: Schema
    /// The columns of its table, after the name.
    public let columns: [Heading]
    private let normalise: @Sendable (Value) throws(InvalidRecord) -> Value
    private let resolve: @Sendable (Value, Value?) -> ResolvedRecord
    private let makeCells: @Sendable (any RecordSource, Timestamp) -> [TableCell]?

    /// A column without its cells.
    public struct Heading: Sendable, Equatable {
        public let name: String
        public let description: String
        /// The type of its cells, by its name in Kubernetes.
        public let type: String
        /// Whether it shows only in wide tables.
        public let isWide: Bool
        /// Whether its cells are the ages of times.
        public let isAge: Bool
    }

    public init<Record: Resource>(_ type: Record.Type) {
        kind = Record.kind
        summary = Record.summary
        schema = Record.schema
        columns = Record.columns.map {
            let isAge: Bool = if case .age = $0.content { true } else { false }
            return Heading(
                name: $0.name, description: $0.description, type: $0.type.rawValue, isWide: $0.isWide, isAge: isAge)
        }
        normalise = { (document) throws(InvalidRecord) in
            let normal = try Record(document: document).document
            // Empty fields are left out. A rule may need one of them, and the stored record could then not be read.
            _ = try Record(document: normal)
            return normal
        }
        resolve = { Record.resolved($0, replacing: $1) }
        makeCells = { source, now in
            guard let record = try? source.decoded(as: Record.self) else { return nil }
            return Record.columns.map { column in
                switch column.content {
                case .lasting(let value): .lasting(value(record))
                case .age(let moment): .age(moment(record))
                case .passing(let value): .passing(value(record, now))
                }
            }
        }
    }

    /// Validates a document of this kind and returns it with its defaults.
    ///
    /// - Throws: `InvalidRecord` with all problems of all fields.
    public func normalised(_ document: Value) throws(InvalidRecord) -> Value {
        try normalise(document)
    }

    /// Gives a written document the values of the protecting fields that it omits; `stored` is nil for a new record.
    public func resolved(_ document: Value, replacing stored: Value?) -> ResolvedRecord { resolve(document, stored) }

    /// The cells of a record's row after its name; nil if the source is not a valid record of this kind.
    public func cells(of source: any RecordSource, at now: Timestamp) -> [TableCell]? {
        makeCells(source, now)
    }

    /// All kinds, in the order in which they are listed and applied: namespaces and Secrets first.
    public static let all: [RegisteredKind] = [
        RegisteredKind(Namespace.self), RegisteredKind(Secret.self), RegisteredKind(EtcdHost.self),
        RegisteredKind(EtcdHostPool.self), RegisteredKind(EtcdDisruptionBudget.self),
        RegisteredKind(EtcdRelease.self), RegisteredKind(EtcdCluster.self),
        RegisteredKind(EtcdInspection.self), RegisteredKind(EtcdBackup.self), RegisteredKind(EtcdMigration.self),
        RegisteredKind(EtcdGateway.self), RegisteredKind(EtcdTrafficPolicy.self), RegisteredKind(EtcdRollout.self),
        RegisteredKind(EtcdNotifier.self), RegisteredKind(Role.self), RegisteredKind(RoleBinding.self),
        RegisteredKind(AccessToken.self),
        RegisteredKind(Event.self),
    ]

    /// The kind a person means by a word: its name, plural, singular or a short name, with or without the group.
    public static func named(_ word: String) -> RegisteredKind? {
        let word = word.lowercased()
        return all.first { registered in
            let kind = registered.kind
            return [kind.singular, kind.plural, kind.qualifiedPlural].contains(word) || kind.shortNames.contains(word)
        }
    }

    /// The kind with the `apiVersion` and `kind` of a document; nil if there is none.
    public static func claimed(apiVersion: String, kind: String) -> RegisteredKind? {
        all.first { $0.kind.apiVersion == apiVersion && $0.kind.name == kind }
    }
}

extension Resource {
    /// Decodes a record from a document, applies its defaults and validates it.
    ///
    /// - Throws: `InvalidRecord` with all problems of all fields.
    public init(document: Value) throws(InvalidRecord) {
        var decoding: Decoding = Decoding()
        try self.init(unvalidated: document, &decoding)
        let problems: [FieldProblem] = metadata.validate(for: Self.kind) + validate()
        guard problems.isEmpty else {
            throw InvalidRecord(kind: Self.kind.name, name: Self.name(in: document), problems: problems)
        }
    }

    private static func name(in document: Value) -> String {
        document[path: "metadata", "name"]?.string ?? document[path: "metadata", "generateName"]?.string ?? ""
    }

    /// Decodes a record that a controller has validated by its own rules, and applies its defaults.
    public init(unvalidated document: Value, _ decoding: inout Decoding) throws(InvalidRecord) {
        let name: String = Self.name(in: document)
        guard var members = document.members else {
            throw InvalidRecord(
                kind: Self.kind.name, name: name,
                problems: [FieldProblem("", .invalid, "a record must be an object, not \(document.typeName)")])
        }
        var problems: [FieldProblem] = []
        for (field, expected) in [("apiVersion", Self.kind.apiVersion), ("kind", Self.kind.name)] {
            if let given = members[field], given != .string(expected) {
                problems.append(FieldProblem(FieldPath([.member(field)]), .invalid, "must be \"\(expected)\" here"))
            }
            members[field] = nil
        }
        let decoded = Self.decode(.object(members), &decoding)
        problems += decoding.problems
        guard problems.isEmpty, var record = decoded else {
            throw InvalidRecord(kind: Self.kind.name, name: name, problems: problems)
        }
        record.applyDefaults()
        self = record
    }

    /// The record as a document, with `apiVersion` and `kind`.
    public var document: Value {
        var members: Value.Members = [
            "apiVersion": .string(Self.kind.apiVersion), "kind": .string(Self.kind.name),
        ]
        if let own = encoded.members {
            for (key, value) in own {
                members.append(key, value)
            }
        }
        return .object(members)
    }
}

extension ObjectMeta {
    /// Checks names and labels by the rules of Kubernetes: object names are RFC 1123 subdomains.
    func validate(for kind: Kind) -> [FieldProblem] {
        var problems: [FieldProblem] = []
        if name.isEmpty, generateName == nil {
            problems.append(FieldProblem("metadata.name", .required, "must be given"))
        } else if !name.isEmpty, !Self.isSubdomain(name) {
            problems.append(
                FieldProblem(
                    "metadata.name", .invalid,
                    "\"\(name)\" is not a valid name: use at most 253 lower-case letters, digits, '-' and '.', and "
                        + "begin and end with a letter or digit"))
        }
        if kind.isNamespaced, !namespace.isEmpty, !Self.isSubdomain(namespace) || namespace.count > 63 {
            problems.append(
                FieldProblem("metadata.namespace", .invalid, "\"\(namespace)\" is not a valid namespace name"))
        }
        for (key, value) in labels.sorted(by: { $0.key < $1.key }) where value.utf8.count > 63 || key.isEmpty {
            problems.append(
                FieldProblem(
                    FieldPath("metadata.labels").appending(key), .invalid,
                    "a label needs a name, and a value of at most 63 characters"))
        }
        return problems
    }

    /// Whether a name is a DNS subdomain (RFC 1123).
    package static func isSubdomain(_ name: String) -> Bool {
        guard (1...253).contains(name.utf8.count) else { return false }
        var last: UInt8 = UInt8(ascii: ".")
        var endsLabel: Bool { last != UInt8(ascii: ".") && last != UInt8(ascii: "-") }
        for byte in name.utf8 {
            switch byte {
            case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "0")...UInt8(ascii: "9"): break
            case UInt8(ascii: "-") where last != UInt8(ascii: "."): break
            case UInt8(ascii: ".") where endsLabel: break
            default: return false
            }
            last = byte
        }
        return endsLabel
    }
}
