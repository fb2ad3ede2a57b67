/// The key of a stored object: a path of names that every storage supports.
public struct ObjectKey: Sendable, Hashable, Comparable, CustomStringConvertible {
    /// The names, from the outermost to the innermost.
    public let components: [String]

    /// Creates a key from its names.
    ///
    /// - Throws: `ArchiveError` with the code `invalidName` if a name is empty, is longer than 200 bytes, starts with a
    ///   dot, or contains anything except ASCII letters, digits, `-`, `_` and `.`.
    public init(_ components: [String]) throws(ArchiveError) {
        for name in components where !Self.isValid(name) {
            throw ArchiveError(.invalidName, "\"\(name.prefix(200))\"", "this name cannot be used in a storage")
        }
        self.components = components
    }

    /// Joins the parts of a key that was valid.
    init(directory: [String], name: String) { components = directory + [name] }

    /// This key with one more name.
    ///
    /// - Throws: `ArchiveError` as `init` does.
    public func appending(_ name: String) throws(ArchiveError) -> ObjectKey {
        try ObjectKey(components + [name])
    }

    /// All names except the last.
    var directory: ArraySlice<String> { components.dropLast() }

    /// Whether the key is below a prefix.
    ///
    /// Whole names are compared: `a/b` is below `a`, but `a2/b` is not.
    public func isBelow(_ prefix: ObjectKey) -> Bool {
        components.count > prefix.components.count && components.starts(with: prefix.components)
    }

    /// The names joined by slashes.
    public var description: String { components.joined(separator: "/") }

    /// Orders keys name by name.
    public static func < (left: ObjectKey, right: ObjectKey) -> Bool {
        left.components.lexicographicallyPrecedes(right.components)
    }

    private static func isValid(_ name: String) -> Bool {
        let bytes = name.utf8
        guard (1...200).contains(bytes.count), bytes.first != UInt8(ascii: ".") else { return false }
        return bytes.allSatisfy { byte in
            switch byte {
            case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
                UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "-"), UInt8(ascii: "_"), UInt8(ascii: "."):
                true
            default: false
            }
        }
    }
}
