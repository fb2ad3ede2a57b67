import Glibc
import System
import TestSupport
import Testing

@Suite(.enabled(if: geteuid() == 0, "needs root"))
struct LinkGuardTests {
    private struct Site {
        let directory: TemporaryDirectory
        var link: String { directory.file("folder/link") }
        var outside: String { directory.file("outside") }

        /// The directory `outside` has the file `kept`, and `folder/link` leads to that directory.
        init(link owner: uid_t, folder: uid_t = 0, mode: mode_t = 0o755, target: uid_t = 0) throws {
            directory = try TemporaryDirectory("links", holdsMembers: false)
            for name in ["folder", "outside"] { try File.makeDirectory(directory.file(name)) }
            try File.append([1], to: outside + "/kept")
            try #require(symlink("../outside", link) == 0 && lchown(link, owner, 0) == 0)
            try #require(chown(directory.file("folder"), folder, 0) == 0 && chmod(directory.file("folder"), mode) == 0)
            try #require(chown(outside, target, 0) == 0)
        }
    }

    @Test("Root writes only through links that no other user controls")
    func rule() throws {
        let table: [(link: uid_t, folder: uid_t, mode: mode_t, target: uid_t, reads: Bool, refusal: String?)] = [
            (0, 0, 0o755, 0, true, nil), (0, 0, 0o755, 4321, true, nil), (0, 0, 0o1777, 0, true, nil),
            (0, 4321, 0o755, 4321, true, nil), (0, 4321, 0o755, 0, true, "its directory belongs to the user 4321"),
            (0, 0, 0o777, 0, true, "other users can write"), (4321, 0, 0o1777, 0, false, "it belongs to the user 4321"),
            (4321, 4321, 0o755, 4321, false, "it belongs to the user 4321"),
        ]
        for row in table {
            let site = try Site(link: row.link, folder: row.folder, mode: row.mode, target: row.target)
            #expect(((try? Files.readFound(site.link + "/kept", limit: 9)) == [1]) == row.reads, "\(row)")
            var reason: String?
            do {
                try Files.writePrivate(site.link + "/new", [2])
            } catch {
                reason = error.reason
            }
            #expect(try File.names(in: site.outside) == (row.refusal == nil ? ["kept", "new"] : ["kept"]), "\(row)")
            #expect(reason?.contains("folder/link, because \(row.refusal ?? "")") == row.refusal.map { _ in true })
        }
    }

    @Test("No call passes the link of another user, also behind a link of root")
    func calls() throws {
        let site = try Site(link: 4321)
        let (outer, own) = (site.directory.file("outer"), site.directory.file("own"))
        try #require(symlink(site.link, outer) == 0)
        try File.append([3], to: own)
        let before = try FileAttributes(of: site.outside)
        let calls: [() -> Int32] = [
            { LinkGuard.open(outer + "/kept", O_WRONLY | O_TRUNC) }, { LinkGuard.mkdir(outer + "/new", 0o700) },
            { LinkGuard.unlink(outer + "/kept") }, { LinkGuard.rmdir(outer + "/kept") },
            { LinkGuard.symlink(own, outer + "/new") }, { LinkGuard.link(own, outer + "/new") },
            { LinkGuard.rename(own, outer + "/kept") }, { LinkGuard.rename(outer + "/kept", own) },
            { LinkGuard.chown(outer, 4321, 0) }, { LinkGuard.chmod(outer, 0o777) },
        ]
        for (index, call) in calls.enumerated() {
            let code = call() < 0 ? errno : 0
            #expect(code == ELOOP, "call \(index)")
        }
        #expect(throws: FileError.self) { try Files.rewrite(outer + "/kept", with: [2]) }
        #expect(try File.names(in: site.outside) == ["kept"] && File.read(site.outside + "/kept") == [1])
        #expect(try FileAttributes(of: site.outside) == before)
        // The link itself can be removed.
        try File.removeTree(site.link)
        #expect(try File.names(in: site.directory.file("folder")) == [])
    }

    @Test("The links of /proc work, and a circle of links ends")
    func special() throws {
        let site = try Site(link: 0)
        let descriptor = try File.open(site.outside + "/kept", O_RDONLY)
        defer { close(descriptor) }
        try File.removeTree(site.outside)
        #expect(try Files.readFound("/proc/self/fd/\(descriptor)", limit: 9) == [1])
        try #require(symlink("folder/link", site.outside) == 0)
        #expect(throws: FileError(site.link, "too many levels of symbolic links")) {
            try Files.readFound(site.link, limit: 9)
        }
    }
}
