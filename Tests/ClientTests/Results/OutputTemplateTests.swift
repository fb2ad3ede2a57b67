import Model
import Testing

@testable import Client

struct OutputTemplateTests {
    private static let document: Value = [
        "kind": "List", "labels": ["a.b/c": "x"],
        "items": [["name": "a", "size": 1, "on": true], ["name": "b", "size": 3], ["name": "c", "size": 5]],
    ]

    @Test(
        "A template selects what it selects in kubectl",
        arguments: [
            ("{.kind}", "List"), (".kind", "List"), ("is {$.kind}!", "is List!"), ("{.missing.too}", ""),
            ("{.items[*].name}", "a b c"), ("{.items[-1].size}", "5"), ("{.items[1:].name}", "b c"),
            ("{..size}", "1 3 5"), ("{.labels}", #"{"a.b/c":"x"}"#), (#"{.labels.a\.b/c}"#, "x"),
            ("{.labels['a.b/c']}", "x"), (#"{.items[?(@.name=="b")].size}"#, "3"),
            ("{.items[?(@.size >= 3)].name}", "b c"), ("{.items[?(@.size!=3)].name}", "a c"),
            ("{.items[?(@.on)].name}", "a"), (#"{range .items[:2]}{.name}{"\t"}{.size}{"\n"}{end}"#, "a\t1\nb\t3\n"),
        ])
    func selects(template: String, text: String) throws {
        #expect(try OutputTemplate(template).text(for: Self.document) == text)
    }

    @Test(
        "An incomplete template is refused",
        arguments: ["", "{", "{.a", "{a}", "{.a[}", "{.a[x]}", "{range .a}", "{end}", "{\"a}", "{.a[?(@.b==)]}"])
    func refused(template: String) {
        #expect(throws: UsageError.self) { try OutputTemplate(template) }
    }

    @Test("The template applies to each document, in whatever pieces it is written")
    func pieces() throws {
        let filter = TemplateFilter(try OutputTemplate("{.a};"))
        let output = "{\n  \"a\": \"}\\\"\"\n}\n{\"a\":2}\n"
        #expect(try output.map { try filter.text(for: String($0)) }.joined() == "}\";2;")
    }
}
