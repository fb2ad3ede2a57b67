import Glibc
import System
import TestSupport
import Testing

@testable import Archive

@Suite("Staging files of several writers", .timeLimit(.minutes(10)))
struct StagingFileTests {
    @Test("A new file is given up if another writer has locked or deleted it as a leftover")
    func takenForLeftover() async throws {
        try await withTemporaryDirectory { directory in
            let storage = try DirectoryStorage(path: directory, owner: "me")
            let path = "\(directory)/.partial-me-new"
            let first = try File.open(path, O_RDWR | O_CREAT)
            defer { close(first) }
            try withExtendedLifetime(FileLock(path)) { #expect(!StagingFile.lock(first, at: path)) }
            #expect(try await storage.removeLeftovers(below: ObjectKey([])) == 1)
            #expect(!StagingFile.lock(first, at: path))

            let second = try File.open(path, O_RDWR | O_CREAT)
            defer { close(second) }
            #expect(StagingFile.lock(second, at: path))
            #expect(try await storage.removeLeftovers(below: ObjectKey([])) == 0)
        }
    }

    @Test("A path through a broken link is not blamed on another writer")
    func brokenLink() async throws {
        try await withTemporaryDirectory { directory in
            try #require(symlink("\(directory)/gone", "\(directory)/link") == 0)
            let storage = try DirectoryStorage(path: "\(directory)/link")
            let error = await #expect(throws: ArchiveError.self) { try await storage.stage(ObjectKey(["a", "b"])) }
            #expect(error?.description.contains("link/a: creating a directory failed") == true)
        }
    }
}
