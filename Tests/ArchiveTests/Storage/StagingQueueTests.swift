import TestSupport
import Testing

@testable import Archive

@Suite(.timeLimit(.minutes(1)))
struct StagingQueueTests {
    @Test("Only bytes beyond the memory wait on disk, and all arrive in order")
    func order() async throws {
        try await withTemporaryDirectory { directory in
            let queue = try StagingQueue(scratch: directory, memoryLimit: 100)
            let file = try StagingFile(in: directory, owner: "test")
            var parts = [60, 50, 30, 20, 10].map { [UInt8](repeating: UInt8($0), count: $0) }
            for part in parts { try part.withUnsafeBytes { try queue.append($0) } }
            #expect(queue.spilledBytes == 70)

            async let drained: Void = queue.drain(into: file)
            try await eventually("the storage has caught up") { file.byteCount == 170 }
            parts.append([UInt8](repeating: 1, count: 90))
            try parts[5].withUnsafeBytes { try queue.append($0) }
            queue.finish()
            try await drained
            #expect(queue.spilledBytes == 70)
            #expect(try readFile(file.path) == Array(parts.joined()))
        }
    }
}
