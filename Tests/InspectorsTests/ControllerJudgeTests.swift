import Inspectors
import Model
import Testing

struct ControllerJudgeTests {
    private static func codes(name: String? = nil, _ change: (inout ControllerJudge) -> Void) -> [String] {
        var judge = ControllerJudge(directory: "/data", processID: 7, name: name)
        change(&judge)
        return judge.findings.map { "\($0.code.rawValue) \($0.severity.rawValue)" }
    }

    @Test(
        "A disk is nearly full below a tenth and below 1 GiB",
        arguments: [
            (3, 400, ["ControllerDiskFull Critical"]), (39, 400, ["ControllerDiskNearlyFull Warning"]), (41, 400, []),
            (1023, 100_000, ["ControllerDiskNearlyFull Warning"]), (1024, 100_000, []), (0, 0, []),
        ] as [(Int, Int, [String])])
    func disk(freeMiB: Int, totalMiB: Int, expected: [String]) {
        #expect(Self.codes { $0.disk = (freeMiB << 20, totalMiB << 20) } == expected)
    }

    @Test("One cause has one finding")
    func store() {
        #expect(Self.codes { $0.writeFailure = "locked" } == ["RecordsNotStored Critical"])
        #expect(
            Self.codes { ($0.writeFailure, $0.readFailure) = ("damaged", "damaged") } == ["RecordsUnreadable Critical"])
        #expect(Self.codes { ($0.writeFailure, $0.disk) = ("full", (0, 1 << 30)) } == ["ControllerDiskFull Critical"])
        // One of several controllers is unfit then.
        #expect(Self.codes(name: "a") { $0.disk = (0, 1 << 30) }.isEmpty)
    }

    @Test(
        "Open files are short from nine tenths of their limit",
        arguments: [(899, []), (900, ["ControllerFilesShort Warning"]), (1000, ["ControllerFilesShort Critical"])]
            as [(Int, [String])])
    func files(open: Int, expected: [String]) {
        #expect(Self.codes { $0.files = (open, 1000) } == expected)
    }
}
