import KeyText
import Model
import TestSupport
import Testing

/// Keys and bytes as people read and write them.
struct KeyTextTests {
    @Test(
        "A key that is printed can be given as an argument",
        arguments: [
            "/registry/pods/default/web", "ключ/ä", "a b\"'$", "\u{0}\u{1}\u{7F}", "a\\b\u{1B}[31m", "menu/\u{202E}gpj",
            #"a\x41"#,
        ].map { Array($0.utf8) } + [[0xFF, 0x00, 0x5C], []])
    func arguments(_ bytes: [UInt8]) {
        #expect(EtcdKey(argument: EtcdKey(bytes).argument).bytes == bytes)
        #expect(EtcdKey(encoded: EtcdKey(bytes).text)?.bytes == bytes)
    }

    @Test("A key in a hint is the same key after bash has read it, and runs nothing")
    func hints() async throws {
        let keys =
            ["a'$(echo b)'", "a\nb", "`echo b` \"$0\" !*", #"it's \x41\"#, "ключ\u{202E}", "~"].map { Array($0.utf8) }
            + [[0, 0x27, 0xFF], Array(0...255)]
        let line = "\(shell: keys.map { EtcdKey($0).argument })"
        let printed = try await ChildProcess.run("/bin/bash", ["-c", "printf '%s\\n' \(line)"]).output
        #expect(printed.split(separator: "\n").map { EtcdKey(argument: String($0)).bytes } == keys)
    }

    @Test("Keys in documents are base64url, with or without padding")
    func documents() {
        #expect([[0xFB], [0xFB, 0xFF], [0xFB, 0xFF, 0xFE]].map { EtcdKey($0).text } == ["-w", "-_8", "-__-"])
        #expect(
            ["-w==", "-w", "+w", "-_/-", "A"].map { EtcdKey(encoded: $0)?.bytes } == [[0xFB], [0xFB], nil, nil, nil])
    }

    @Test("A page whose list is written element by element is the same page", arguments: [0, 1, 3])
    func listing(count: Int) throws {
        var (page, decoding) = (KeyPage(), Decoding())
        (page.revision, page.hasMore, page.keys) = (7, true, Array(repeating: KeyEntry(), count: count))
        for index in page.keys.indices { page.keys[index].key = EtcdKey([UInt8(index)]) }
        #expect(KeyPage.decode(try Value(json: page.json(listing: "keys", \.keys)), &decoding) == page)
    }

    @Test("A hex dump has 16 bytes on each line, with their positions and text")
    func hexDump() {
        #expect(
            HexDump.lines(of: Array("k8s\0Pod and more text".utf8), from: 0x10000) == [
                "00010000  6b 38 73 00 50 6f 64 20  61 6e 64 20 6d 6f 72 65  |k8s.Pod and more|",
                "00010010  20 74 65 78 74                                    | text|",
            ])
        #expect(HexDump.lines(of: []).isEmpty)
    }
}
