import Inspectors
import Model
import System

/// The open file with the trends of one cluster; ``TrendFormat`` describes its bytes.
struct TrendFile {
    /// The rows that samples change, by their numbers.
    private typealias Changes = (minutes: [Int64: TrendRow], hours: [Int64: TrendRow])

    /// Changes for the same cause with a shorter pause are one mark, such as the restarts of an upgrade.
    private static let markPause: Duration = .seconds(120)

    /// The descriptor; nil if there is no file, so that everything is unknown.
    let descriptor: Int32?
    let path: String

    /// Stores samples and marks, without waiting for the disk.
    func add(_ samples: [TrendSample], _ marks: [TrendMark]) throws(SystemError) {
        let changes = try changes(by: samples)
        for (ring, rows) in [(TrendFormat.minutes, changes.minutes), (TrendFormat.hours, changes.hours)] {
            for (number, row) in rows {
                try write(TrendFormat.bytes(of: row, number: number), at: ring.place(of: number))
            }
        }
        guard !marks.isEmpty else { return }
        try write(TrendFormat.bytes(of: try self.marks(adding: marks)), at: TrendFormat.headerSize)
    }

    /// The trends as they will be when some more samples and marks are stored.
    func trends(
        _ query: TrendQuery, at now: Timestamp, adding samples: [TrendSample], _ marks: [TrendMark]
    ) throws(SystemError) -> ClusterTrends {
        var trends = ClusterTrends(unknown: query, at: now)
        let step = query.step.components.seconds
        let ring = step % TrendFormat.hours.seconds == 0 ? TrendFormat.hours : TrendFormat.minutes
        let (first, last) = (trends.start.secondsSinceEpoch / ring.seconds, now.secondsSinceEpoch / ring.seconds)
        var rows = try rows(first...last, of: ring)
        let changes = try changes(by: samples)
        for (number, row) in ring == TrendFormat.hours ? changes.hours : changes.minutes
        where (first...last).contains(number) {
            rows[Int(number - first)] = row
        }
        let rowsPerStep = Int(step / ring.seconds)
        for (column, metric) in TrendRow.columns.enumerated() where query.metrics.contains(metric) {
            trends[metric] = stride(from: 0, to: rows.count, by: rowsPerStep).map { start in
                metric.combined(rows[start...].prefix(rowsPerStep).compactMap { $0?[column] }).map(Self.shortened)
            }
        }
        trends.marks = try self.marks(adding: marks).filter { $0.end >= trends.start && $0.time <= now }
        return trends
    }

    /// The first bytes; zeros if the file is empty.
    func header() throws(SystemError) -> [UInt8] { try read(TrendFormat.headerSize, at: 0) }

    func write(_ bytes: [UInt8], at place: Int) throws(SystemError) {
        if let descriptor { try File.write(bytes, to: descriptor, path, at: place) }
    }

    /// A value without digits that were never measured: a whole number, or four significant digits.
    private static func shortened(_ value: Double) -> Double {
        var scale = 1.0
        while value > 0, value * scale < 1000 { scale *= 10 }
        return (value * scale).rounded() / scale
    }

    /// A minute that is stored already, as after a restart, is combined with the samples.
    private func changes(by samples: [TrendSample]) throws(SystemError) -> Changes {
        var changes: Changes = ([:], [:])
        let minutes = Set(samples.flatMap(\.minutes))
        for hour in Set(minutes.map { $0 / 60 }) {
            var rows = try rows(hour * 60...hour * 60 + 59, of: TrendFormat.minutes)
            for minute in minutes where minute / 60 == hour {
                let (index, new) = (Int(minute - hour * 60), TrendRow(minute: minute, of: samples))
                rows[index] = rows[index].map { TrendRow(combining: [$0, new]) } ?? new
                changes.minutes[minute] = rows[index]
            }
            changes.hours[hour] = TrendRow(combining: rows.compactMap(\.self))
        }
        return changes
    }

    private func rows(_ numbers: ClosedRange<Int64>, of ring: TrendFormat.Ring) throws(SystemError) -> [TrendRow?] {
        var rows: [TrendRow?] = []
        var number = numbers.lowerBound
        while number <= numbers.upperBound {
            let (size, place) = (TrendFormat.rowSize, ring.place(of: number))
            let count = min(Int(numbers.upperBound - number) + 1, Int(ring.count) - (place - ring.start) / size)
            let bytes = try read(count * size, at: place)
            for start in stride(from: 0, to: bytes.count, by: size) {
                rows.append(TrendFormat.row(in: bytes[start..<start + size], number: number))
                number += 1
            }
        }
        return rows
    }

    private func marks(adding new: [TrendMark]) throws(SystemError) -> [TrendMark] {
        let bytes = try read(TrendFormat.markCount * TrendFormat.markSize, at: TrendFormat.headerSize)
        return Self.joined(TrendFormat.marks(in: bytes) + new)
    }

    /// The marks in the order of their beginning, with one for each piece of work.
    static func joined(_ marks: [TrendMark]) -> [TrendMark] {
        var joined: [TrendMark] = []
        for mark in marks.sorted(by: { $0.time < $1.time }) {
            if let index = joined.lastIndex(where: { $0.cause == mark.cause && mark.time <= $0.end + markPause }) {
                joined[index].end = max(joined[index].end, mark.end)
            } else {
                joined.append(mark)
            }
        }
        return joined
    }

    /// Some bytes; those beyond the end of the file are zeros.
    private func read(_ count: Int, at place: Int) throws(SystemError) -> [UInt8] {
        var bytes = [UInt8](repeating: 0, count: count)
        guard let descriptor else { return bytes }
        _ = try bytes.withUnsafeMutableBytes { buffer in
            Result { () throws(SystemError) in try File.read(descriptor, path, into: buffer, at: place) }
        }.get()
        return bytes
    }
}

extension ClusterTrends {
    /// Creates the answer to a query when nothing is known.
    ///
    /// Steps begin at multiples of their length since 1970, so that all readers and controllers get the same ones.
    init(unknown query: TrendQuery, at now: Timestamp) {
        let (step, count) = (query.step.components.seconds, Int((query.range / query.step).rounded(.up)))
        let start = (now.secondsSinceEpoch / step - Int64(count - 1)) * step
        self.init(start: Timestamp(secondsSinceEpoch: start), step: query.step, [:])
        for metric in query.metrics { self[metric] = Array(repeating: nil, count: count) }
    }

    /// Adds what another controller has recorded while it led.
    mutating func add(_ other: ClusterTrends) {
        message = [message, other.message].filter { !$0.isEmpty }.joined(separator: "; ")
        marks = TrendFile.joined(marks + other.marks)
        guard other.step == step else { return }
        // The other controller may have answered in a later step.
        let shift = Int(((other.start - start) / step).rounded())
        for metric in TrendMetric.allCases where series[metric.rawValue] != nil {
            let theirs = other[metric]
            self[metric] = self[metric].enumerated().map { index, own in
                let value = theirs.indices.contains(index - shift) ? theirs[index - shift] : nil
                return metric.combined([own, value].compactMap(\.self))
            }
        }
    }
}
