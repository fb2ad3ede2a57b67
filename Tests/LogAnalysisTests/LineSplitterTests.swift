import Testing

@testable import LogAnalysis

@Suite struct LineSplitterTests {
    private func lines(of text: String, inChunksOf size: Int) -> [String?] {
        var (splitter, lines) = (LineSplitter(), [String?]())
        let take = { (line: UnsafeRawBufferPointer?) in lines.append(line.map { String(decoding: $0, as: UTF8.self) }) }
        Array(text.utf8).withUnsafeBytes { bytes in
            for start in stride(from: 0, to: bytes.count, by: size) {
                splitter.add(UnsafeRawBufferPointer(rebasing: bytes[start..<min(start + size, bytes.count)]), take)
            }
        }
        splitter.finish(take)
        return lines
    }

    @Test(arguments: [1, 2, 3, 100]) func theSizeOfChunksChangesNoLine(size: Int) {
        #expect(lines(of: "one\n\ntwo\nrest", inChunksOf: size) == ["one", "", "two", "rest"])
    }

    @Test(arguments: [4096, 4 << 20]) func aLineAboveTheLimitIsOnlyCounted(size: Int) {
        let long = String(repeating: "x", count: LineSplitter.longest + 1)
        #expect(lines(of: "a\n\(long)\nb\n\(long)", inChunksOf: size) == ["a", nil, "b", nil])
    }
}
