import Glibc
import TestSupport
import Testing

@testable import Archive

@Suite(.timeLimit(.minutes(10)), .enabled(if: Companions.hasRclone, "rclone is not installed"))
struct RcloneStorageTests {
    /// A storage in the remote `far`, which has these settings.
    static func storage(_ settings: String, path: String = "fleet", remote: String = "far", in directory: String) throws
        -> RcloneStorage
    {
        try writeTextFile("\(directory)/rclone.conf", "[far]\n\(settings)\n")
        let place = try RclonePlace(
            remote: remote, path: path, configuration: "\(directory)/rclone.conf",
            environment: ["PATH": "/usr/bin", "HOME": directory, "RCLONE_DRY_RUN": "true"])
        return RcloneStorage(place, stagingDirectory: "\(directory)/staging")
    }

    @Test("A remote with files keeps the contract of a storage")
    func conformance() async throws {
        try await withTemporaryDirectory { directory in
            var storage = try Self.storage("type = alias\nremote = \(directory)", in: directory)
            try await BackupStorageConformance(storage, manyObjects: Soak.rounds(1, long: 50)).run()
            try writeTextFile("\(directory)/fleet/.partial-rclone-1", "half")
            #expect(try await storage.list(below: ObjectKey([])).isEmpty)
            #expect(try await storage.removeLeftovers(below: ObjectKey([])) == 0)
            storage.foreignUploadAge = .zero
            #expect(try await storage.removeLeftovers(below: ObjectKey([])) == 1)
        }
    }

    @Test("An unknown remote, a server that is down and one that hangs are errors, not empty storages")
    func failures() async throws {
        try await withTemporaryDirectory { directory in
            func failure(_ storage: RcloneStorage) async -> ArchiveError? {
                await #expect(throws: ArchiveError.self) { try await storage.list(below: ObjectKey([])) }
            }
            let settings = "type = webdav\nurl = http://127.0.0.1:\(try FreePort.next())"
            let unknown = await failure(try Self.storage(settings, remote: "near", in: directory))
            #expect(unknown?.detail.contains("has no remote \"near\"") == true)
            var storage = try Self.storage(settings, in: directory)
            #expect(await failure(storage)?.detail.contains("connection refused") == true)
            // rclone waits forever for a configuration in a pipe.
            unlink("\(directory)/rclone.conf")
            mkfifo("\(directory)/rclone.conf", 0o600)
            storage.silence = .seconds(1)
            #expect(await failure(storage)?.detail.contains("no progress") == true)
        }
    }

    @Test("Errors repeat no secret of a URL, and only new bytes count as progress")
    func log() {
        var log = RcloneLog()
        let pieces = [
            "{\"stats\":{\"by", "tes\":5}}\n",
            "2026/01/01 10:00:00 Failed: GET https://me:secret@host/a?sig=secret ended\n",
            "{\"stats\":{\"bytes\":5}}\n",
        ]
        let progress = pieces.map { log.add(Array($0.utf8)) }
        #expect(progress == [false, true, false, false] && log.reason == "Failed: GET https://host/a ended")
    }
}
