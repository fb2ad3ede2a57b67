import API
import Client
import Model
import TestSupport
import Testing

struct LogsAnalyzeCommandTests {
    private static let line =
        #"{"level":"warn","ts":"2027-01-15T07:00:01.000Z","msg":"apply request took too long","took":"1.5s","#
        + #""prefix":"read-only range ","request":"key:\"/registry/pods/shop/\\033[2J\" ","response":"size:2097152"}"#

    @Test("Files and gzip give one report; a wrong or damaged file gives its cause")
    func files() async throws {
        try await withTemporaryDirectory { directory in
            func run(_ arguments: String) async -> (code: ExitCode, output: String, errors: String) {
                let session = TestSession(in: directory)
                return (await session.run("logs analyze \(arguments)"), session.output, session.errors)
            }
            for name in ["a.log", "b.log"] { try writeTextFile("\(directory)/\(name)", "\(Self.line)\nnoise\n") }
            let gzip = try await ChildProcess.start("/usr/bin/gzip", ["\(directory)/b.log"])
            #expect(try await gzip.waitForExit() == 0)

            let text = await run("a.log b.log.gz")
            let rows = text.output.split(separator: "\n").map { $0.split(separator: " ").joined(separator: " ") }
            #expect(text.code == .success && rows.contains("Get pods shop (not logged) 2 3.0s 1.5s 4 MiB"), "\(text)")
            #expect(rows.contains("Unreadable: 2 in no format of etcd; the first is line 2 of a.log"))
            #expect(text.output.contains(#"/registry/pods/shop/\x1b[2J"#))

            let json = try Value(json: await run("b.log.gz -o json").output)
            let row = json[path: "byClient", "rows"]?.array?.first
            #expect(row?.json == #"{"client":null,"count":1,"seconds":1.5,"longestSeconds":1.5,"bytes":2097152}"#)
            #expect(json[path: "unreadable", "count"] == 1)

            try writeFile(try readFile("\(directory)/b.log.gz").dropLast(4), to: "\(directory)/cut.gz")
            let cut = await run("cut.gz")
            #expect(cut.code == .failure && cut.output.contains("1 slow") && cut.errors.contains("ends too early"))

            let empty = await run("/dev/null")
            #expect(empty.code == .success && empty.errors.contains("/dev/null is empty"))

            try writeTextFile("\(directory)/notes.txt", "no log\n")
            try writeFile([0x28, 0xB5, 0x2F, 0xFD, 0], to: "\(directory)/c.zst")
            try writeFile("a line\r\n".utf8.flatMap { [$0, 0] }, to: "\(directory)/wide.log")
            for (arguments, cause) in [
                ("wide.log", "wide.log is not UTF-8 text"),
                ("notes.txt", "no line is a whole log line of etcd"), ("c.zst", "zstdcat"), (".", "is a directory"),
                ("missing.log", "missing.log: no such file"), ("a.log --top 0", "--top"),
                ("a.log --member m", "needs a cluster"),
            ] {
                let result = await run(arguments)
                #expect(result.code != .success && result.output.isEmpty && result.errors.contains(cause), "\(result)")
            }
        }
    }

    @Test("A name that is no file is a cluster, and a cluster can still have the name analyze")
    func cluster() async throws {
        let controller = try await ControllerFixture {
            $0.logs = MemberLogs { selection in
                let count = selection.member == nil ? 2 : 0
                let lines = (0..<count).map { "\(selection.cluster)-\($0) \(Self.line)\n" }.joined()
                return .lines { write in _ = await write(Array(lines.utf8)) }
            }
        }
        try await controller.serving { _ in
            let report = try Value(json: try await controller.run("logs analyze orders -o json"))
            #expect(report[path: "bySource", "rows"]?.array?.map { $0["source"] } == ["orders-0", "orders-1"])
            let session = controller.session()
            #expect(await session.run("logs analyze --cluster orders --member orders-2") == .success)
            #expect(session.errors.contains("the report has no line of orders-2"))
            #expect(try await controller.run("logs -- analyze").contains("analyze-0 warn apply request"))
        }
    }
}
