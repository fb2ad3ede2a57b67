import Model
import Testing

@testable import Etcd
@testable import Transport

struct WatchMessageReaderTests {
    /// The frame of a message with so many events in each revision from 1 on.
    private func frame(_ counts: [Int], isFragment: Bool = false) -> [UInt8] {
        var writer = ProtobufWriter()
        writer.message(1) { $0.int64(3, 99) }
        writer.int64(2, 4)
        writer.bool(7, isFragment)
        for (index, count) in counts.enumerated() {
            for number in 0..<count {
                writer.message(11) { event in
                    event.message(2) { pair in
                        pair.string(1, "k\(number)")
                        pair.int64(3, Int64(index + 1))
                        pair.bytes(5, [UInt8](repeating: 1, count: number * 37 % 300))
                    }
                }
            }
        }
        return [0] + withUnsafeBytes(of: UInt32(writer.count).bigEndian, Array.init) + writer.bytes
    }

    private func read(_ bytes: [UInt8], partSize: Int) throws -> [WatchMessage] {
        var frames = GRPCFrameReader(partSize: partSize)
        var parts: [GRPCMessage] = []
        try bytes.withUnsafeBytes { try frames.read($0) { parts.append($0) } }
        #expect(frames.isAtBoundary)
        #expect(parts.allSatisfy { $0.byteCount <= partSize })
        var reader = WatchMessageReader()
        return try parts.compactMap { try reader.read($0) }
    }

    @Test("Parts of any size give whole revisions, each once", arguments: [1, 2, 7, 100, 301, 4096, 1 << 20])
    func parts(_ size: Int) throws {
        let counts = [1, 40, 1, 1, 13]
        let messages = try read(frame(counts) + frame([]), partSize: size)
        #expect(messages.allSatisfy { $0.watchID == 4 && $0.header.revision == 99 })
        #expect(messages.map(\.isFragment).suffix(2) == [false, false])
        #expect(messages.dropLast(2).allSatisfy { $0.isFragment })
        var assembler = WatchAssembler(startingAt: 1)
        let batches = messages.compactMap { assembler.add($0) }
        let expected = counts.enumerated().flatMap { index, count in (0..<count).map { "k\($0)@\(index + 1)" } }
        #expect(batches.flatMap(\.summary) == expected)
        let revisions = batches.flatMap { Set($0.events.map(\.keyValue.modRevision)) }
        #expect(revisions.sorted() == [1, 2, 3, 4, 5])
    }

    @Test("The last part of a member's fragment stays a fragment")
    func fragment() throws {
        #expect(try read(frame([9], isFragment: true), partSize: 50).map(\.isFragment).last == true)
    }

    @Test("A message that ends inside an event is an error")
    func truncated() {
        let body = Array(frame([9]).dropFirst(5).dropLast())
        let bytes = [0] + withUnsafeBytes(of: UInt32(body.count).bigEndian, Array.init) + body
        #expect(throws: ProtobufError.self) { try read(bytes, partSize: 50) }
    }

    @Test("The limit of silence doubles from the second silent connection on, until one works")
    func patience() {
        var patience = WatchPatience(usual: .seconds(30))
        var limits: [Duration] = []
        for _ in 0..<3 {
            patience.noteMessage(hasChanges: false, age: .seconds(1))
            patience.noteSilence()
            limits.append(patience.limit)
        }
        #expect(limits == [.seconds(30), .seconds(60), .seconds(120)])
        var idle = patience
        idle.noteMessage(hasChanges: false, age: .seconds(121))
        patience.noteMessage(hasChanges: true, age: .seconds(1))
        #expect([idle, patience].allSatisfy { $0.limit == .seconds(30) && !$0.isRetrying })
    }
}
