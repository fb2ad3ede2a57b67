/// An etcd version, ordered like semantic versions.
public struct EtcdVersion: Sendable, Hashable, Comparable, CustomStringConvertible {
    public let major: Int
    public let minor: Int
    public let patch: Int

    public init(_ major: Int, _ minor: Int, _ patch: Int) {
        self.major = major
        self.minor = minor
        self.patch = patch
    }

    /// Parses `3.4.23`; a suffix such as `-rc.1` or `+dfsg` is ignored; nil if the text is not a version.
    public init?(_ text: String) {
        var numbers: (major: Int?, minor: Int?, last: Int?) = (nil, nil, nil)
        reading: for byte in text.utf8 {
            switch byte {
            case UInt8(ascii: "-"), UInt8(ascii: "+"), UInt8(ascii: "~"): break reading
            case UInt8(ascii: ".") where numbers.major == nil && numbers.last != nil:
                numbers = (numbers.minor, numbers.last, nil)
            case UInt8(ascii: "0")...UInt8(ascii: "9"):
                let (before, digit): (Int, Int) = (numbers.last ?? 0, Int(byte - UInt8(ascii: "0")))
                guard before <= (Int.max - digit) / 10 else { return nil }
                numbers.last = before * 10 + digit
            default: return nil
            }
        }
        guard let major = numbers.major, let minor = numbers.minor, let patch = numbers.last else { return nil }
        self.init(major, minor, patch)
    }

    public var description: String { "\(major).\(minor).\(patch)" }

    /// Orders by number, not by text: 3.4.9 comes before 3.4.23.
    public static func < (left: EtcdVersion, right: EtcdVersion) -> Bool {
        (left.major, left.minor, left.patch) < (right.major, right.minor, right.patch)
    }
}
