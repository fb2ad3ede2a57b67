import Glibc
import Model

/// A range of keys: one key, all keys with a prefix, or all keys between two keys.
///
/// etcd orders keys by their bytes and has no empty key. In requests a range end of one zero byte means "up to the last
/// key". This type hides these encodings.
public struct KeyRange: Sendable, Hashable, CustomStringConvertible {
    enum End: Sendable, Hashable {
        /// The range contains only its first key.
        case single
        /// The first key after the range.
        case before([UInt8])
        /// The range has no end.
        case open
    }

    /// The first possible key of the range.
    ///
    /// It is empty only for `key("")`, which etcd rejects.
    public let start: [UInt8]
    let end: End

    init(start: [UInt8], end: End) {
        self.start = start.isEmpty && end != .single ? [0] : start
        self.end = end
    }

    public static let all = KeyRange(start: [0], end: .open)

    /// One key, which must not be empty.
    public static func key(_ key: [UInt8]) -> KeyRange { KeyRange(start: key, end: .single) }

    /// One key, which must not be empty.
    public static func key(_ key: String) -> KeyRange { .key([UInt8](key.utf8)) }

    /// All keys that start with `prefix`.
    ///
    /// An empty prefix selects all keys.
    public static func prefix(_ prefix: [UInt8]) -> KeyRange {
        guard let end = successor(ofPrefix: prefix) else { return .from(prefix) }
        return KeyRange(start: prefix, end: .before(end))
    }

    /// All keys that start with `prefix`.
    ///
    /// An empty prefix selects all keys.
    public static func prefix(_ prefix: String) -> KeyRange { .prefix([UInt8](prefix.utf8)) }

    /// `key` and all keys after it.
    public static func from(_ key: [UInt8]) -> KeyRange { KeyRange(start: key, end: .open) }

    /// All keys from `start` up to but not including `end`.
    public static func range(_ start: [UInt8], before end: [UInt8]) -> KeyRange {
        KeyRange(start: start, end: .before(end))
    }

    /// The first key after the range; nil if the range has no end.
    public var upperBound: [UInt8]? {
        switch end {
        case .single: start + [0]
        case .before(let key): key
        case .open: nil
        }
    }

    /// Whether the range cannot contain a key.
    public var isEmpty: Bool {
        guard let upperBound else { return false }
        return !start.precedes(upperBound)
    }

    public func contains(_ key: [UInt8]) -> Bool {
        guard !key.precedes(start) else { return false }
        guard let upperBound else { return true }
        return key.precedes(upperBound)
    }

    /// The field `range_end` of a request for this range.
    ///
    /// If it is empty, the field is left out.
    var encodedEnd: [UInt8] {
        switch end {
        case .single: []
        case .before(let key): key
        case .open: [0]
        }
    }

    /// The first key after all keys that start with `prefix`; nil if there is none, because all bytes are 0xff.
    static func successor(ofPrefix prefix: [UInt8]) -> [UInt8]? {
        guard let last = prefix.lastIndex(where: { $0 < 0xff }) else { return nil }
        var end = Array(prefix[...last])
        end[last] += 1
        return end
    }

    /// The range as text for messages.
    public var description: String {
        let first = EtcdKey(start).label
        return switch end {
        case .single: "key \(first)"
        case .before(let key): "keys from \(first) up to but not including \(EtcdKey(key).label)"
        case .open: start == [0] ? "all keys" : "keys from \(first)"
        }
    }
}

extension [UInt8] {
    /// Whether these bytes come before `other` in etcd's order of keys.
    package func precedes(_ other: [UInt8]) -> Bool {
        let order = memcmp(self, other, Swift.min(count, other.count))
        return order < 0 || (order == 0 && count < other.count)
    }
}
