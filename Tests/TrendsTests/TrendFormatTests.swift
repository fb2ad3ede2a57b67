import Model
import Testing

@testable import Trends

/// The bytes of version 1, which later versions must read.
struct TrendFormatTests {
    @Test("A file has at most 100 KiB, and every metric has its place")
    func layout() {
        #expect(TrendFormat.minutes.place(of: 1439) + TrendFormat.rowSize == 100 << 10)
        #expect((TrendFormat.hours.start, TrendFormat.minutes.start) == (7360, 39040))
        #expect(Set(TrendRow.columns) == Set(TrendMetric.allCases) && TrendRow.columns.count <= TrendRow.width)
        #expect(
            TrendRow.columns.prefix(18).map(\.rawValue).joined(separator: " ")
                == "size used quota keys writes requests failures watches latency peakLatency fsync commit memory heap "
                + "cpu peakCPU elections serving")
        #expect(TrendFormat.header(uid: "u").prefix(10) == Array("LDSTRND\u{1}u\0".utf8)[...])
    }

    @Test("A row has known bytes, and is valid only with its number")
    func row() {
        var row = TrendRow()
        (row[0], row[1]) = (1, 0)
        let bytes = TrendFormat.bytes(of: row, number: 30_000_000)
        #expect(bytes == [0, 0x58, 1, 0] + Array(repeating: 0, count: 36) + [81, 118, 24, 243])
        #expect(TrendFormat.row(in: bytes[...], number: 30_000_000) == row)
        #expect(TrendFormat.row(in: bytes[...], number: 30_001_440) == nil)
    }

    @Test("Counts and round sizes are exact, other values nearly, and nonsense is unknown")
    func codes() throws {
        var row = TrendRow()
        for value in [0, 1, 3, 2047, 2048, 0.25, 100 * 0x1p20, 8 * 0x1p30] as [Double] {
            row[0] = value
            #expect(row[0] == value)
        }
        for value in sequence(first: 1e-6, next: { $0 * 1.37 }).prefix(while: { $0 < 4e12 }) {
            row[0] = value
            #expect(abs(try #require(row[0]) / value - 1) < 0.0005, "\(value)")
        }
        for value in [-1, .nan, .infinity, nil] as [Double?] {
            row[0] = value
            #expect(row[0] == nil)
        }
        (row[0], row[1]) = (1e300, 1e-300)
        #expect(row.codes.prefix(2) == [.max, 1])
    }

    @Test("The newest marks are kept, and a long text ends after a whole character")
    func marks() {
        let marks = (0..<70).map {
            TrendMark("Certificates", String(repeating: "é", count: $0), at: Timestamp(secondsSinceEpoch: Int64($0)))
        }
        let read = TrendFormat.marks(in: TrendFormat.bytes(of: marks))
        #expect(read.count == 64 && read.first == marks[6])
        #expect(read.last?.message == String(repeating: "é", count: 38) + "…")
    }
}
