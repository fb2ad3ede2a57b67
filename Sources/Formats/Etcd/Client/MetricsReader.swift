import Glibc
package import Model

/// Reads selected series from a page in the text format of Prometheus, without copying its lines.
///
/// A page of etcd has about 180 kB, of which the checks need a fraction.
package struct MetricsReader: Sendable {
    /// A series that is summed under one name.
    private struct Wanted: Sendable {
        var place: Int
        var labels: [(name: [UInt8], values: [[UInt8]])]
    }

    private struct Family: Sendable {
        var name: [UInt8]
        var series: [Wanted]
        /// Whether it measures the round trips to other members.
        var isRoundTrip: Bool
    }

    private let selection: MetricSelection
    /// The selected names, by their length.
    private let families: [[Family]]

    package init(_ selection: MetricSelection) {
        self.selection = selection
        var byName: [String: [Wanted]] = [:]
        for (place, series) in selection.series.enumerated() {
            let labels = series.labels.sorted { $0.key < $1.key }.map { name, values in
                (name: Array(name.utf8), values: values.sorted().map { Array($0.utf8) })
            }
            byName[series.name, default: []].append(Wanted(place: place, labels: labels))
        }
        var families: [[Family]] = Array(repeating: [], count: (byName.keys.map(\.utf8.count).max() ?? 0) + 1)
        for (name, series) in byName {
            let isRoundTrip = name.hasPrefix("etcd_network_peer_round_trip")
            families[name.utf8.count].append(Family(name: Array(name.utf8), series: series, isRoundTrip: isRoundTrip))
        }
        self.families = families
    }

    /// The selected numbers of a page; with `peers`, only the round trips to the members with these IDs count.
    package func read(_ page: [UInt8], peers: [MemberID]? = nil) -> MetricReading {
        let peers = peers?.map { Array($0.text.utf8) }
        var reading = MetricReading(selection)
        var isFound: [Bool] = Array(repeating: false, count: selection.series.count)
        page.withUnsafeBufferPointer { page in
            guard var start = page.baseAddress else { return }
            let last = start + page.count
            while start < last {
                let end = Self.find(UInt8(ascii: "\n"), from: start, to: last)
                if start.pointee != UInt8(ascii: "#") { read(from: start, to: end, peers, into: &reading, &isFound) }
                start = end == last ? last : end + 1
            }
        }
        return reading
    }

    private static let peerLabel: [UInt8] = Array("To".utf8)

    private typealias Place = UnsafePointer<UInt8>

    private func read(
        from start: Place, to last: Place, _ peers: [[UInt8]]?, into reading: inout MetricReading,
        _ isFound: inout [Bool]
    ) {
        let end = Self.find(UInt8(ascii: "{"), from: start, to: Self.find(UInt8(ascii: " "), from: start, to: last))
        let length = end - start
        guard length > 0, length < families.count, end < last,
            let family = families[length].first(where: { Self.equal($0.name, from: start, to: end) })
        else { return }
        var space = last - 1
        while space >= end, space.pointee != UInt8(ascii: " ") { space -= 1 }
        guard space >= end, let value = Self.number(UnsafeBufferPointer(start: space + 1, count: last - space - 1))
        else { return }
        if family.isRoundTrip, let peers, !Self.has(Self.peerLabel, oneOf: peers, from: end, to: space) { return }
        // Most samples are 0. Only the first of a series counts: a missing series is unknown, and not 0.
        for index in family.series.indices where value != 0 || !isFound[family.series[index].place] {
            let series: Wanted = family.series[index]
            guard series.labels.allSatisfy({ Self.has($0.name, oneOf: $0.values, from: end, to: space) }) else {
                continue
            }
            isFound[series.place] = true
            reading.add(value, at: series.place)
        }
    }

    /// The first place of a byte; `last` if it does not occur.
    private static func find(_ byte: UInt8, from start: Place, to last: Place) -> Place {
        memchr(start, Int32(byte), last - start).map { Place($0.assumingMemoryBound(to: UInt8.self)) } ?? last
    }

    private static func equal(_ word: [UInt8], from start: Place, to end: Place) -> Bool {
        word.count == end - start && memcmp(word, start, word.count) == 0
    }

    /// Whether labels such as `{To="1",le="0.5"}` have one of the values.
    private static func has(_ name: [UInt8], oneOf values: [[UInt8]], from first: Place, to last: Place) -> Bool {
        var start = first + 1
        while start < last {
            let equals = find(UInt8(ascii: "="), from: start, to: last)
            guard last - equals > 1 else { return false }
            var end = equals + 2
            while end < last, end.pointee != UInt8(ascii: "\"") { end += end.pointee == UInt8(ascii: "\\") ? 2 : 1 }
            guard end < last else { return false }
            if equal(name, from: start, to: equals) { return values.contains { equal($0, from: equals + 2, to: end) } }
            start = end + 2
        }
        return false
    }

    /// The number of a sample; nil if it is none, or not finite.
    private static func number(_ text: UnsafeBufferPointer<UInt8>) -> Double? {
        var whole = 0
        for byte in text {
            guard (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(byte), whole < 1 << 50 else {
                return Double(String(decoding: text, as: UTF8.self)).flatMap { $0.isFinite ? $0 : nil }
            }
            whole = whole * 10 + Int(byte - UInt8(ascii: "0"))
        }
        return text.isEmpty ? nil : Double(whole)
    }
}
