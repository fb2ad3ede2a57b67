import System
import Testing

struct OwnProgramTests {
    @Test("An installed executable starts itself again")
    func installed() {
        let program = OwnProgram(executable: "/usr/bin/lodestone")
        #expect(program.path == "/usr/bin/lodestone")
        #expect(program.lastingPath == "/proc/self/exe")
        #expect(program.executable(startedBy: "/usr/bin/lodestone") == "/usr/bin/lodestone")
    }

    @Test("The program of the portable archive starts again through its launcher")
    func portable() {
        let program = OwnProgram(executable: "/opt/lodestone/lib/loader/lodestone")
        #expect(program.path == "/opt/lodestone/bin/lodestone")
        #expect(program.lastingPath == "/opt/lodestone/bin/lodestone")
        #expect(program.executable(startedBy: program.path) == "/opt/lodestone/lib/loader/lodestone")
        #expect(program.executable(startedBy: "/usr/bin/lodestone") == "/usr/bin/lodestone")
    }

    @Test(
        "The arguments of a process are found behind the options of the loader",
        arguments: [
            ("/usr/bin/lodestone gateway --directory=/g", ["gateway", "--directory=/g"]),
            (
                "/o/lib/loader/lodestone --inhibit-cache --library-path $ORIGIN --argv0 lodestone /o/lib/lodestone gateway",
                ["gateway"]
            ),
            ("strace lodestone gateway", ["lodestone", "gateway"]), ("", []),
        ])
    func arguments(line: String, expected: [String]) {
        #expect(Array(OwnProgram.arguments(in: line.split(separator: " ").map(String.init))) == expected)
    }
}
