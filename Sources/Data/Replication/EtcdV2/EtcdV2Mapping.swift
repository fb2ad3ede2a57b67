public import Etcd

/// Maps the directories of a v2 store to keys.
///
/// A key keeps its exact value and its path below the directory of a rule: with the rule from `/a` to `/x/`, `/a/b/c`
/// becomes `/x/b/c`. Directories become keys only with `keepsDirectories`.
public struct EtcdV2Mapping: Sendable, Hashable {
    /// A directory and the prefix of its keys.
    public struct Rule: Sendable, Hashable {
        /// The directory.
        ///
        /// Everything below it is copied.
        public var source: EtcdV2Path
        /// The exact prefix of the keys at the destination.
        ///
        /// It usually ends with a slash.
        public var prefix: [UInt8]

        public init(from source: EtcdV2Path, to prefix: String) {
            self.source = source
            self.prefix = [UInt8](prefix.utf8)
        }
    }

    /// The rules.
    ///
    /// Their directories and their prefixes do not contain each other.
    public let rules: [Rule]
    /// Whether a directory becomes a key: its path with a slash at the end and an empty value.
    ///
    /// Without this the destination has no trace of empty directories.
    public let keepsDirectories: Bool

    /// Maps every key to its own path: `/a/b` becomes `/a/b`.
    public static let everything = EtcdV2Mapping(uncheckedRules: [Rule(from: .root, to: "/")], false)

    /// Creates a mapping.
    ///
    /// - Throws: `ReplicationError` with `unsupported` if there is no rule, if rules overlap, or if a prefix is
    ///   reserved for the state of migrations.
    public init(_ rules: [Rule], keepsDirectories: Bool = false) throws(ReplicationError) {
        guard !rules.isEmpty else {
            throw Self.invalid("it has no rule", remedy: "add a rule for a directory, or for / to migrate all keys")
        }
        for (index, rule) in rules.enumerated() {
            let name = String(decoding: rule.prefix, as: UTF8.self)
            guard !rule.prefix.starts(with: CopyState.reserved) else {
                throw Self.invalid(
                    "the prefix \"\(name)\" is reserved for the state of migrations",
                    remedy: "create the migration again with another prefix")
            }
            for other in rules.dropFirst(index + 1) {
                guard !rule.source.contains(other.source), !other.source.contains(rule.source) else {
                    throw Self.invalid(
                        "the directories \(rule.source) and \(other.source) overlap",
                        remedy: "create the migration again with directories that do not contain each other")
                }
                guard !rule.prefix.starts(with: other.prefix), !other.prefix.starts(with: rule.prefix) else {
                    throw Self.invalid(
                        "the prefixes \"\(name)\" and \"\(String(decoding: other.prefix, as: UTF8.self))\" overlap",
                        remedy: "create the migration again with a separate prefix for each directory")
                }
            }
        }
        self.init(uncheckedRules: rules, keepsDirectories)
    }

    private init(uncheckedRules rules: [Rule], _ keepsDirectories: Bool) {
        self.rules = rules
        self.keepsDirectories = keepsDirectories
    }

    private static func invalid(_ detail: String, remedy: String) -> ReplicationError {
        ReplicationError(.unsupported, "the mapping of the v2 store", detail, remedy: remedy)
    }
}

extension EtcdV2Mapping {
    /// The key for the node at `path`; nil if no rule contains the path.
    public func key(for path: EtcdV2Path) -> [UInt8]? {
        guard let rule = rule(for: path), path != rule.source else { return nil }
        let key = rule.key(for: path)
        return key.starts(with: CopyState.reserved) ? nil : key
    }

    func rule(for path: EtcdV2Path) -> Rule? { rules.first { $0.source.contains(path) } }

    /// The key ranges for everything below a directory.
    ///
    /// A directory above the rules' directories has several ranges.
    ///
    /// The state of migrations is excluded.
    func ranges(below directory: EtcdV2Path) -> [KeyRange] {
        let rules = rule(for: directory).map { [$0.range(below: directory)] }
        return (rules ?? self.rules.filter { directory.contains($0.source) }.map { $0.range(below: $0.source) })
            .flatMap(Self.withoutReserved)
    }

    /// A range without the keys that store the state of migrations.
    private static func withoutReserved(_ range: KeyRange) -> [KeyRange] {
        let reserved = KeyRange.prefix(CopyState.reserved)
        guard range.contains(reserved.start), let end = reserved.upperBound else { return [range] }
        let rest = range.upperBound.map { KeyRange.range(end, before: $0) } ?? .from(end)
        return [.range(range.start, before: reserved.start), rest].filter { !$0.isEmpty }
    }

    /// The rules as text, which shows whether a migration continues with its original rules.
    var digest: String {
        let parts = rules.map {
            "\($0.source) \(Array($0.prefix).map { String($0, radix: 16) }.joined(separator: "."))"
        }
        return (parts.sorted() + [keepsDirectories ? "directories" : "keys"]).joined(separator: ";")
    }
}

extension EtcdV2Mapping.Rule {
    /// The key for a path below the directory.
    func key(for path: EtcdV2Path) -> [UInt8] { prefix + source.relative(path) }

    /// The key for a directory below the directory of this rule.
    func directoryKey(for path: EtcdV2Path) -> [UInt8] { key(for: path) + [UInt8(ascii: "/")] }

    /// The key range for everything below a directory, including the key of the directory itself.
    func range(below directory: EtcdV2Path) -> KeyRange {
        .prefix(directory == source ? prefix : directoryKey(for: directory))
    }
}
