import CPlatform
import Glibc
import System
import TestSupport
import Testing

struct WholeFileTests {
    /// An access control list in the format of Linux, with which the user 12345 may read.
    private static let accessList: [UInt8] = [
        2, 0, 0, 0, 1, 0, 6, 0, 255, 255, 255, 255, 2, 0, 4, 0, 57, 48, 0, 0, 4, 0, 0, 0, 255, 255, 255, 255,
        16, 0, 4, 0, 255, 255, 255, 255, 32, 0, 0, 0, 255, 255, 255, 255,
    ]

    private func set(_ name: String, _ value: [UInt8], on path: String) throws {
        let descriptor = try File.open(path, O_RDONLY)
        defer { close(descriptor) }
        try #require(lodestone_set_attribute(descriptor, name, value, value.count) == 0, "\(name): \(errno)")
    }

    @Test("A replaced file keeps its group, mode, access control list and other attributes, also behind a link")
    func attributes() throws {
        let directory = try TemporaryDirectory("output", holdsMembers: false)
        let path = directory.file("settings")
        try File.append([1], to: path)
        // Only root can choose any group.
        try #require(chown(path, geteuid(), geteuid() == 0 ? 12345 : getegid()) == 0)
        try set("system.posix_acl_access", Self.accessList, on: path)
        try set("user.note", Array("kept".utf8), on: path)
        try #require(symlink(path, directory.file("link")) == 0)
        let former = try #require(try FileAttributes(of: path))

        try Files.rewrite(directory.file("link"), with: [2])
        #expect(try File.read(path) == [2])
        #expect(try FileAttributes(of: path) == former)
        #expect(File.attribute("user.note", of: path) == "kept")
        #expect(try File.names(in: directory.path) == ["link", "settings"])
    }

    @Test("A replaced file does not get the default access control list of its directory")
    func inheritance() throws {
        let directory = try TemporaryDirectory("output", holdsMembers: false)
        let path = directory.file("settings")
        try File.append([1], to: path)
        try set("system.posix_acl_default", Self.accessList, on: directory.path)
        try Files.rewrite(path, with: [2])
        #expect(File.attribute("system.posix_acl_access", of: path) == nil)
        #expect(try File.names(in: directory.path) == ["settings"])
    }
}
