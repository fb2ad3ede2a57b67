import System
import TestSupport
import Testing

@testable import Client
@testable import NodeReading

struct SyncTimerTests {
    @Test(
        "The timer is installed only where systemd runs and the user wants it",
        arguments: [(true, true), (true, false), (false, true)])
    func installation(hasSystemd: Bool, isWanted: Bool) async throws {
        try await withTemporaryDirectory { root in
            for path in ["etc", hasSystemd ? "run" : "etc"] {
                try Files<SystemError>.makeDirectory("\(root)/\(path)/systemd/system")
            }
            try writeTextFile("\(root)/systemctl", "#!/bin/sh\necho \"$*\" >>\(root)/calls\n", mode: 0o755)
            let test = TestSession(environment: ["PATH": root])
            var (session, link) = (test.session(), NodeLink())
            (session.machine, link.root, link.wantsTimer) = (NodeFiles(root: root), root, isWanted)
            var timer = SyncTimer(for: link, in: session)
            timer.program = "/bin/true"
            try await timer.provide()
            guard hasSystemd, isWanted else {
                #expect(directoryEntries("\(root)/etc/systemd/system").isEmpty && readTextFile("\(root)/calls") == nil)
                #expect(test.errors.contains("/bin/true node sync"))
                return
            }
            #expect(readTextFile("\(root)/calls") == "daemon-reload\nenable --now --quiet lodestone-node-sync.timer\n")
            timer.program = "\(root)/unpacked/lodestone"
            try await timer.provide(keepingProgram: true)
            #expect(
                readTextFile("\(root)/etc/systemd/system/lodestone-node-sync.service")?.contains(
                    "=\"/bin/true\" node sync") == true)
        }
    }

    @Test(
        "A controller that listens at all addresses is on this machine",
        arguments: [("0.0.0.0", true), ("::", true), ("127.0.0.2", true), ("198.51.100.77", false)])
    func ownAddress(host: String, expected: Bool) { #expect(OwnAddress.includes(host) == expected) }
}
