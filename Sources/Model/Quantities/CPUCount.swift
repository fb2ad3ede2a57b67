/// A number of processor cores, as a quantity of Kubernetes: `2`, `0.5`, `500m`.
public struct CPUCount: Sendable, Hashable, Comparable, CustomStringConvertible {
    /// The number in thousandths of a core.
    public var millicores: Int64

    /// Creates a number from thousandths of a core.
    public init(millicores: Int64) {
        self.millicores = millicores
    }

    /// Parses a quantity; nil if the text is not one, is finer than a thousandth, or exceeds a million cores.
    public init?(_ text: String) {
        let (digits, scale): (Substring, Double) = text.hasSuffix("m") ? (text.dropLast(), 1) : (text[...], 1000)
        guard digits.allSatisfy({ $0.isASCII && ($0.isNumber || $0 == ".") }), let number = Double(digits) else {
            return nil
        }
        let exact = number * scale
        guard exact <= 1e9, abs(exact - exact.rounded()) < 1e-6 else { return nil }
        millicores = Int64(exact.rounded())
    }

    public var cores: Double { Double(millicores) / 1000 }

    /// The quantity in whole cores, or else in thousandths.
    public var description: String { millicores % 1000 == 0 ? "\(millicores / 1000)" : "\(millicores)m" }

    public static func < (left: CPUCount, right: CPUCount) -> Bool { left.millicores < right.millicores }
}

extension CPUCount: FieldValue {
    /// Text with or without the unit `m`, or a plain number of cores.
    public static var schema: Schema { Schema(.string(oneOf: [], format: nil), example: "500m", numbers: .number) }

    /// Decodes a quantity from text or from a number of cores.
    public static func decode(_ value: Value, _ decoding: inout Decoding) -> CPUCount? {
        let text: String
        switch value {
        case .string(let given): text = given
        case .integer(let number): text = "\(number)"
        case .double(let number): text = "\(number)"
        default:
            decoding.mismatch(expected: "a number of cores like \"2\" or \"500m\"", found: value)
            return nil
        }
        if let count = CPUCount(text) { return count }
        decoding.problem(.invalid, "\"\(text)\" is not a number of cores; write it like \"2\" or \"500m\"")
        return nil
    }

    public var encoded: Value { .string(description) }
}
