import TestSupport
import Testing

@testable import Etcd

/// Reads a snapshot as a file and through its outline, and expects the same figures or the same error.
struct OutlineComparison {
    private struct Answers: Equatable {
        var summary: DatabaseSummary
        var hashes: SnapshotHashes
        var earlier: KeyspaceHash
        var checksums: [UInt32] = []

        init(_ outline: DatabaseOutline) throws {
            summary = try outline.summary(tombstones: .skipped)
            let middle = (max(1, summary.compactRevision ?? 1) + summary.revision) / 2
            hashes = try SnapshotHashes(of: outline, at: middle)
            earlier = try outline.hashAndKeys(at: middle, tombstones: .hashed, compacted: middle - 1).hash
            var found: [UInt32] = []
            try outline.forEachVersion(summary) { _, checksum, _ in found.append(checksum) }
            checksums = found
        }
    }

    private(set) var outlineSize = 0
    private(set) var isRefused = false

    @discardableResult
    init(_ snapshot: [UInt8], in directory: String, _ what: Comment) throws {
        let (wholePath, shortPath) = ("\(directory)/compared.db", "\(directory)/compared.outline")
        try writeFile(snapshot, to: wholePath)
        var bytes: [UInt8] = []
        var isEnding = false
        let kept = [0, 127, 128, 500][TestSeed.draw(0..<4)]
        let writer = OutlineWriter(keeping: { _, _ in kept }) {
            bytes.append(contentsOf: $0)
            if isEnding { try writeFile(bytes, to: shortPath) }
        }
        var rest = snapshot[...]
        while !rest.isEmpty {
            let count = [1, 79, 4096, 5000, 32_768][TestSeed.draw(0..<5)]
            try rest.prefix(count).withUnsafeBytes { try writer.write($0.bytes) }
            rest = rest.dropFirst(count)
        }
        isEnding = true
        let whole = Result { try Answers(DatabaseOutline(try DatabaseFile(path: wholePath))) }
        let short = Result { try Answers(try writer.finish(at: shortPath, named: wholePath)) }
        outlineSize = bytes.count
        #expect(bytes.count <= snapshot.count, what)
        switch (whole, short) {
        case (.success(let wanted), .success(let found)): #expect(found == wanted, what)
        case (.failure(let wanted as DatabaseError), .failure(let found as DatabaseError)):
            isRefused = true
            #expect(found.code == wanted.code && found.page == wanted.page, what)
            // An outline does not keep a wrong page number.
            #expect(found.detail == wanted.detail || wanted.detail.contains("has the page number"), what)
        default: Issue.record("\(what): the file gives \(whole), but its outline \(short)")
        }
    }
}
