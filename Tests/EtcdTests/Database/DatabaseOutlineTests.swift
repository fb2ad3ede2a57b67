import TestSupport
import Testing

@testable import Etcd

/// `LiveDatabaseTests` and `SyntheticDatabaseTests` also compare each of their databases with its outline.
@Suite(.timeLimit(.minutes(10)))
struct DatabaseOutlineTests {
    @Test(
        "A checksum continues with that of further bytes as with the bytes",
        arguments: [0, 1, 2047, 2048, 2049, 1_500_000, 4 << 20, 9_999_999])
    func combined(count: Int) {
        var direct = CRC32C(continuing: UInt32(TestSeed.draw(0..<1 << 32)))
        var combined = direct
        [UInt8](repeating: 0xA7, count: count).withUnsafeBytes {
            direct.update($0)
            let print = MessagePrint(of: $0)
            combined.update(checksum: print.checksum, byteCount: print.byteCount)
        }
        #expect(combined == direct)
    }

    @Test(
        "An outline answers as its file with large values, reused pages, values that look like pages, and damage",
        arguments: RealEtcd.availableVersions)
    func equal(version: RealEtcd.Version) async throws {
        try await withRealEtcd(version: version) { etcd in
            let (client, directory) = (try etcd.client(timeout: .seconds(60)), etcd.scratchDirectory)
            func snapshot() async throws -> [UInt8] {
                var bytes: [UInt8] = []
                for try await piece in try await client.snapshot() { bytes += piece.bytes }
                return bytes
            }
            var random = TestSeed.generator()
            var sound = try await snapshot()
            try await client.put(Array("database".utf8), sound)
            for round in 0..<8 {
                for _ in 0..<8 {
                    let size = Int.random(in: 0...(Bool.random(using: &random) ? 200 : 20_000), using: &random)
                    let key = "key-\(Int.random(in: 0..<20, using: &random))"
                    try await client.put(Array(key.utf8), [UInt8](repeating: 7, count: size))
                }
                if round % 2 == 0 { try await client.compact(at: try await client.latestRevision(), isPhysical: true) }
                sound = try await snapshot()
                #expect(try !OutlineComparison(sound, in: directory, "round \(round)").isRefused)
            }
            var outcomes: Set<Bool> = []
            for number in 0..<Soak.rounds(150, long: 5000) {
                var changed = sound
                for _ in 0...(number % 3) { changed.withUnsafeMutableBytes { change($0, &random) } }
                outcomes.insert(try OutlineComparison(changed, in: directory, "change \(number)").isRefused)
            }
            #expect(outcomes == [true, false])
            for other in [Array(sound.dropLast(4096)), sound + sound.prefix(4096), Array(sound.dropFirst(512))] {
                #expect(try OutlineComparison(other, in: directory, "\(other.count) bytes").isRefused)
            }

            try await client.put(Array("large".utf8), Array("k8s:enc:".utf8) + [UInt8](repeating: 1, count: 1_400_000))
            try await etcd.etcdctl("defrag")
            let large = try OutlineComparison(try await snapshot(), in: directory, "a large value")
            #expect(!large.isRefused && large.outlineSize < 140_000)
        }
    }

    private func change(_ bytes: UnsafeMutableRawBufferPointer, _ random: inout SeededRandom) {
        let pages = 0..<bytes.count / 4096
        let heads = pages.filter { bytes.loadUnaligned(fromByteOffset: $0 * 4096, as: Int.self) == $0 }
        let head = (heads.randomElement(using: &random) ?? 0) * 4096
        let other = Int.random(in: pages, using: &random)
        switch Int.random(in: 0..<6, using: &random) {
        case 0, 1:
            // A page with the right number appears in a value, in free space, or in place of another.
            UnsafeMutableRawBufferPointer(rebasing: bytes[(other * 4096)...])
                .copyMemory(from: UnsafeRawBufferPointer(rebasing: bytes[head..<head + 4096]))
            bytes.storeBytes(of: other, toByteOffset: other * 4096, as: Int.self)
        case 2:
            // The number of overflow pages.
            bytes[head + 12] = UInt8.random(in: 0..<30, using: &random)
        case 3:
            // The first child of a branch.
            let branch = heads.filter { bytes[$0 * 4096 + 8] == 1 }.randomElement(using: &random) ?? 0
            bytes.storeBytes(of: other, toByteOffset: branch * 4096 + 24, as: Int.self)
        default:
            let reach = [16, 128, 4096].randomElement(using: &random) ?? 1
            bytes[head + Int.random(in: 0..<reach, using: &random)] ^= 1 << UInt8.random(in: 0..<8, using: &random)
        }
    }
}
