@testable import Client
import Model
import Testing

struct APIRejectionTests {
    @Test(
        "Field paths in the notation of servers are parsed",
        arguments: [
            ("spec.size", "spec.size"), ("spec.endpoints[0]", "spec.endpoints[0]"), ("", ""),
            ("metadata.labels[a.b/c]", "metadata.labels[a.b/c]"), ("a[1][2].b", "a[1][2].b"),
        ])
    func paths(text: String, shown: String) {
        let path = FieldPath(parsing: text)
        #expect(path.description == shown)
        #expect(text.contains("[0]") ? path.steps.last == .element(0) : true)
    }

    @Test("Every response of a server gives an error message")
    func statuses() {
        let body = Array(
            #"{"kind":"Status","reason":"Invalid","message":"m","details":{"causes":[{"field":"f","message":"c"}]}}"#
                .utf8)
        #expect(
            APIRejection(code: 422, body: body)
                == APIRejection(code: 422, reason: "Invalid", message: "m", causes: [.init(field: "f", message: "c")]))
        #expect(APIRejection(code: 502, body: Array("Bad gateway\n".utf8)).message == "Bad gateway")
        #expect(APIRejection(code: 500, body: []).message == "the server answered 500 and gave no reason")
    }
}
