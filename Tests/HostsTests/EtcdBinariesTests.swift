import Glibc
import Hosts
import TestSupport
import Testing

@Suite("Finding etcd by version", .timeLimit(.minutes(5)))
struct EtcdBinariesTests {
    private let root: TemporaryDirectory

    init() throws {
        root = try TemporaryDirectory("binaries")
    }

    /// Installs a script that prints this etcd version and counts how often it runs.
    private func install(_ place: String, version: String) throws {
        let path = root.file(place)
        let parent = path.split(separator: "/").dropLast().joined(separator: "/")
        mkdir("/\(parent)", 0o755)
        try writeTextFile(
            path,
            "#!/bin/sh\necho run >> \(root.file("runs"))\necho 'etcd Version: \(version)'\necho 'Git SHA: x'\n",
            mode: 0o755)
    }

    private var runs: Int { (readTextFile(root.file("runs")) ?? "").split(separator: "\n").count }

    @Test("An exact version is found in every directory layout; a minor version gives its newest patch version")
    func finds() async throws {
        try install("3.5.9/etcd", version: "3.5.9")
        try install("etcd-3.5.10/etcd", version: "3.5.10")
        try install("other/etcd", version: "3.50.1")
        let real = try #require(RealEtcd.Version.v3_4.directory)
        let binaries = EtcdBinaries(directories: [root.path, real])
        #expect(try await binaries.find("3.5.9").path == root.file("3.5.9/etcd"))
        #expect(try await binaries.find("3.5") == EtcdBinary(path: root.file("etcd-3.5.10/etcd"), version: "3.5.10"))
        #expect(try await binaries.find("3.4.23").path == "\(real)/etcd")
        #expect(runs == 3)
    }

    @Test("The directories of the PATH are searched, but not their subdirectories")
    func path() async throws {
        try install("tools/etcd", version: "3.5.9")
        try install("tools/old/etcd", version: "3.5.8")
        let found = await EtcdBinaries(path: "relative:\(root.file("tools"))").all().map(\.version)
        #expect(found.contains("3.5.9") && !found.contains("3.5.8"))
    }

    @Test("A directory that the user names is searched, even if its name ends in bin")
    func programDirectory() async throws {
        mkdir(root.file("bin"), 0o755)
        try install("bin/3.5.9/etcd", version: "3.5.9")
        mkdir(root.file("3.5.10"), 0o755)
        try install("3.5.10/bin/etcd", version: "3.5.10")
        for directory in [root.file("bin"), root.file("bin/")] {
            #expect(try await EtcdBinaries(directories: [directory]).find("3.5.9").path == root.file("bin/3.5.9/etcd"))
        }
        #expect(
            try await EtcdBinaries(directories: [root.path]).find("3.5.10").path == root.file("3.5.10/bin/etcd"))
    }

    @Test("The version of a replaced binary is read again")
    func replaced() async throws {
        try install("v/etcd", version: "3.5.9")
        let binaries = EtcdBinaries(directories: [root.path])
        _ = try await binaries.find("3.5.9")
        unlink(root.file("v/etcd"))
        try install("v/etcd", version: "3.5.11")
        #expect(try await binaries.find("3.5.11").path == root.file("v/etcd"))
        await #expect(throws: NodeError.self) { try await binaries.find("3.5.9") }
    }

    @Test("The error for a missing version lists the installed versions and the searched directories")
    func missing() async throws {
        try install("v/etcd", version: "3.5.9")
        try install("hangs/etcd", version: "x")
        try writeTextFile(root.file("hangs/etcd"), "#!/bin/sh\necho nonsense\n", mode: 0o755)
        let binaries = EtcdBinaries(directories: [root.path])
        let error = try await #require(throws: NodeError.self) { try await binaries.find("3.6.0") }
        guard case .binaryMissing("3.6.0", let found, let searched) = error else {
            Issue.record("not a missing binary: \(error)")
            return
        }
        #expect(found.contains(EtcdBinary(path: root.file("v/etcd"), version: "3.5.9")))
        #expect(!found.contains { $0.path.contains("hangs") })
        #expect(searched.first == root.path && searched.contains("/usr/bin"))
        #expect(error.description.contains("3.5.9 ("))
    }
}
