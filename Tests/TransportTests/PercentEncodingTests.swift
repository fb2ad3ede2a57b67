import Testing

@testable import Transport

struct PercentEncodingTests {
    @Test(
        "Only unreserved characters stay, and decoding returns the text",
        arguments: [
            ("", ""), ("aZ0-._~", "aZ0-._~"), ("a/b c+d", "a%2Fb%20c%2Bd"), ("k=v,l&m", "k%3Dv%2Cl%26m"),
            ("\n%", "%0A%25"), ("é", "%C3%A9"),
        ])
    func part(text: String, encoded: String) {
        #expect(PercentEncoding.encode(text) == encoded)
        #expect(PercentEncoding.decode(encoded, plusIsSpace: true) == text)
    }

    @Test("A path keeps its slashes, and can have any bytes")
    func path() { #expect(PercentEncoding.encode(path: Array("/a b/".utf8) + [0, 0xFF]) == "/a%20b/%00%FF") }
}
