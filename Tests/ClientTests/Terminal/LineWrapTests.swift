import Testing

@testable import Client

struct LineWrapTests {
    @Test(
        "Text breaks at spaces, and never inside a command",
        arguments: [
            ("one two three four five", ["one two three four", "five"]),
            ("Run `lodestone backup orders now`, then wait.", ["Run", "`lodestone backup orders now`,", "then wait."]),
            ("see \"lodestone get ec -A\".", ["see", "\"lodestone get ec -A\"."]),
            ("run ('lodestone recover a') now", ["run", "('lodestone recover a')", "now"]),
            ("it answers \"unhealthy cluster\"", ["it answers", "\"unhealthy cluster\""]),
            ("a `lone tick does not join words", ["a `lone tick does", "not join words"]),
            ("the file has now 28 KiB", ["the file has now", "28 KiB"]),
            ("", [""]),
        ])
    func commands(text: String, lines: [String]) {
        #expect(LineWrap(width: 19).lines(text) == lines)
    }

    @Test("A long line continues under its text, and colours take no room")
    func fitting() {
        let paint = Paint(isEnabled: true, seal: "77")
        let lines = LineWrap(width: 24).fitting("\(paint(.dim, "Phase"))  one two three four five")
        #expect(lines == ["\(paint(.dim, "Phase"))  one two three", "       four five"])
    }

    @Test("A table fits the width and loses no cell", arguments: [40, 60, 80, 200], [false, true])
    func tables(columns: Int, endsInText: Bool) {
        let last = endsInText ? Array(repeating: "word", count: 20).joined(separator: " ") : "7"
        let cells = ["orders-0", "https://127.0.0.1:2379", "Consistent", "2027-01-04T09:36:10Z", last]
        var table = TextTable(["MEMBER", "ENDPOINT", "VERDICT", "TIME", "LAST"])
        table.add(cells.map { .init($0) })
        let lines = table.lines(Paint(isEnabled: false).fitted(to: columns))
        #expect(lines.allSatisfy { $0.count <= columns - 2 }, "\(lines)")
        let words = lines.flatMap { $0.split(separator: " ").map(String.init) }
        #expect(cells.dropLast().allSatisfy(words.contains) && words.count { $0 == "word" } == (endsInText ? 20 : 0))
    }

    @Test("Only a terminal has a width, and COLUMNS goes before its own")
    func width() {
        #expect(Console.columns(["COLUMNS": "72"], ofTerminal: 100) == 72)
        #expect(Console.columns(["COLUMNS": "-1"], ofTerminal: 100) == 100)
        #expect(Console.columns(["COLUMNS": "wide"], ofTerminal: 0) == nil)
        for isTerminal in [false, true] {
            let console = Console(
                isTerminal: isTerminal, width: { 80 }, output: { (_) throws(Console.OutputClosed) in },
                errors: { (_) throws(Console.OutputClosed) in })
            #expect(console.page.columns == (isTerminal ? 80 : nil))
        }
    }
}
