import Glibc
import System
import TestSupport
import Testing

@testable import Hosts

@Suite("Home directories of members")
struct MemberDirectoryTests {
    private let root: TemporaryDirectory
    private let identity = MemberIdentity(cluster: "team/orders", clusterUID: "u1", incarnation: "i1", member: "m0")

    init() throws {
        root = try TemporaryDirectory("home")
    }

    private func home(_ name: String = "m0") throws -> MemberDirectory { try MemberDirectory(root.file(name)) }

    private func putData(_ home: MemberDirectory) throws {
        try LocalFiles.makeDirectory("\(home.dataPath)/member/wal")
        try LocalFiles.makeDirectory("\(home.dataPath)/member/snap")
        try writeTextFile("\(home.dataPath)/member/wal/0.wal", "log")
        try writeTextFile("\(home.dataPath)/member/snap/db", "database")
    }

    @Test("A new home gets a marker with its owner, and only its user can read it")
    func claims() throws {
        let home = try home("deep/er/m0")
        try home.claim(for: identity)
        try home.claim(for: identity)
        #expect(try home.owner() == identity)
        var status = stat()
        #expect(stat(home.path, &status) == 0 && status.st_mode & 0o777 == 0o700)
    }

    @Test("Another member, cluster or incarnation cannot claim a home")
    func refusesForeign() throws {
        let home = try home()
        try home.claim(for: identity)
        for change in [\MemberIdentity.clusterUID, \.incarnation, \.member, \.cluster] {
            var other = identity
            other[keyPath: change] += "x"
            let error = #expect(throws: NodeError.self) { try home.claim(for: other) }
            #expect(error == .foreignData(directory: home.path, wanted: other, found: identity))
        }
        #expect(try home.owner() == identity)
    }

