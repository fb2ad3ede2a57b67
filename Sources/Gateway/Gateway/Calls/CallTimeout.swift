/// Reads and writes the header `grpc-timeout`: at most eight digits and a unit (gRPC over HTTP/2, "Requests").
enum CallTimeout {
    /// The nanoseconds of a header, at most about 100 years; nil if it is malformed.
    static func nanoseconds(_ text: UnsafeRawBufferPointer) -> Int64? {
        guard (2...9).contains(text.count) else { return nil }
        var number: Int64 = 0
        for index in 0..<text.count - 1 {
            let digit = text[index] &- UInt8(ascii: "0")
            guard digit < 10 else { return nil }
            number = number * 10 + Int64(digit)
        }
        let unit: Int64
        switch text[text.count - 1] {
        case UInt8(ascii: "n"): unit = 1
        case UInt8(ascii: "u"): unit = 1000
        case UInt8(ascii: "m"): unit = .millisecond
        case UInt8(ascii: "S"): unit = .second
        case UInt8(ascii: "M"): unit = 60 * .second
        case UInt8(ascii: "H"): unit = 3600 * .second
        default: return nil
        }
        return min(number, 3_600_000_000 * .second / unit) * unit
    }

    /// The header for some nanoseconds, rounded up so that the member does not give up before the client.
    static func text(_ nanoseconds: Int64) -> String {
        let (unit, letter): (Int64, String) =
            switch nanoseconds {
            case ..<(99_999 * .second): (.millisecond, "m")
            case ..<(99_999_999 * .second): (.second, "S")
            default: (3600 * .second, "H")
            }
        return String(max((nanoseconds + unit - 1) / unit, 1)) + letter
    }
}
