import Crypto
import Model
import TestSupport
import Testing
import Transport

@testable import Hosts

/// Which release archives are accepted, and what a refused one leaves behind.
struct ReleaseArchiveTests {
    private typealias Entry = SampleRelease.Entry
    private static let folder = SampleRelease.folder

    private static func unpack(_ bytes: [UInt8], sha256: String? = nil, in directory: TemporaryDirectory) throws
        -> EtcdReleaseSpec
    {
        try writeFile(bytes, to: directory.file("archive"))
        var archive = ReleaseArchive(path: directory.file("archive"), sha256: sha256 ?? Hex.encode(SHA256.hash(bytes)))
        archive.unpackedLimit = 1 << 20
        return try archive.unpack(into: directory.file("out"))
    }

    private static func refusal(_ bytes: [UInt8], sha256: String? = nil) throws -> String {
        let directory = try TemporaryDirectory("release")
        let problem = #expect(throws: ReleaseProblem.self) { try unpack(bytes, sha256: sha256, in: directory) }
        #expect(Set(directoryEntries(directory.path)).isSubset(of: ["archive", "out"]))
        #expect(Set(directoryEntries(directory.file("out"))).isSubset(of: ReleaseLayout.programs))
        return problem?.description ?? ""
    }

    @Test("Only the programs are unpacked, from each format of tar", arguments: ["gnu", "pax", "ustar"])
    func formats(format: String) async throws {
        let directory = try TemporaryDirectory("release")
        // The path needs more than the 100 bytes of a plain header.
        let documents = "\(Self.folder)/Documentation/\(String(repeating: "d", count: 70))"
        try WorkDirectory(directory.file(documents)).make()
        try writeTextFile(directory.file("\(documents)/etcd"), "no program")
        for name in ["etcd", "etcdutl"] {
            try writeFile(SampleRelease.program, to: directory.file("\(Self.folder)/\(name)"))
        }
        let packed = try await ChildProcess.run(
            "/usr/bin/tar",
            ["--format", format, "-czf", directory.file("made"), "-C", directory.path, "./\(Self.folder)"])
        try #require(packed.status == 0, "\(packed.errors)")
        let release = try Self.unpack(try readFile(directory.file("made")), in: directory)
        #expect(release.name == "3.5.30-s390x")
        #expect(directoryEntries(directory.file("out")).sorted() == ["etcd", "etcdutl"])
        #expect(try readFile(directory.file("out/etcd")) == SampleRelease.program)
    }

    @Test("A release needs no program besides etcd")
    func serverAlone() throws {
        let directory = try TemporaryDirectory("release")
        var release = SampleRelease()
        release.entries.removeLast(2)
        _ = try Self.unpack(release.bytes, in: directory)
        #expect(directoryEntries(directory.file("out")) == ["etcd"])
    }

    @Test("Paths and links that leave the folder are refused")
    func outside() throws {
        let long = Array("\(Self.folder)/../../x\0".utf8)
        let cases: [([Entry], String)] = [
            ([Entry("../x")], "the path \"../x\" lies outside"),
            ([Entry("/\(Self.folder)/x")], "lies outside"),
            ([Entry("\(Self.folder)/a/../../x")], "lies outside"),
            ([Entry("other/x\u{1B}")], "the path \"other/x\\x1"),
            ([Entry("././@LongLink", type: "L", content: long), Entry("\(Self.folder)/x")], "lies outside"),
            (
                [Entry("pax", type: "x", content: Array("13 path=../x\n".utf8)), Entry("\(Self.folder)/x")],
                "lies outside"
            ),
            ([Entry("\(Self.folder)/x", type: "2", link: "../y")], "leads to \"../y\", outside"),
            ([Entry("\(Self.folder)/x", type: "2", link: "/\(Self.folder)/y")], "outside the archive's folder"),
            ([Entry("\(Self.folder)/x", type: "1", link: "y")], "outside the archive's folder"),
            ([Entry("\(Self.folder)/x", type: "6")], "is no file, directory or link"),
            ([Entry("\(Self.folder)/etcd", content: SampleRelease.program)], "twice"),
            ([Entry("\(Self.folder)/etcd", type: "2", link: "etcdctl")], "is no regular file"),
        ]
        for (entries, words) in cases {
            let refusal = try Self.refusal(SampleRelease(adding: entries).bytes)
            #expect(refusal.contains(words), "\(refusal)")
        }
    }

    @Test("An archive that is incomplete, too large, or no release for Linux is refused with the cause")
    func unsound() throws {
        let sound = SampleRelease()
        #expect(try Self.refusal(sound.bytes, sha256: String(repeating: "0", count: 64)).contains(sound.sha256))
        var serverless = sound
        serverless.entries.remove(at: 2)
        let large = Entry("\(Self.folder)/x", content: [UInt8](repeating: 0, count: 2 << 20))
        let own = "etcd-v3.5.30-linux-\(ReleaseArchive.ownArchitecture)"
        let cases: [([UInt8], String)] = [
            (sound.bytes.dropLast(30), "incomplete or damaged"),
            (SampleRelease.compressed(sound.tar.dropLast(1100)), "has no end"),
            (SampleRelease.compressed([UInt8](repeating: 65, count: 2048)), "no tar archive"),
            (Array("<html>Not Found</html>".utf8), "no gzip file"),
            (SampleRelease(adding: [large]).bytes, "more than 1 MiB"),
            (SampleRelease(folder: "etcd-3.5.30").bytes, "begins with \"etcd-3.5.30\""),
            (SampleRelease(folder: "etcd-v3.5.30-darwin-amd64").bytes, "a release for Linux"),
            (SampleRelease(folder: "etcd-v3.5.30-linux-arm64").bytes, "no program for Linux on arm64"),
            (serverless.bytes, "no program etcd"),
            (SampleRelease(folder: own, program: try readFile("/bin/true")).bytes, "`etcd --version` prints"),
        ]
        for (bytes, words) in cases {
            let refusal = try Self.refusal(bytes)
            #expect(refusal.contains(words), "\(refusal)")
        }
    }

    @Test("A host continues a transfer, checks the archive again, and installs nothing that it cannot run")
    func host() async throws {
        let directory = try TemporaryDirectory("release")
        let engine = HTTPEngine(name: "releases")
        defer { engine.shutdown() }
        let host = try LocalHost(LocalHost.Options(root: directory.path), engine: engine)
        let (bytes, sha256) = (SampleRelease().bytes, SampleRelease().sha256)
        let release = EtcdReleaseSpec(version: "3.5.30", architecture: "s390x", sha256: sha256, size: ByteCount(1))
        for (sent, words) in [(bytes.dropLast() + [1], "its SHA-256 is"), (bytes, "for s390x, but the machine needs")] {
            #expect(try await host.releases.receive(Array(sent[..<10]), at: 0, named: sha256) == 10)
            #expect(try await host.releases.receive(Array(sent[..<10]), at: 0, named: sha256) == 10)
            #expect(try await host.releases.receive(Array(sent[10...]), at: 10, named: sha256) == sent.count)
            let problem = await #expect(throws: ReleaseProblem.self) { try await host.releases.install(release) }
            #expect(problem?.description.contains(words) == true, "\(String(describing: problem))")
            #expect(try host.fetched.all().isEmpty && directoryEntries(directory.file(".releases/.incoming")).isEmpty)
        }
        await #expect(throws: ReleaseProblem.self) { try await host.releases.receive([1], at: 0, named: "../x") }
        await #expect(throws: ReleaseProblem.self) { try await host.releases.remove("..") }
    }
}
