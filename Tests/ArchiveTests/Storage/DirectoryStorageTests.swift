import Archive
import Glibc
import TestSupport
import Testing

@Suite(.timeLimit(.minutes(10)))
struct DirectoryStorageTests {
    @Test("A directory passes the conformance tests of storages")
    func conformance() async throws {
        try await withTemporaryDirectory { directory in
            let storage = try DirectoryStorage(path: "\(directory)/not/yet/there")
            try await BackupStorageConformance(storage).run()
            #expect(tree("\(directory)/not/yet/there").isEmpty)
        }
    }

    @Test("A storage in memory passes the conformance tests of storages")
    func memory() async throws {
        let storage = try MemoryStorage()
        try await BackupStorageConformance(storage).run()
        #expect(storage.stagedFiles.isEmpty)
    }

    @Test("Only the owner can access the files and directories")
    func modes() async throws {
        try await withTemporaryDirectory { directory in
            let storage = try DirectoryStorage(path: directory)
            try await BackupStorageConformance(storage).write([1], to: try ObjectKey(["a", "b"]))
            var status = stat()
            #expect(stat("\(directory)/a/b", &status) == 0 && status.st_mode & 0o777 == 0o600)
            #expect(stat("\(directory)/a", &status) == 0 && status.st_mode & 0o777 == 0o700)
        }
    }

    @Test(
        "Names that could leave the directory or be hidden in it are rejected",
        arguments: [
            [""], [".."], [".hidden"], ["a/b"], ["a", ""], ["ü"], ["a b"], [String(repeating: "x", count: 201)],
        ])
    func names(components: [String]) {
        let error = #expect(throws: ArchiveError.self) { try ObjectKey(components) }
        #expect(error?.code == .invalidName)
    }

    @Test("A path that is not absolute or contains .. is rejected", arguments: ["backups", "", "/a/../b"])
    func paths(path: String) {
        let error = #expect(throws: ArchiveError.self) { try DirectoryStorage(path: path) }
        #expect(error?.code == .invalidName)
    }

    @Test("Leftovers of interrupted writers on this machine are deleted, and files of active writers are kept")
    func leftovers() async throws {
        try await withTemporaryDirectory { directory in
            let mine = try DirectoryStorage(path: directory, owner: "me")
            let key = try ObjectKey(["a", "b", "object"])
            let working = try await mine.stage(key)
            try writeFile([1], to: "\(directory)/a/b/.partial-me-dead")
            try writeFile([1], to: "\(directory)/a/b/.partial-them-young")
            try writeFile([1], to: "\(directory)/a/b/.partial-them-old")
            var old = [timespec(tv_sec: 1_000_000, tv_nsec: 0), timespec(tv_sec: 1_000_000, tv_nsec: 0)]
            #expect(utimensat(AT_FDCWD, "\(directory)/a/b/.partial-them-old", &old, 0) == 0)

            #expect(try await mine.list(below: try ObjectKey([])).isEmpty)
            #expect(try await mine.removeLeftovers(below: try ObjectKey(["a"])) == 2)
            #expect(directoryEntries("\(directory)/a/b").filter { $0.contains("them") } == [".partial-them-young"])
            #expect(access(working.path, F_OK) == 0)
            working.discard()
            #expect(try await mine.removeLeftovers(below: try ObjectKey([])) == 0)
        }
    }

    @Test("A released staging file is deleted together with its empty directories")
    func letGo() async throws {
        try await withTemporaryDirectory { directory in
            let storage = try DirectoryStorage(path: directory)
            do { _ = try await storage.stage(try ObjectKey(["a", "b", "object"])) }
            #expect(directoryEntries(directory).isEmpty)
        }
    }

    @Test("An error for a directory without write permission contains the reason")
    func unwritable() async throws {
        let storage = try DirectoryStorage(path: "/proc/none")
        let error = await #expect(throws: ArchiveError.self) { try await storage.stage(try ObjectKey(["a"])) }
        #expect(error?.description.contains("/proc/none") == true)
    }
}
