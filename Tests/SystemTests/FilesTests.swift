import Glibc
import System
import TestSupport
import Testing
import Threads

struct FilesTests {
    private let directory: TemporaryDirectory

    init() throws { directory = try TemporaryDirectory("files") }

    private func mode(_ path: String) -> UInt32? {
        var status = stat()
        return stat(path, &status) == 0 ? status.st_mode & 0o777 : nil
    }

    @Test("Paced writing keeps all bytes, asks the disk once for each portion, and passes its error on")
    func paced() throws {
        let path = "\(directory.path)/large"
        let descriptor = try File.open(path, O_WRONLY | O_CREAT)
        defer { close(descriptor) }
        let pieces = [1, 2].map { [UInt8](repeating: $0, count: 5 << 20) }
        for (index, piece) in pieces.enumerated() {
            #expect(piece.withUnsafeBytes { PacedWriting.write($0, to: descriptor, at: index * piece.count) } == 0)
        }
        let (found, expected) = (try readFile(path), pieces[0] + pieces[1])
        let isSame = found.count == expected.count && memcmp(found, expected, found.count) == 0
        #expect(isSame)
        #expect(PacedWriting.pace(-1, after: 0..<PacedWriting.portion - 1) == 0)
        #expect(PacedWriting.pace(-1, after: 1..<PacedWriting.portion) == EBADF)
    }

    @Test(
        "The parent of a path",
        arguments: [("/a/b", "/a"), ("/a", "/"), ("/", "/"), ("a/b", "a"), ("a", ".")])
    func parent(path: String, expected: String) {
        #expect(File.parent(path) == expected)
    }

    @Test(
        "A part of a file is read from an offset up to a limit",
        arguments: [(0, Int.max, 40_000), (0, 5, 5), (39_990, 100, 10), (1, 20_000, 20_000), (40_000, 1, 0), (0, 0, 0)])
    func read(offset: Int, limit: Int, count: Int) throws {
        let (path, bytes) = (directory.file("a"), (0..<40_000).map { UInt8($0 % 251) })
        try File.append(bytes, to: path)
        #expect(try File.read(path, from: offset, upTo: limit) == Array(bytes[offset..<offset + count]))
    }

    @Test("What is missing is nil; what cannot be read is an error that names call and path")
    func missing() throws {
        #expect(try File.read(directory.file("none")) == nil)
        #expect(try File.names(in: directory.file("none")) == nil)
        #expect(throws: SystemError.system(call: "read", path: directory.path, code: EISDIR)) {
            try File.read(directory.path)
        }
        #expect(throws: SystemError.system(call: "opendir", path: directory.file("none"), code: ENOENT)) {
            try File.entries(of: directory.file("none"))
        }
    }

    @Test("Threads that replace one file at the same time all succeed, and it always has the bytes of one")
    func replaceTogether() async throws {
        let path = directory.file("a")
        let contents = (1...4).map { [UInt8](repeating: UInt8($0), count: $0 * 5000) }
        try await withThrowingTaskGroup { group in
            for bytes in contents {
                group.addTask {
                    try await BlockingTask.run {
                        for _ in 0..<25 {
                            try File.replace(path, with: bytes)
                            let found = try File.read(path) ?? []
                            guard contents.contains(found) else { throw TestSupportError("a mixture was read") }
                        }
                    }
                }
            }
            try await group.waitForAll()
        }
        #expect(try File.names(in: directory.path) == ["a"])
    }

    @Test("A file has exactly the new content and is private", arguments: ["", "x", "longer than before"])
    func replace(text: String) throws {
        let (replaced, overwritten) = (directory.file("a"), directory.file("b"))
        for text in ["before", text] {
            try File.replace(replaced, with: Array(text.utf8))
            try File.overwrite(overwritten, with: Array(text.utf8), flags: O_CREAT)
        }
        #expect(readTextFile(replaced) == text && readTextFile(overwritten) == text)
        #expect(mode(replaced) == 0o600 && mode(overwritten) == 0o600)
        #expect(try File.names(in: directory.path) == ["a", "b"])
    }

    @Test("A failed replacement keeps the old content and removes only its own draft")
    func failedReplacement() throws {
        let (path, draft) = (directory.file("a"), directory.file("draft"))
        try writeTextFile(path, "old")
        let full = SystemError.system(call: "prepare", path: draft, code: ENOSPC)
        #expect(throws: full) {
            try File.write([1], through: draft, to: path) { (_) throws(SystemError) in throw full }
        }
        #expect(throws: SystemError.system(call: "rename to \(path)/b", path: draft, code: ENOTDIR)) {
            try File.write([1], through: draft, to: "\(path)/b")
        }
        #expect(try File.names(in: directory.path) == ["a"])
        try writeTextFile(draft, "another's")
        #expect(throws: SystemError.system(call: "open", path: draft, code: EEXIST)) {
            try File.write([1], through: draft, to: path, flags: O_EXCL)
        }
        #expect(readTextFile(path) == "old" && readTextFile(draft) == "another's")
    }

    @Test("Bytes are written and read at an offset")
    func offsets() throws {
        let path = directory.file("a")
        let descriptor = try File.open(path, O_RDWR | O_CREAT)
        defer { close(descriptor) }
        try File.write([1, 2, 3, 4], to: descriptor, path)
        try File.write([9], to: descriptor, path, at: 2)
        var bytes = [UInt8](repeating: 0, count: 5)
        let count = try bytes.withUnsafeMutableBytes { try File.read(descriptor, path, into: $0, at: 1) }
        #expect(count == 3 && bytes == [2, 9, 4, 0, 0])
        #expect(throws: SystemError.system(call: "write", path: path, code: EBADF)) {
            try File.write([1], to: -1, path)
        }
    }

    @Test("Directories are private, and removing a tree leaves the targets of its links")
    func trees() throws {
        try File.makeDirectory(directory.file("a/b"))
        #expect(mode(directory.file("a")) == 0o700 && mode(directory.file("a/b")) == 0o700)
        try File.makeDirectory(directory.file("kept"))
        try File.append([1], to: directory.file("kept/file"))
        #expect(symlink(directory.file("kept"), directory.file("a/b/link")) == 0)
        try File.rename(directory.file("a"), to: directory.file("c"))
        try File.removeTree(directory.file("c"))
        #expect(try File.names(in: directory.path) == ["kept"])
        #expect(File.size(directory.file("kept/file")) == 1)
    }

    @Test("A lock excludes others until its object ends")
    func lock() throws {
        let path = directory.file("lock")
        do {
            let lock = try FileLock(path)
            defer { withExtendedLifetime(lock) {} }
            #expect(throws: SystemError.system(call: "flock", path: path, code: EWOULDBLOCK)) { try FileLock(path) }
        }
        _ = try FileLock(path)
    }
}
