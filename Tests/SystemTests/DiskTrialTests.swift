import System
import TestSupport
import Testing

struct DiskTrialTests {
    private let directory: TemporaryDirectory

    init() throws { directory = try TemporaryDirectory("disk", holdsMembers: false) }

    @Test("A trial stays within its size, and its file has no name while it is open")
    func size() throws {
        try writeTextFile(directory.file("wal"), "kept")
        let trial = try DiskTrial(in: directory.path)
        #expect(try trial.writeLog(upTo: 4 * DiskTrial.entrySize - 1, for: .seconds(3600)).syncs.count == 3)
        #expect(try File.entries(of: directory.path) == ["wal"])
        #expect(try trial.writeBulk(upTo: 1_500_000, for: .seconds(3600)).bytes == 1_048_576)
        #expect(readTextFile(directory.file("wal")) == "kept")
    }

    @Test("No write starts after the time limit")
    func time() throws {
        let trial = try DiskTrial(in: directory.path)
        #expect(try trial.writeLog(upTo: 1_048_576, for: .zero).syncs.isEmpty)
        #expect(try trial.writeBulk(upTo: 1_048_576, for: .zero).bytes == 0)
    }
}
