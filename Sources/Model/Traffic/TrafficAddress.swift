import Glibc

/// The IP address of a client; an IPv4 address is kept in its IPv6 form, `::ffff:a.b.c.d`.
public struct TrafficAddress: Hashable, Sendable, CustomStringConvertible {
    /// The first 64 bits.
    public let high: UInt64
    /// The last 64 bits.
    public let low: UInt64

    /// Creates an IPv6 address from its halves, as numbers in the order of the host.
    public init(high: UInt64, low: UInt64) {
        self.high = high
        self.low = low
    }

    /// Creates an IPv4 address from a number in the order of the host.
    public init(ipv4: UInt32) {
        self.init(high: 0, low: 0xffff << 32 | UInt64(ipv4))
    }

    /// Parses an IPv4 or IPv6 address; nil if the text is neither.
    public init?(_ text: String) {
        var short: UInt32 = 0
        var long: [UInt64] = [0, 0]
        guard !text.utf8.contains(0) else { return nil }
        if inet_pton(AF_INET, text, &short) == 1 {
            self.init(ipv4: UInt32(bigEndian: short))
        } else if inet_pton(AF_INET6, text, &long) == 1 {
            self.init(high: UInt64(bigEndian: long[0]), low: UInt64(bigEndian: long[1]))
        } else {
            return nil
        }
    }

    public var isIPv4: Bool { high == 0 && low >> 32 == 0xffff }

    /// The address as text: `10.0.0.7`, `fd00::7`.
    public var description: String {
        if isIPv4 { return [24, 16, 8, 0].map { String(low >> $0 & 0xff) }.joined(separator: ".") }
        var text = [CChar](repeating: 0, count: 64)
        inet_ntop(AF_INET6, [high.bigEndian, low.bigEndian], &text, socklen_t(text.count))
        return String(decoding: text.prefix { $0 != 0 }.map { UInt8(bitPattern: $0) }, as: UTF8.self)
    }
}

/// A range of addresses, such as `10.0.0.0/8`, or one address.
public struct TrafficNetwork: FieldValue {
    private let text: String
    private let base: TrafficAddress
    private let bits: Int

    /// Parses an address with an optional length of its prefix; nil if the text is none.
    public init?(_ text: String) {
        let parts = text.split(separator: "/", maxSplits: 1, omittingEmptySubsequences: false)
        guard let base = TrafficAddress(String(parts[0])) else { return nil }
        let width = parts[0].contains(":") ? 128 : 32
        guard let length = parts.count == 1 ? width : Int(parts[1]), (0...width).contains(length) else { return nil }
        self.text = text
        self.base = base
        bits = 128 - width + length
    }

    public func contains(_ address: TrafficAddress) -> Bool {
        (address.high ^ base.high) >> max(0, 64 - bits) == 0 && (address.low ^ base.low) >> (128 - bits) == 0
    }

    public static var schema: Schema { Schema(.string(oneOf: [], format: nil), example: "10.0.0.0/8") }

    public static func decode(_ value: Value, _ decoding: inout Decoding) -> TrafficNetwork? {
        guard let text = String.decode(value, &decoding) else { return nil }
        if let network = TrafficNetwork(text) { return network }
        decoding.problem(.invalid, "\"\(text)\" is not an IP address or network; write it like \"10.0.0.0/8\"")
        return nil
    }

    public var encoded: Value { .string(text) }
}
