import API
import Testing

struct CommandVersionTests {
    private static let command = ["User-Agent": "lodestone", "Accept": "application/json"]

    @Test("A command without a version is refused, but can still find the controller and read its version")
    func outdated() async throws {
        let api = try await APIFixture()
        let answer = try await api.call("GET", "/api/v1/namespaces", headers: Self.command)
        #expect(answer.status == 400 && answer.message.hasPrefix("this lodestone command is older than version 2.0.0"))
        for path in ["/version", "/livez"] {
            #expect(try await api.call("GET", path, headers: Self.command).status == 200)
        }
    }

    @Test(
        "A present command, other controllers and other programs are served, and learn the version",
        arguments: [
            command.merging(["Lodestone-Version": "2.0.0"]) { $1 }, ["User-Agent": "lodestone", "Accept": "*/*"],
            ["User-Agent": "kubectl/v1.32.5", "Accept": "application/json"],
        ])
    func served(headers: [String: String]) async throws {
        let api = try await APIFixture { $0.programVersion = "2.3.4" }
        let answer = try await api.call("GET", "/api/v1/namespaces", headers: headers)
        #expect(answer.status == 200 && answer.header("Lodestone-Version") == "2.3.4")
    }
}
