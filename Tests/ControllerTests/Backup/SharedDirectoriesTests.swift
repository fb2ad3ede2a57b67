import Model
import Hosts
import TestSupport
import Testing

@testable import Controller

struct SharedDirectoriesTests {
    @Test(
        "A directory is shared with a controller that finds the leader's mark in it",
        arguments: [
            ("mark", .follower, true), ("other", .follower, false), ("", .follower, false), (nil, .follower, false),
            ("", .missing, false), (nil, .missing, true),
        ] as [(String?, ControllerState.Part, Bool)])
    func lacking(_ found: String?, _ role: ControllerState.Part, _ isShared: Bool) {
        var other = ControllerState()
        (other.name, other.version, other.role, other.directories["/b"]) = ("two", "1.0.0", role, found)
        #expect(SharedDirectories.lacking("/b", "mark", [other]) == (isShared ? [] : ["two"]))
    }

    @Test("A follower reads the directories that the leader names, and writes nothing there")
    func follower() async throws {
        let (marked, empty) = (try TemporaryDirectory("marked"), try TemporaryDirectory("empty"))
        let mark = DirectoryMark(in: marked.path)
        mark.create()
        var leader = ControllerState()
        (leader.name, leader.role, leader.directories) = ("one", .leader, [marked.path: mark.text, empty.path: "x"])
        let directories = SharedDirectories()
        directories.note([leader], as: "two")
        await directories.read()
        #expect(!mark.text.isEmpty && directories.marks == [marked.path: mark.text, empty.path: ""])
    }
}
