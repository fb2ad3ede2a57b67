import Testing

@testable import Client

struct CheckDiskCommandTests {
    private static let refused: [(String, ExitCode, String)] = [
        ("missing", .failure, "/nowhere/missing: no such directory"),
        ("/dev/null", .failure, "/dev/null: not a directory"),
        ("/dev/shm", .failure, "/dev/shm: the file system is in memory (tmpfs)"),
        ("/var/tmp --size 1000Pi", .failure, "are free, but the test writes 1000 PiB"),
        ("/var/tmp --size 1Mi", .usage, "is too small"), ("/var/tmp --duration 0s", .usage, "--duration: "),
    ]

    @Test("A directory that cannot be measured is refused with the reason", arguments: refused)
    func refusals(arguments: String, code: ExitCode, message: String) async {
        let session = TestSession()
        #expect(await session.run("check disk \(arguments)") == code)
        #expect(session.errors.contains(message), "\(session.errors)")
        #expect(session.output.isEmpty)
    }

    @Test(
        "A test that is too short is Unknown, which fails unless the user says otherwise",
        arguments: [("warning", ExitCode.findings), ("never", ExitCode.success)])
    func unknown(threshold: String, code: ExitCode) async {
        let session = TestSession()
        let line = "check disk /var/tmp --size 32Mi --duration 1ns --fail-on \(threshold) -o jsonpath={.verdict}"
        #expect(await session.run(line) == code, "\(session.errors)")
        #expect(session.output.hasPrefix("Unknown"), "\(session.output)")
    }
}
