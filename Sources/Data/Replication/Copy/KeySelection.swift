internal import Crypto
internal import Etcd

/// The selected keys of the source and their names at the destination.
///
/// A selection is a list of prefixes, each with an optional new prefix. An empty list selects all keys with their own
/// names. The state of a replication (`CopyState`) is never selected.
public struct KeySelection: Sendable, Hashable, CustomStringConvertible {
    /// A prefix and its replacement at the destination.
    public struct Item: Sendable, Hashable {
        /// The prefix of the keys at the source.
        public let prefix: [UInt8]
        /// The prefix of the keys at the destination.
        public let target: [UInt8]

        /// Creates an item.
        ///
        /// Without a target the keys keep their names.
        public init(prefix: [UInt8], target: [UInt8]? = nil) {
            self.prefix = prefix
            self.target = target ?? prefix
        }

        /// Creates an item from text.
        ///
        /// Without a target the keys keep their names.
        public init(_ prefix: String, target: String? = nil) {
            self.init(prefix: [UInt8](prefix.utf8), target: target.map { [UInt8]($0.utf8) })
        }
    }

    /// A range of the source and the matching range of the destination, with the same order of keys.
    struct Part: Sendable, Hashable {
        let item: Item
        let source: KeyRange
        let target: KeyRange
    }

    /// The items in their original order.
    public let items: [Item]
    /// The ranges to read, without the state of replications.
    let parts: [Part]

    /// Selects every key under its own name.
    public static let everything = KeySelection(whole: Item(prefix: []))

    /// Creates a selection.
    ///
    /// If `items` is empty, it selects every key.
    ///
    /// - Throws: `ReplicationError` with `unsupported` if two items select the same key or write to the same key.
    public init(_ items: [Item]) throws(ReplicationError) {
        if items.isEmpty || (items.count == 1 && items[0].prefix.isEmpty && items[0].target.isEmpty) {
            self = .everything
            return
        }
        for (index, item) in items.enumerated() {
            guard !item.prefix.isEmpty else {
                throw Self.refusal(
                    "an empty prefix selects every key, so it must be the only prefix and cannot be rewritten")
            }
            for prefix in [item.prefix, item.target] where Self.overlap(prefix, CopyState.reserved) {
                throw Self.refusal(
                    "\(Self.text(prefix)) overlaps with \(Self.text(CopyState.reserved)), a reserved prefix"
                )
            }
            for other in items[..<index] {
                if Self.overlap(item.prefix, other.prefix) {
                    throw Self.refusal("\(Self.text(item.prefix)) and \(Self.text(other.prefix)) select the same keys")
                }
                if Self.overlap(item.target, other.target) {
                    throw Self.refusal(
                        "\(Self.text(item.target)) and \(Self.text(other.target)) write to the same keys")
                }
            }
        }
        self.items = items
        parts = items.map { item in
            Part(item: item, source: .prefix(item.prefix), target: .prefix(item.target))
        }
    }

    private init(whole item: Item) {
        items = [item]
        let own = KeyRange.prefix(CopyState.reserved)
        let ranges = [KeyRange.range([0], before: own.start), .from(own.upperBound ?? own.start)]
        parts = ranges.map { Part(item: item, source: $0, target: $0) }
    }

    public var isEverything: Bool { items.count == 1 && items[0].prefix.isEmpty }

    /// The name of a key at the destination; nil if the key is not selected.
    public func target(of key: [UInt8]) -> [UInt8]? {
        key.withUnsafeBytes { target(of: $0) }
    }

    /// The name of a key at the destination; nil if the key is not selected.
    func target(of key: UnsafeRawBufferPointer) -> [UInt8]? {
        if isEverything { return key.starts(with: CopyState.reserved) ? nil : [UInt8](key) }
        guard let item = items.first(where: { key.starts(with: $0.prefix) }) else { return nil }
        return item.target + key.dropFirst(item.prefix.count)
    }

    /// The part of the selection whose keys start with `prefix` at the source.
    ///
    /// - Throws: `ReplicationError` with `unsupported` if no key is left.
    func narrowed(to prefix: String) throws(ReplicationError) -> KeySelection {
        let prefix = [UInt8](prefix.utf8)
        let narrowed = items.compactMap { item -> Item? in
            if item.prefix.starts(with: prefix) { return item }
            guard prefix.starts(with: item.prefix) else { return nil }
            return Item(prefix: prefix, target: item.target + prefix.dropFirst(item.prefix.count))
        }
        guard !narrowed.isEmpty else {
            throw ReplicationError(
                .unsupported, "the selection of keys", "no selected key starts with \(Self.text(prefix))",
                remedy: "create the migration again with a selected prefix in spec.verification.kubernetesPrefix")
        }
        return try KeySelection(narrowed)
    }

    /// A digest that identifies the selection, in 16 hexadecimal digits.
    var digest: String {
        var hash = SHA256()
        for item in items {
            for bytes in [item.prefix, item.target] {
                hash.update([UInt8]("\(bytes.count):".utf8))
                hash.update(bytes)
            }
        }
        return Hex.encode(Array(hash.finalize().prefix(8)))
    }

    /// The prefixes and their replacements, as messages name them.
    public var description: String {
        if isEverything { return "every key" }
        return items.map { item in
            item.prefix == item.target
                ? Self.text(item.prefix) : "\(Self.text(item.prefix)) as \(Self.text(item.target))"
        }.joined(separator: ", ")
    }

    private static func overlap(_ first: [UInt8], _ second: [UInt8]) -> Bool {
        first.starts(with: second) || second.starts(with: first)
    }

    private static func text(_ bytes: [UInt8]) -> String { String(decoding: bytes, as: UTF8.self) }

    private static func refusal(_ detail: String) -> ReplicationError {
        ReplicationError(
            .unsupported, "the selection of keys", detail,
            remedy: "create the migration again with prefixes that do not overlap")
    }
}
