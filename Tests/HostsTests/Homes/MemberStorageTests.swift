import Glibc
import Model
import System
import TestSupport
import Testing

@testable import Hosts

/// Data of members on another disk or in memory.
@Suite(.timeLimit(.minutes(5)))
struct MemberStorageTests {
    private static let versions = RealEtcd.Version.allCases.filter { $0.directory != nil }

    @Test("Each etcd starts with all tuning and with its log elsewhere", arguments: versions)
    func firstStart(version: RealEtcd.Version) async throws {
        var member = try MemberFixture(version: version)
        var tuning = ClusterTuning()
        (tuning.batchInterval, tuning.batchLimit, tuning.freelist) = (.milliseconds(50), 500, .array)
        (tuning.compactionBatchLimit, tuning.compactionPause) = (200, .milliseconds(20))
        (tuning.heartbeatInterval, tuning.electionTimeout) = (.milliseconds(20), .milliseconds(100))
        let first = try await ChildProcess.run(member.spec.binary, ["--version"]).output.split(separator: "\n").first
        member.spec.extraArguments = tuning.flags(for: String(first?.split(separator: " ").last ?? ""))
        #expect(member.spec.extraArguments.count >= 6)
        let disk = try disk(member)
        member.spec.walPath = disk
        try await withSupervisor { [member] supervisor, _ in
            await supervisor.ensureRunning(member.spec)
            try await member.waitUntilHealthy()
            #expect(member.directory.holdsData && MemberStorage(home: member.directory).layout.log == disk)
            #expect(try LocalFiles.treeSize(disk) > 1 << 20)
        }
    }

    @Test("The keys follow each change of the place, into quarantine and back")
    func moves() async throws {
        var member = try MemberFixture(home: nil)
        let (disk, storage) = (try disk(member), MemberStorage(home: member.directory))
        defer { try? storage.deleteParts() }
        member.spec.extraArguments = ["heartbeat-interval": "20", "election-timeout": "100"]
        let (supervisor, quarantine) = (MemberSupervisor(), Quarantine(root: try MemberDirectory(member.root.path)))
        let places: [(String?, StorageMedium?)] = [(nil, .memory), (disk, nil), (nil, .memory), (nil, nil)]
        for (index, place) in places.enumerated() {
            (member.spec.walPath, member.spec.medium) = place
            await supervisor.ensureRunning(member.spec)
            try await member.waitUntilHealthy()
            let keys = try await eventually("the keys are read", timeout: .seconds(120)) { [member] () -> String? in
                guard (try? await member.etcdctl("put", "key-\(index)", "v")) != nil else { return nil }
                return try? await member.etcdctl("get", "key", "--prefix", "--keys-only")
            }
            #expect(keys.split(separator: "\n").count == index + 1)
            #expect(storage.layout == MemberStorage.Layout(of: member.spec.spec))
            try await supervisor.stop(member.directory, force: true)
            guard index == 1 || index == 2 else { continue }
            let link = index == 1 ? "\(member.directory.dataPath)/member/wal" : member.directory.dataPath
            let outside = try #require(LocalFiles.target(ofLink: link))
            let entry = try #require(try quarantine.take(member.directory, reason: "test", actor: "test"))
            #expect(try MemberDirectory(entry.path).holdsData && !LocalFiles.isDirectory(LocalFiles.parent(outside)))
            try quarantine.giveBack(entry, to: member.directory, as: member.spec.identity)
        }
        #expect(try File.names(in: disk) == [])
    }

    @Test("A move that a crash has interrupted loses nothing", arguments: ["copied", "between", "linked", "lost"])
    func interrupted(stage: String) throws {
        let (member, storage, disk) = try filled()
        let (home, log) = (member.directory.path, "\(member.directory.dataPath)/member/wal")
        let copy = try #require(LocalFiles.target(ofLink: log))
        // The states of the move from the home to the disk, which has just been made.
        try LocalFiles.copyTree(log, to: "\(home)/former-wal")
        if stage == "copied" || stage == "between" { try File.move(log, to: "\(home)/moving-wal") }
        if stage == "copied" { try File.move("\(home)/former-wal", to: log) }
        if stage == "lost" { try File.removeTree(copy) }
        try storage.prepare(for: member.spec.spec)
        #expect(readTextFile("\(log)/0.wal") == "log" && storage.layout.log == disk)
        #expect(try File.names(in: disk)?.count == 1 && File.names(in: home) == ["data", "lodestone-member"])
    }

    @Test("A missing disk stops the member, and only an empty one counts as lost data")
    func missingDisk() throws {
        var (member, storage, disk) = try filled()
        try File.move(disk, to: "\(disk)-unmounted")
        member.spec.walPath = nil
        let problem = #expect(throws: NodeError.self) { try storage.prepare(for: member.spec.spec) }
        #expect(problem?.description.contains("is missing. Mount it") == true)
        try File.makeDirectory(disk)
        #expect(throws: NodeError.dataLost(directory: member.directory.path, member: member.spec.identity)) {
            try storage.prepare(for: member.spec.spec)
        }
        try File.move("\(disk)-unmounted", to: disk)
        member.spec.walPath = member.root.file("nowhere")
        #expect(throws: NodeError.self) { try storage.prepare(for: member.spec.spec) }
        #expect(member.directory.holdsData && !File.isDirectory(member.root.file("nowhere")))
    }

    @Test("A mount point does not get the log, because it still exists without its disk")
    func mountPoint() throws {
        var (member, storage, disk) = try filled()
        member.spec.walPath = "/dev/shm/."
        let problem = #expect(throws: NodeError.self) { try storage.prepare(for: member.spec.spec) }
        #expect(problem?.description.contains("is a mount point") == true)
        #expect(storage.layout.log == disk)
    }

    @Test("Deleting a home deletes its log, but deleting a copy of the home does not")
    func deletion() async throws {
        let (member, _, disk) = try filled()
        let (quarantine, copy) = (Quarantine(root: try MemberDirectory(member.root.path)), member.root.file("copy"))
        #expect(try await ChildProcess.run("/bin/cp", ["-a", member.directory.path, copy]).status == 0)
        try quarantine.destroy(MemberDirectory(copy))
        #expect(member.directory.holdsData)
        try quarantine.destroy(member.directory)
        #expect(try File.names(in: disk) == [])
    }

    private func disk(_ member: MemberFixture) throws -> String {
        try File.makeDirectory(member.root.file("disk"))
        return member.root.file("disk")
    }

    /// A home with files that stand for data, and whose log is on another disk.
    private func filled() throws -> (MemberFixture, MemberStorage, String) {
        var member = try MemberFixture()
        try member.directory.claim(for: member.spec.identity)
        for (file, text) in ["wal/0.wal": "log", "snap/db": "database"] {
            let path = "\(member.directory.dataPath)/member/\(file)"
            try File.makeDirectory(File.parent(path))
            try writeTextFile(path, text)
        }
        let (disk, storage) = (try disk(member), MemberStorage(home: member.directory))
        member.spec.walPath = disk
        try storage.prepare(for: member.spec.spec)
        return (member, storage, disk)
    }
}
