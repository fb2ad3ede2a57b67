import TestSupport
import Testing

@testable import Etcd

/// Changes of a database file in place.
struct AppendedDatabaseTests {
    private static func change(_ revision: Int64) -> RevisionChange {
        var pair = KeyValue(key: Array("key-\(revision)".utf8))
        // Each record fills a leaf, so few records make a tree of three levels.
        pair.value = [UInt8](repeating: 7, count: 3_900)
        (pair.createRevision, pair.modRevision, pair.version) = (revision, revision, 1)
        return RevisionChange(revision: revision, events: [WatchEvent(kind: .put, keyValue: pair)])
    }

    /// Writes a database with the revisions from 2 on.
    private static func write(through last: Int64, to path: String) throws {
        let output = try PageOutput(path: "\(path).empty")
        var (keys, meta) = (BucketWriter(output), BucketWriter(output))
        _ = try output.finish(
            buckets: ["key": .tree(try keys.finish()), "meta": .tree(try meta.finish())], isSnapshot: true)
        var replay = try DatabaseReplay(of: try DatabaseFile(path: "\(path).empty"), at: last, to: path)
        for revision in stride(from: 2, through: last, by: 1) { try replay.add(change(revision)) }
        _ = try replay.finish()
    }

    /// The fewest children of a branch below a page.
    private static func fewestChildren(below id: UInt64, in file: DatabaseFile) throws -> Int {
        let reader = file.makeReader()
        let page = try reader.page(id)
        guard page.header.kind == .branch else { return .max }
        var children: [UInt64] = []
        try page.forEachEntry(fault: { reader.damage(id, $0) }, { children.append($0.element.child) })
        return try children.map { try fewestChildren(below: $0, in: file) }.reduce(children.count, min)
    }

    // A branch has room for 123 children.
    @Test(
        "Appended changes give the database that a copy gives, and no branch has a single child",
        arguments: [(1, 3), (2, 3), (3, 125), (124, 125), (125, 126), (126, 400)] as [(Int64, Int64)])
    func appended(base: Int64, last: Int64) throws {
        let directory = try TemporaryDirectory("appended")
        let (path, whole) = (directory.file("db"), directory.file("whole"))
        try Self.write(through: base, to: path)
        try Self.write(through: last, to: whole)
        let file = try DatabaseFile(path: path)
        var replay = try DatabaseReplay(appendingTo: file, file.summary(), through: last)
        for revision in (base + 1)...last { try replay.add(Self.change(revision)) }
        #expect(try replay.finish() == DatabaseFile(path: path).verifyTrailer())
        let (appended, copied) = (try DatabaseFile(path: path), try DatabaseFile(path: whole))
        #expect(try appended.summary().hash == copied.summary().hash)
        for file in [appended, copied] {
            let list = try BucketList(of: file)
            #expect(try list.latestRevision() == last)
            let root: UInt64? = if case .tree(let page) = list.roots["key"] { page } else { nil }
            #expect(try Self.fewestChildren(below: try #require(root), in: file) > 1)
        }

        var content = try SystemContent(of: appended)
        content.compact(at: last + 50)
        try content.write(into: path)
        let raised = try DatabaseFile(path: path)
        #expect(try raised.trailer == nil && BucketList(of: raised).latestRevision() == last + 50)
        #expect(try raised.summary().liveKeys == Int(last) - 1)
    }
}
