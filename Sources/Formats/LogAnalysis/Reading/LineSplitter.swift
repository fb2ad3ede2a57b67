import Glibc

/// Cuts a stream into lines, and copies only the lines that cross the end of a chunk.
struct LineSplitter {
    /// The length in bytes of the longest line that is read; longer ones are only counted.
    static let longest: Int = 1 << 20

    /// The beginning of a line whose end is in a later chunk.
    private var rest: [UInt8] = []
    private var isTooLong: Bool = false
    /// The line feed, or the carriage return in a file that has only these; nil before the end of the first line.
    private var separator: UInt8?

    /// Whether no line has begun.
    var isBetweenLines: Bool { rest.isEmpty && !isTooLong }

    /// Hands on each line that is complete now, without its line feed; nil stands for a line that is too long.
    mutating func add(_ chunk: UnsafeRawBufferPointer, _ take: (UnsafeRawBufferPointer?) -> Void) {
        guard var start = chunk.baseAddress else { return }
        let end = start + chunk.count
        separator = separator ?? [0x0A, 0x0D].first { memchr(start, Int32($0), chunk.count) != nil }
        let separator = Int32(separator ?? 0x0A)
        while start < end, let feed = memchr(start, separator, end - start).map({ UnsafeRawPointer($0) }) {
            let line = UnsafeRawBufferPointer(start: start, count: feed - start)
            if isBetweenLines {
                take(line.count > Self.longest ? nil : line)
            } else {
                keep(line)
                finish(take)
            }
            start = feed + 1
        }
        keep(UnsafeRawBufferPointer(start: start, count: end - start))
    }

    /// Hands on the last line, which has no line feed.
    mutating func finish(_ take: (UnsafeRawBufferPointer?) -> Void) {
        if isTooLong {
            take(nil)
        } else if !rest.isEmpty {
            rest.withUnsafeBytes { take($0) }
        }
        rest.removeAll(keepingCapacity: true)
        isTooLong = false
    }

    /// Adds bytes to the line that has begun.
    mutating func keep(_ part: UnsafeRawBufferPointer) {
        isTooLong = isTooLong || rest.count + part.count > Self.longest
        if !isTooLong { rest.append(contentsOf: part) }
    }
}
