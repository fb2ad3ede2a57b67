import Glibc
import Model
import System
import TestSupport
import Testing
import Transport

@testable import Hosts

/// A machine without free disk space, where links to `/dev/full` stand for new files.
@Suite("A full disk")
struct FullDiskTests {
    private let directory: TemporaryDirectory
    private let root: MemberDirectory
    private let host: LocalHost

    init() throws {
        directory = try TemporaryDirectory("full")
        root = try MemberDirectory(directory.file("members"))
        try LocalFiles.makeDirectory(root.path)
        host = try LocalHost(LocalHost.Options(root: root.path), engine: HTTPEngine(name: "full"))
    }

    /// Lets the next replacement of a file fail.
    private func fill(_ name: String) throws {
        guard symlink("/dev/full", "\(root.path)/\(name).new") == 0 else {
            throw TestSupportError("no link: \(errno)")
        }
    }

    @Test("The machine still answers, without the speed of its disk")
    func facts() async throws {
        try fill(".fsync-probe")
        #expect(try await host.facts().fsyncDuration == nil)
        #expect(try await host.facts().fsyncDuration != nil)
    }

    @Test("The term of a new controller is stored")
    func term() throws {
        try HostTerm(below: root).accept(9)
        try fill(".term")
        try HostTerm(below: root).accept(10)
        #expect(throws: HostError.self) { try HostTerm(below: root).accept(9) }
    }

    @Test("The quarantine is cleaned up although the list of ports cannot be written")
    func cleanUp() async throws {
        var ports = KeyValueText()
        ports["23790"] = "1"
        try LocalFiles.replace("\(root.path)/.retired-ports", with: ports.bytes(comment: ""))
        try fill(".retired-ports")
        #expect(try await host.purgeQuarantine(olderThan: .seconds(60)).isEmpty)
    }

    @Test("A renewed certificate that could not be written is written by the next call")
    func certificate() async throws {
        let member = try MemberFixture()
        let supervisor = MemberSupervisor()
        _ = await supervisor.ensureRunning(member.spec)
        var spec = member.spec
        spec.certificates = MemberCertificates(own: "new", authorities: "authority", trust: "t")
        let path = "\(member.directory.path)/tls/member.pem"
        try LocalFiles.makeDirectory(LocalFiles.parent(path))
        #expect(symlink("/dev/full", "\(path).new") == 0)
        _ = await supervisor.ensureRunning(spec)
        #expect(readTextFile(path) == nil)
        _ = await supervisor.ensureRunning(spec)
        #expect(readTextFile(path) == "new")
        try await supervisor.stop(member.directory, grace: .zero, force: true)
    }
}