    @Test("A copy of a home is rejected as long as the original exists; a moved home is accepted")
    func refusesCopies() throws {
        let (home, copy) = (try home(), try home("copy"))
        let addresses = MemberAddresses(client: "http://127.0.0.1:1", peer: "http://127.0.0.1:2")
        try home.claim(for: identity, at: addresses)
        #expect(home.addresses == addresses)
        try LocalFiles.makeDirectory(copy.path)
        try writeTextFile(copy.markerPath, try #require(readTextFile(home.markerPath)))
        let error = #expect(throws: NodeError.self) { try copy.claim(for: identity) }
        #expect(error == .copiedData(directory: copy.path, original: home.path, member: identity))
        // A symbolic link leads to the same home.
        symlink(home.path, root.file("link"))
        try self.home("link").claim(for: identity)
        try home.claim(for: identity)

        try LocalFiles.rename(home.path, to: root.file("old"))
        try copy.claim(for: identity)
        #expect(readTextFile(copy.markerPath)?.contains("home=\(copy.path)\n") == true)
    }

    @Test("A home is handed over only to a new record of the same cluster, incarnation and member")
    func handsOver() throws {
        let home = try home()
        try home.claim(for: identity)
        for change in [\MemberIdentity.incarnation, \.member, \.cluster] {
            var other = identity
            other.clusterUID = "u2"
            other[keyPath: change] += "x"
            try home.handOver(to: other)
            #expect(try home.owner() == identity)
        }
        try putData(home)
        var heir = identity
        heir.clusterUID = "u2"
        try home.handOver(to: heir)
        #expect(try home.owner() == heir && home.hasHeldData)
        try home.claim(for: heir)
        let missing = try self.home("missing")
        try missing.handOver(to: heir)
        #expect(!LocalFiles.isDirectory(missing.path))
    }

    @Test("Only one controller can lock a data root, whatever its path")
    func locksRoot() throws {
        let home = try home("members")
        let lock = try DataRootLock(home)
        symlink(home.path, root.file("other"))
        let error = #expect(throws: NodeError.self) { try DataRootLock(try self.home("other")) }
        #expect(error == .rootInUse(directory: root.file("other")))
        withExtendedLifetime(lock) {}
    }

    @Test("A home with a damaged marker cannot be claimed")
    func refusesDamaged() throws {
        let home = try home()
        try home.claim(for: identity)
        try writeTextFile(home.markerPath, "")
        #expect(throws: NodeError.self) { try home.claim(for: identity) }
    }

    @Test("A directory with files but no marker is rejected, except if it contains only an unfinished marker")
    func refusesUnmarked() throws {
        let home = try home()
        try LocalFiles.makeDirectory(home.path)
        try writeTextFile("\(home.markerPath).new", "half a mark")
        try home.claim(for: identity)
        unlink(home.markerPath)
        try writeTextFile("\(home.path)/precious", "x")
        let error = #expect(throws: NodeError.self) { try home.claim(for: identity) }
        #expect(error == .unmarkedData(directory: home.path))
        #expect(readTextFile("\(home.path)/precious") == "x")
    }

    @Test("Lost data is detected: the whole data directory, the log or the database")
    func noticesLoss() throws {
        let home = try home()
        try home.claim(for: identity)
        try home.markDataHeld()
        try home.checkDataKept(by: identity, mustHoldData: false)
        try putData(home)
        try home.markDataHeld()
        try home.checkDataKept(by: identity, mustHoldData: true)
        for victim in ["member/wal/0.wal", "member/snap/db", ""] {
            try LocalFiles.removeTree("\(home.dataPath)/\(victim)")
            let error = #expect(throws: NodeError.self) { try home.checkDataKept(by: identity, mustHoldData: false) }
            #expect(error == .dataLost(directory: home.path, member: identity))
            try putData(home)
        }
        try home.checkDataKept(by: identity, mustHoldData: false)
    }

    @Test("Lost data is also detected without a marker, if the record shows that the member had data")
    func noticesLossOfAll() throws {
        let home = try home()
        try home.claim(for: identity)
        #expect(throws: NodeError.self) { try home.checkDataKept(by: identity, mustHoldData: true) }
    }

    @Test("Only one process can hold the start lock")
    func locks() throws {
        let home = try home()
        try home.claim(for: identity)
        do {
            let lock = try StartLock(home)
            let error = #expect(throws: NodeError.self) { try StartLock(home) }
            #expect(error == .locked(directory: home.path))
            withExtendedLifetime(lock) {}
        }
        _ = try StartLock(home)
    }

    @Test("A key=value file stores any text", arguments: ["", "a=b", "two\nlines", "back\\slash\\n", "ünï\r\n"])
    func keyValueText(value: String) {
        var text = KeyValueText()
        text["key"] = value
        #expect(KeyValueText(text.bytes(comment: "A comment=not a value.")) == text)
    }

    @Test("A large log is rotated, and three old files are kept")
    func rotatesLogs() throws {
        let log = MemberLog(path: root.file("etcd.log"))
        for run in 1...6 {
            try writeTextFile(log.path, "run \(run)\n")
            try log.rotate(limit: 3)
        }
        #expect(directoryEntries(root.path) == ["etcd.log.1", "etcd.log.2", "etcd.log.3"])
        #expect(readTextFile(root.file("etcd.log.1")) == "run 6\n")
        try writeTextFile(log.path, "old\nnew\n")
        #expect(log.lines(since: 4) == ["new"])
        #expect(log.lines(since: 400) == ["old", "new"])
    }

    @Test("A log is rotated under its writer, and a reader gets each line once", arguments: [0, 10, 300_000])
    func rotatesOpenLogs(unread: Int) throws {
        let log = MemberLog(path: root.file("etcd.log"))
        let writer: Int32 = try LocalFiles.open(log.path, O_WRONLY | O_CREAT | O_APPEND)
        defer { close(writer) }
        let old: [UInt8] = Array((0..<1000).map { "\($0)" + String(repeating: "x", count: 999) + "\n" }.joined().utf8)
        let new: [UInt8] = Array("new\n".utf8)
        try LocalFiles.write(old, to: writer, log.path)
        try log.rotateInPlace()
        #expect(log.size == old.count)
        try log.rotateInPlace(limit: 500_000)
        try LocalFiles.write(new, to: writer, log.path)
        #expect(log.size < 300_000)
        #expect(log.lines(since: old.count).last == "new")
        let isWhole: Bool = try log.part(from: nil, limit: 2 << 20).bytes == old + new
        #expect(isWhole)
        var followed: [UInt8] = Array(old.dropLast(unread))
        var position: Int = followed.count
        for _ in 0..<10 {
            let part = try log.part(from: position, limit: 50_000)
            followed += part.bytes
            position = part.end
        }
        let isFollowed: Bool = followed == old + new
        #expect(isFollowed)
    }

    @Test("Only the end of a huge log is kept")
    func cutsHugeLogs() throws {
        let log = MemberLog(path: root.file("etcd.log"))
        try writeTextFile(log.path, "")
        #expect(truncate(log.path, 1 << 30) == 0)
        try log.rotateInPlace(limit: 200_000)
        let kept: Int = log.size + MemberLog(path: root.file("etcd.log.1")).size
        #expect(kept == 600_000 + MemberLog.window)
    }
}
