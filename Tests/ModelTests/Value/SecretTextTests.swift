import Model
import Testing

struct SecretTextTests {
    private func secret(_ bytes: [UInt8]) -> Secret {
        var secret = Secret()
        secret.data["a"] = Base64.encode(bytes)
        return secret
    }

    @Test("Byte-order marks disappear at the start of lines, and stay within a line")
    func joinedFiles() {
        let joined = secret(Array("\u{FEFF}a\r\n\u{FEFF}b\u{FEFF}c".utf8))
        #expect(joined.text("a") == "a\r\nb\u{FEFF}c" && joined.encodingProblem(of: ["a", "missing"]) == nil)
    }

    @Test(
        "A value in UTF-16 or Latin-1 is no password, and keeps its bytes",
        arguments: [[0xFF, 0xFE, 0x61, 0], [0x61, 0, 0x62, 0], [0, 0x61], [0x61, 0xE9]] as [[UInt8]])
    func otherEncodings(bytes: [UInt8]) {
        #expect(secret(bytes).line("a") == nil && secret(bytes).bytes("a") == bytes)
        #expect(secret(bytes).encodingProblem(of: ["a"])?.contains("\"a\" that is not UTF-8") == true)
    }

    @Test("The line breaks that echo adds do not belong to a password, and spaces do")
    func lines() {
        var secret = Secret()
        for (key, text) in [("a", "secret\n"), ("b", "secret\r\n"), ("c", " secret "), ("d", "\n"), ("e", "x\ny\n\n")] {
            secret.data[key] = Base64.encode(Array(text.utf8))
        }
        #expect(
            ["a", "b", "c", "d", "e", "f"].map { secret.line($0) } == ["secret", "secret", " secret ", "", "x\ny", nil])
        #expect(secret.text("a") == "secret\n")
    }
}
