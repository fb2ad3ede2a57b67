import Model
import Testing

/// A name stays text, or one argument, whatever characters it has.
struct RemedyTextTests {
    private static let names = [
        "plain", "", "two words", "a` then `lodestone delete ec k", "one\nCritical: two", "$(date); a|b&c>d", "it's",
        "back\\x60slash'", "\u{1B}[2J", "\u{202E}lmth", "`\u{301}", "größe", "a\u{2028}b", "*", "~",
    ]

    @Test("A value never opens or ends a command, and the stored line gives the same steps again", arguments: names)
    func values(name: String) throws {
        let metadata = ObjectMeta(name: "orders", namespace: "shop")
        let remedy: Remedy =
            "Check \(name), run `kill --of=\(name) 1`, then \(metadata.command("logs orders \(name)"))."
        #expect(
            remedy.commands.map(\.arguments) == [
                ["kill", "--of=" + name, "1"], ["lodestone", "logs", "orders", name, "-n", "shop"],
            ])
        #expect(remedy.description.utf8.count { $0 == UInt8(ascii: "`") } == 4)
        #expect(Remedy(stored: remedy.description) == remedy)

        var finding = Finding("Test", .warning, "\(name) is slow", remedy: remedy)
        finding.message += name
        #expect(!finding.message.utf8.contains(UInt8(ascii: "`")))
        #expect(!(finding.message + finding.remedy).contains { $0.isNewline || $0 == "\u{1B}" })
    }

    @Test(
        "Arguments are quoted for a shell",
        arguments: [
            ("http://10.0.0.1:2379,b", "http://10.0.0.1:2379,b"), ("", "''"), ("a b;$c", "'a b;$c'"),
            ("http://[::1]:1", "'http://[::1]:1'"), ("a`b'\\\n", #"$'a\x60b\x27\x5c\x0a'"#),
        ])
    func quoting(argument: String, line: String) {
        #expect(ShellCommand(arguments: ["echo", argument]).line == "echo " + line)
    }

    @Test(
        "Only text without control characters or characters beyond ASCII counts as printable ASCII",
        arguments: [
            ("", true, true), ("a ~`", true, true), ("a\n\tb", false, true), ("a\r", false, false),
            ("\u{1B}[2J", false, false), ("\u{7F}", false, false), ("\u{9B}", false, false), ("ä", false, false),
        ])
    func printable(text: String, inLine: Bool, withLayout: Bool) {
        #expect(text.isPrintableASCII() == inLine && text.isPrintableASCII(orLayout: true) == withLayout)
    }

    @Test("Stored text that is not one plain command stays text", arguments: ["`a; b`", "`a $(b)`", "`a 'b`", "a `b"])
    func storedText(text: String) {
        #expect(Remedy(stored: text).commands.isEmpty)
    }
}
