import TestSupport
import Testing

/// The versions that other suites take as arguments.
///
/// They leave out a missing one, and it is reported here as a skip.
struct CompanionTests {
    private static let fetch: Comment = "other suites run without this version too; run scripts/fetch-companions"

    private func output(_ program: String, _ arguments: String...) async throws -> String {
        try await ChildProcess.run(program, arguments).output
    }

    private func expectInstalled(_ version: RealEtcd.Version) async throws {
        let directory = try #require(version.directory)
        #expect(try await output("\(directory)/etcd", "--version").hasPrefix("etcd Version: \(version.number)\n"))
        #expect(version.number.hasPrefix("\(version.rawValue.prefix(3))."))
        // The rigs read the version of a downloaded etcd from the name of its folder.
        if let named = directory.firstMatch(of: /etcd-(\d+\.\d+\.\d+)$/) { #expect(String(named.1) == version.number) }
    }

    @Test(.enabled(if: RealEtcd.isAvailable(.v3_4), fetch))
    func etcd34() async throws { try await expectInstalled(.v3_4) }

    @Test(.enabled(if: RealEtcd.isAvailable(.v3_5), fetch))
    func etcd351() async throws { try await expectInstalled(.v3_5) }

    @Test(.enabled(if: RealEtcd.isAvailable(.v3_5_16), fetch))
    func etcd3516() async throws { try await expectInstalled(.v3_5_16) }

    @Test(.enabled(if: RealEtcd.isAvailable(.v3_5_30), fetch))
    func etcd3530() async throws { try await expectInstalled(.v3_5_30) }

    @Test(.enabled(if: RealEtcd.isAvailable(.v3_6), "put the programs of a release into .build-companions/etcd-3.6"))
    func etcd36() async throws { try await expectInstalled(.v3_6) }

    @Test(.enabled(if: RealEtcd.isAvailable(.v3_7), "put the programs of a release into .build-companions/etcd-3.7"))
    func etcd37() async throws { try await expectInstalled(.v3_7) }

    @Test(.enabled(if: Companions.kubectl.count >= 3, fetch))
    func kubectl() async throws {
        for (version, path) in Companions.versions(of: "kubectl") {
            #expect(try await output(path, "version", "--client").contains("v\(version)."))
        }
    }

    @Test(.enabled(if: Companions.versions(of: "helm").count >= 2, fetch))
    func helm() async throws {
        for (version, path) in Companions.versions(of: "helm") {
            #expect(try await output(path, "version", "--short").hasPrefix("v\(version)."))
        }
    }
}
