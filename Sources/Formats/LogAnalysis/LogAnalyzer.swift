import Glibc
package import Model

/// Reads etcd's logs in one pass and in constant memory, and reports slow and large requests, and events.
///
/// Call `begin`, `add` and `end` for each file, and then `report`. One task at a time may use it.
package final class LogAnalyzer {
    package struct Options: Sendable {
        /// The duration from which a request is slow.
        package var slow: Duration = .milliseconds(100)
        /// The size of request and response from which a request is large.
        package var large: ByteCount = .mebibytes(1)
        /// The earliest time that counts; nil for no limit.
        package var since: Timestamp?
        /// The latest time that counts; nil for no limit.
        package var until: Timestamp?
        /// The number of rows of each table, at least 1.
        package var rows: Int = 10
        package var events: Int = 50
        /// The figure by which tables are sorted.
        package var order: RequestOrder = .time

        package init() {}

        var slowNanoseconds: Int64 { slow.nanoseconds }

        /// Whether a time is in the period; a line without a time always is.
        func covers(_ time: Int64?) -> Bool {
            guard let time else { return true }
            return time >= since?.nanosecondsSinceEpoch ?? .min && time <= until?.nanosecondsSinceEpoch ?? .max
        }
    }

    /// The largest value of `Options.events`.
    package static let mostEvents: Int = Timeline.capacity

    private var splitter: LineSplitter = LineSplitter()
    private var reader: LineReader
    private var counter: LineCounter
    /// Whether the last file has a zero byte, as each file in UTF-16 has.
    package private(set) var hasZeroByte: Bool = false

    /// Creates an analyzer; `now` gives the year to times that have none.
    package init(_ options: Options, now: Timestamp) {
        (reader, counter) = (LineReader(now: now), LineCounter(options))
    }

    /// Begins a file; its name is the source of all lines that name none.
    package func begin(_ name: String) {
        splitter = LineSplitter()
        hasZeroByte = false
        counter.begin(name)
    }

    /// Reads the next bytes of the file.
    package func add(_ chunk: UnsafeRawBufferPointer) {
        if !hasZeroByte, let start = chunk.baseAddress { hasZeroByte = memchr(start, 0, chunk.count) != nil }
        Self.read(chunk, &splitter, &reader, &counter)
    }

    /// Ends the file, and returns how many of its lines are etcd's and how many cannot be read.
    @discardableResult
    package func end() -> (readable: Int64, unreadable: Int64) {
        splitter.finish { Self.read($0, &reader, &counter) }
        for _ in 0..<reader.finish() { counter.add(LineReader.Line(entry: .unreadable(.cut))) }
        return counter.end()
    }

    /// The result for all files that have ended.
    package var report: LogReport { counter.report }

    private static func read(
        _ text: UnsafeRawBufferPointer, _ splitter: inout LineSplitter, _ reader: inout LineReader,
        _ counter: inout LineCounter
    ) {
        splitter.add(text) { read($0, &reader, &counter) }
    }

    private static func read(_ line: UnsafeRawBufferPointer?, _ reader: inout LineReader, _ counter: inout LineCounter)
    {
        counter.lineNumber += 1
        guard let line else { return counter.add(LineReader.Line(entry: .unreadable(.tooLong))) }
        if let bytes = Bytes(line) { reader.read(bytes) { counter.add($0) } }
    }
}
