/// An ID that etcd assigned: a number in its API and its files, and hexadecimal text in its tools and in records.
///
/// Records keep the text, because they must load with whatever a user or an earlier version wrote there.
public protocol EtcdID: Sendable, Hashable, Comparable, ExpressibleByIntegerLiteral, CustomStringConvertible {
    /// The number, for etcd's own formats.
    var rawValue: UInt64 { get }

    /// Creates the ID with a number.
    init(_ rawValue: UInt64)
}

extension EtcdID {
    /// Creates an ID from a literal.
    public init(integerLiteral value: UInt64) { self.init(value) }

    /// Reads hexadecimal digits of either case; nil for other text, also for the empty text of an unknown ID.
    public init?(text: some StringProtocol) {
        guard let number = UInt64(text, radix: 16) else { return nil }
        self.init(number)
    }

    /// The ID as etcd prints it: hexadecimal, in lower case and without leading zeros.
    public var text: String { String(rawValue, radix: 16) }

    /// The same as `text`.
    public var description: String { text }

    /// Orders IDs by their numbers.
    public static func < (left: Self, right: Self) -> Bool { left.rawValue < right.rawValue }
}

/// The ID of a member within its cluster.
public struct MemberID: EtcdID {
    /// What etcd reports in the place of a member if there is none, such as the leader during an election.
    public static let noMember: MemberID = 0

    /// The number.
    public let rawValue: UInt64

    /// Creates the ID with a number.
    public init(_ rawValue: UInt64) { self.rawValue = rawValue }
}

/// The ID of an etcd cluster; it stays the same while members come and go.
public struct ClusterID: EtcdID {
    /// The number.
    public let rawValue: UInt64

    /// Creates the ID with a number.
    public init(_ rawValue: UInt64) { self.rawValue = rawValue }
}

/// The ID of a lease.
///
/// It uses all 64 bits, so it does not fit into a numeric field.
package struct LeaseID: EtcdID {
    package let rawValue: UInt64

    package init(_ rawValue: UInt64) { self.rawValue = rawValue }

    /// Creates the ID from the signed number of etcd's API.
    package init(signed: Int64) { self.init(UInt64(bitPattern: signed)) }

    package var signed: Int64 { Int64(bitPattern: rawValue) }
}
