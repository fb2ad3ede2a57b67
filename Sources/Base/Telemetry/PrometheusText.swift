/// The text exposition format of Prometheus, version 0.0.4.
public enum PrometheusText {
    /// The media type of the format.
    public static let contentType = "text/plain; version=0.0.4; charset=utf-8"

    /// The metrics as the response to a scrape.
    ///
    /// Metrics without samples are left out.
    public static func bytes(of families: [MetricFamily]) -> [UInt8] {
        var bytes: [UInt8] = []
        // A large fleet has tens of megabytes, which an array would copy each time it grows.
        bytes.reserveCapacity(families.reduce(0) { $0 + $1.samples.count * ($1.name.utf8.count + 96) })
        for family in families where !family.samples.isEmpty {
            bytes += "# HELP \(family.name) ".utf8
            appendEscaped(family.help, quotes: false, to: &bytes)
            bytes += "\n# TYPE \(family.name) \(family.kind.rawValue)\n".utf8
            for sample in family.samples {
                append(sample, of: family.name, to: &bytes)
            }
        }
        return bytes
    }

    /// A number in the notation of the format.
    static func number(_ value: Double) -> String {
        if value.isNaN { return "NaN" }
        if value.isInfinite { return value < 0 ? "-Inf" : "+Inf" }
        return Int64(exactly: value).map(String.init) ?? String(value)
    }

    private static func append(_ sample: MetricSample, of name: String, to bytes: inout [UInt8]) {
        append(plain: name, to: &bytes)
        if !sample.suffix.isEmpty { append(plain: sample.suffix, to: &bytes) }
        let shared: [UInt8] = sample.shared?.text ?? []
        if !shared.isEmpty || !sample.own.isEmpty {
            bytes.append(UInt8(ascii: "{"))
            bytes += shared
            if !shared.isEmpty, !sample.own.isEmpty { bytes.append(UInt8(ascii: ",")) }
            append(sample.own, to: &bytes)
            bytes.append(UInt8(ascii: "}"))
        }
        bytes.append(UInt8(ascii: " "))
        append(plain: number(sample.value), to: &bytes)
        bytes.append(UInt8(ascii: "\n"))
    }

    /// Appends labels without their braces.
    static func append(_ labels: [MetricLabel], to bytes: inout [UInt8]) {
        for index in labels.indices {
            if index > 0 { bytes.append(UInt8(ascii: ",")) }
            append(plain: labels[index].name, to: &bytes)
            bytes.append(UInt8(ascii: "="))
            bytes.append(UInt8(ascii: "\""))
            appendEscaped(labels[index].value, quotes: true, to: &bytes)
            bytes.append(UInt8(ascii: "\""))
        }
    }

    private static func append(plain text: String, to bytes: inout [UInt8]) {
        var text: String = text
        text.withUTF8 { bytes.append(contentsOf: $0) }
    }

    private static func appendEscaped(_ text: String, quotes: Bool, to bytes: inout [UInt8]) {
        var text: String = text
        let isPlain: Bool = text.withUTF8 { utf8 in
            utf8.allSatisfy { $0 > UInt8(ascii: "\"") && $0 != UInt8(ascii: "\\") }
        }
        guard !isPlain else { return append(plain: text, to: &bytes) }
        for byte in text.utf8 {
            switch byte {
            case UInt8(ascii: "\\"): bytes += "\\\\".utf8
            case UInt8(ascii: "\n"): bytes += "\\n".utf8
            case UInt8(ascii: "\"") where quotes: bytes += "\\\"".utf8
            default: bytes.append(byte)
            }
        }
    }
}
