import Model

/// The trends of a cluster as lines with sparklines.
struct TrendText {
    private static let rows: [(metric: TrendMetric, name: String)] = [
        (.used, "Data in use"), (.keys, "Keys"), (.writes, "Writes"), (.requests, "Requests"),
        (.latency, "Read latency"),
        (.fsync, "Log fsync, p99"), (.memory, "Memory"), (.cpu, "CPU"), (.elections, "Elections"),
    ]
    /// The queries for a cluster; each has 48 steps.
    private static let queries: [TrendQuery] = [48, 240, 1440].map { (minutes: Int) in
        TrendQuery(last: .seconds(minutes * 60), step: .seconds(minutes * 60 / 48), metrics: rows.map(\.metric))
    }
    private static let bars: [Character] = Array("▁▂▃▄▅▆▇█")

    let trends: ClusterTrends
    let now: Timestamp
    let paint: Paint

    /// Reads the last day of a cluster, or less of a young one; nil if there is none, or the user may not read it.
    ///
    /// - Throws: `APIError` for other failures.
    static func read(_ cluster: ObjectMeta, with client: APIClient, at now: Timestamp) async throws -> ClusterTrends? {
        let age = cluster.creationTimestamp.map { now - $0 } ?? TrendQuery.minutesKept
        guard let query = queries.first(where: { $0.range >= age }) ?? queries.last else { return nil }
        let path = RecordQuery(EtcdCluster.kind, namespace: cluster.namespace, name: cluster.name).path + "/trends"
        do {
            var decoding = Decoding.ignoringUnknownFields
            return ClusterTrends.decode(try await client.json("GET", path, query.parameters), &decoding)
        } catch let error as APIError where error.isNotFound || error.isForbidden {
            return nil
        }
    }

    /// The heading, with the time that the lines cover.
    var title: String {
        let minutes = Int((trends.step * trends[.used].count).seconds / 60)
        return "Trends of the last " + (minutes % 60 == 0 ? (minutes / 60).counted("hour") : minutes.counted("minute"))
    }

    /// One line for each metric with known values, and one for the changes; none if nothing is known.
    var lines: [String] {
        let note = trends.message.isEmpty ? [] : ["Values are missing: \(trends.message)"]
        let known = Self.rows.filter { !trends.points(of: $0.metric).isEmpty }
        guard !known.isEmpty else { return note }
        var table = TextTable(["FIGURE", "OLDEST FIRST, · IS UNKNOWN", "NOW", "HIGHEST"], rightAligned: [2, 3])
        for (metric, name) in known {
            let values = trends[metric]
            // Checkups are some minutes apart; an older value is not the present one.
            let last = trends.points(of: metric, from: now - trends.step - .seconds(600)).last?.value
            table.add([
                .init(name), .init(Self.sparkline(values)), .init(Self.text(last, of: metric)),
                .init(Self.text(values.compactMap(\.self).max(), of: metric)),
            ])
        }
        guard !trends.marks.isEmpty else { return table.lines(paint) + note }
        let marks = trends[.used].indices.map { trends.isMarked(trends.start + trends.step * $0) ? "^" : " " }
        table.add([.init("Changes"), .init(marks.joined())])
        let changes = trends.marks.suffix(3).map { "^ \($0.time) \($0.cause): \($0.message.inert)" }
        return table.lines(paint) + changes + note
    }

    /// One character for each value, on a scale from 0 to the highest one.
    static func sparkline(_ values: [Double?]) -> String {
        let highest = values.compactMap(\.self).max() ?? 0
        return String(
            values.map { value in
                guard let value else { return "·" }
                return bars[value > 0 ? Int((value / highest * Double(bars.count - 1)).rounded()) : 0]
            })
    }

    private static func text(_ value: Double?, of metric: TrendMetric) -> String {
        guard let value, let whole = Int64(exactly: value.rounded()), whole < 1 << 50 else { return "unknown" }
        switch metric {
        case .size, .used, .quota, .memory, .heap: return ByteCount(whole).rounded
        case .latency, .peakLatency, .fsync, .commit: return "\((value * 1000).tenths) ms"
        case .writes, .requests, .failures: return "\(value.tenths)/s"
        case .cpu, .peakCPU: return "\(Int64((value * 1000).rounded()))m"
        case .keys, .watches, .elections, .serving: return String(whole)
        }
    }
}
