import Glibc
import Model
import TestSupport
import Testing
import Transport

@testable import Hosts

@Suite("What the kernel reports about a machine")
struct KernelTextTests {
    private static let mounts = #"""
        22 27 0:21 / /proc rw,nosuid - proc proc rw
        27 1 8:1 / / rw,relatime shared:1 - ext4 /dev/sda1 rw
        30 27 8:17 / /var/lib rw,relatime shared:5 master:2 - xfs /dev/sdb1 rw
        31 30 0:45 / /var/lib/lodestone rw,relatime - autofs systemd-1 rw
        32 31 0:46 / /var/lib/lodestone rw,relatime - nfs4 10.0.0.9:/etcd rw
        33 27 8:33 / /mnt/my\040disk\134a rw - btrfs /dev/sdc1 rw
        34 27 0:48 / /srv rw - fuse.sshfs backup@10.0.0.9:/ rw
        35 27 8:49 / /home rw
        36 27 8:49 / /home rw -
        """#

    @Test(
        "The last mount at the longest mount point that contains the path decides",
        arguments: [
            ("/", "ext4"), ("/etcd", "ext4"), ("/var/lib", "xfs"), ("/var/lib/lodestone", "nfs4"),
            ("/var/lib/lodestone/members", "nfs4"), ("/var/lib/lodestone-host/members", "xfs"),
            ("/mnt/my disk\\a/members", "btrfs"), ("/mnt/my", "ext4"), ("/srv/members", "fuse.sshfs"),
            ("/home/members", "ext4"),
        ])
    func fileSystem(path: String, type: String) {
        #expect(KernelText.mount(of: path, in: Self.mounts)?.type == type)
    }

    @Test(
        "Without a mount that contains the path, the type is unknown",
        arguments: ["", "\n", "30 27 8:17 / /var rw - xfs /dev/sdb1 rw"])
    func noFileSystem(mounts: String) {
        #expect(KernelText.mount(of: "/home", in: mounts) == nil)
    }

    @Test("The options of a mount and the counters of its disk are read; paths are left out")
    func optionsAndCounters() throws {
        let mounts = """
            27 1 8:1 / / rw,relatime - ext4 /dev/root rw,nobarrier
            28 27 0:40 / /b rw - btrfs /dev/sdc1 rw,subvol=/secret
            29 27 0:41 / /t rw - tmpfs tmpfs rw
            """
        let statistics = """
               8       0 sda 9 9 9 9 9 9 9 9 9 9 9
               8       1 sda1 10 1 100 30 20 2 300 50 0 70 80 0 0 0 0
               8      33 sdc1 1 0 2 3 4 0 5 6 0 7 9
            """
        let found = try ["/a", "/b", "/t"].map { try #require(KernelText.mount(of: $0, in: mounts)) }
        #expect(found.map(\.options) == [["nobarrier", "relatime", "rw"], ["rw"], ["rw"]])
        let loads = found.map { KernelText.diskLoad(of: $0, in: statistics) }
        #expect(loads.map { $0?.device } == ["sda1", "sdc1", nil])
        let load = try #require(loads[0])
        #expect([load.bytes, load.operations, load.busyMilliseconds, load.waitMilliseconds] == [204_800, 30, 70, 80])
    }

    @Test(
        "The word in brackets is selected",
        arguments: [
            ("always [madvise] never\n", "madvise"), ("[always] madvise never\n", "always"),
            ("always madvise [never]", "never"), ("always madvise never", nil), ("", nil),
        ] as [(String, String?)])
    func selected(setting: String, word: String?) {
        #expect(KernelText.selected(in: setting) == word)
    }

    @Test("The file system of a machine's data is known, also behind a link, and reaches the controller")
    func facts() async throws {
        let directory = try TemporaryDirectory("facts")
        #expect(symlink("/proc", directory.file("link")) == 0)
        #expect(MachineReading.fileSystem(of: directory.file("link")) == "proc")
        #expect(MachineReading.fileSystem(of: directory.file("missing")) == nil)
        let host = try LocalHost(LocalHost.Options(root: directory.file("members")), engine: HTTPEngine(name: "facts"))
        var facts = try await host.facts()
        #expect(facts.fileSystem == MachineReading.fileSystem(of: directory.path) && facts.fileSystem != nil)
        facts.transparentHugePages = "madvise"
        let received = try EtcdHostStatus.read(facts.written)
        #expect(received.fileSystem == facts.fileSystem && received.transparentHugePages == "madvise")
    }
}
