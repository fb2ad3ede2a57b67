import Transport

/// A path in etcd's v2 store, stored as bytes.
///
/// Swift considers strings equal if their characters look the same, but etcd compares bytes.
public struct EtcdV2Path: Sendable, Hashable, CustomStringConvertible, ExpressibleByStringLiteral {
    /// The path without a slash at its end.
    ///
    /// The root is empty.
    public let bytes: [UInt8]

    private init(bytes: [UInt8]) {
        self.bytes = bytes
    }

    public static let root = EtcdV2Path(bytes: [])

    /// Creates a path from text such as `/a/b`.
    ///
    /// Like etcd, it ignores extra slashes.
    public init(_ text: String) {
        self.init(components: text.utf8.split(separator: UInt8(ascii: "/")).map { [UInt8]($0) })
    }

    public init(components: [[UInt8]]) {
        bytes = components.reduce(into: []) { bytes, component in
            bytes.append(UInt8(ascii: "/"))
            bytes += component
        }
    }

    public init(stringLiteral value: String) { self.init(value) }

    public var isRoot: Bool { bytes.isEmpty }

    /// The names, starting below the root.
    public var components: [[UInt8]] { bytes.split(separator: UInt8(ascii: "/")).map { [UInt8]($0) } }

    /// The last name; empty for the root.
    public var name: [UInt8] {
        guard let slash = bytes.lastIndex(of: UInt8(ascii: "/")) else { return [] }
        return [UInt8](bytes[(slash + 1)...])
    }

    /// The parent directory.
    ///
    /// The parent of the root is the root.
    public var parent: EtcdV2Path {
        guard let slash = bytes.lastIndex(of: UInt8(ascii: "/")) else { return self }
        return EtcdV2Path(bytes: [UInt8](bytes[..<slash]))
    }

    /// The parent directories, starting below the root, without the root and the path itself.
    public var ancestors: [EtcdV2Path] {
        bytes.indices.dropFirst().filter { bytes[$0] == UInt8(ascii: "/") }
            .map { EtcdV2Path(bytes: [UInt8](bytes[..<$0])) }
    }

    public func appending(_ name: [UInt8]) -> EtcdV2Path {
        EtcdV2Path(bytes: bytes + [UInt8(ascii: "/")] + name)
    }

    /// Whether `other` is this path or is below it.
    public func contains(_ other: EtcdV2Path) -> Bool {
        guard other.bytes.starts(with: bytes) else { return false }
        return other.bytes.count == bytes.count || other.bytes[bytes.count] == UInt8(ascii: "/")
    }

    /// The path of `other` relative to this path, which must contain it: `b/c`.
    public func relative(_ other: EtcdV2Path) -> [UInt8] { [UInt8](other.bytes.dropFirst(bytes.count + 1)) }

    /// Whether listings of the parent directory leave out this node, because its name starts with `_`.
    public var isHidden: Bool { name.first == UInt8(ascii: "_") }

    /// The parts of this path that end with a hidden name: for `/a/_b/c/_d/e` these are `/a/_b` and `/a/_b/c/_d`.
    public var hiddenRoots: [EtcdV2Path] { (ancestors + [self]).filter(\.isHidden) }

    /// Whether etcd replaced bytes of this path in its JSON answer, so that the node cannot be requested by its name.
    public var isDamaged: Bool { bytes.containsReplacement }

    public var description: String { isRoot ? "/" : String(decoding: bytes, as: UTF8.self) }

    /// The path in a request.
    ///
    /// Every byte is escaped that is not allowed in all parts of a URL.
    var escaped: String { "/v2/keys" + PercentEncoding.encode(path: isRoot ? [UInt8(ascii: "/")] : bytes) }
}

extension [UInt8] {
    /// Whether it contains U+FFFD, which Go writes to JSON for every byte that is not UTF-8.
    package var containsReplacement: Bool {
        guard count >= 3 else { return false }
        return (0..<(count - 2)).contains { self[$0] == 0xEF && self[$0 + 1] == 0xBF && self[$0 + 2] == 0xBD }
    }
}
