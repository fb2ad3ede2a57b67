import Inspectors
import Model

/// The values of one minute or hour, as they are stored: 16 bits for each metric.
///
/// A code is a floating-point number without a sign, with 6 bits of exponent and 10 of mantissa. It holds whole numbers
/// up to 2,048 and round sizes exactly, and others from 0.5 µs to 4 TiB within 0.05 %. The code 0 is unknown, and 1 is 0.
struct TrendRow: Equatable {
    /// The number of codes; those without a metric are 0, so that a metric can be added without a new format.
    static let width: Int = 20
    /// The metrics in their stored order, which never changes.
    static let columns: [TrendMetric] = [
        .size, .used, .quota, .keys, .writes, .requests, .failures, .watches, .latency, .peakLatency, .fsync, .commit,
        .memory, .heap, .cpu, .peakCPU, .elections, .serving,
    ]
    private static let places: [TrendMetric: Int] = Dictionary(uniqueKeysWithValues: zip(columns, 0...))

    /// The exponent of a `Float` that has the exponent 0 in a code, at its place in a code.
    private static let bias: Int = (127 - 22) << 10

    var codes: [UInt16] = Array(repeating: 0, count: width)

    /// The value in a column; nil if it is unknown.
    subscript(column: Int) -> Double? {
        get {
            let code = Int(codes[column])
            guard code >= 1 << 10 else { return code == 0 ? nil : 0 }
            return Double(Float(bitPattern: UInt32(code + Self.bias) << 13))
        }
        set {
            guard let value = newValue, value >= 0, value.isFinite else { return codes[column] = 0 }
            let code = Int((Float(abs(value)).bitPattern + 1 << 12) >> 13) - Self.bias
            codes[column] = code < 1 << 10 ? 1 : UInt16(clamping: code)
        }
    }
}

extension TrendRow {
    /// Combines the rows of shorter times.
    init(combining rows: [TrendRow]) {
        self.init()
        var values: [Double] = []
        for (column, metric) in Self.columns.enumerated() {
            values.removeAll(keepingCapacity: true)
            for row in rows { if let value = row[column] { values.append(value) } }
            self[column] = metric.combined(values)
        }
    }

    /// Combines what samples say about a minute.
    init(minute: Int64, of samples: [TrendSample]) {
        self.init()
        var byColumn: [[(value: Double, weight: Double, isOwn: Bool)]] = Array(repeating: [], count: Self.columns.count)
        for sample in samples where sample.minutes.contains(minute) {
            for (metric, value) in sample.values {
                guard let column = Self.places[metric] else { continue }
                byColumn[column].reserveCapacity(samples.count)
                byColumn[column].append((value, sample.weight, sample.minutes.upperBound == minute))
            }
        }
        for (column, metric) in Self.columns.enumerated() {
            let known: [(value: Double, weight: Double, isOwn: Bool)] = byColumn[column]
            guard !known.isEmpty else { continue }
            switch metric.combination {
            case .mean:
                self[column] =
                    known.reduce(0) { $0 + $1.value * $1.weight } / known.reduce(0) { $0 + $1.weight }
            // A count belongs to one minute.
            case .sum: self[column] = known.reduce(0) { $0 + ($1.isOwn ? $1.value : 0) }
            case .largest, .smallest: self[column] = metric.combined(known.map(\.value))
            }
        }
    }
}
