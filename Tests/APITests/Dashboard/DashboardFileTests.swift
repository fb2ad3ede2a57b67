import Model
import TestSupport
import Testing
import Transport

/// The files of the dashboard, as the server sends them.
@Suite(.timeLimit(.minutes(10)))
struct DashboardFileTests {
    private static let folder =
        "\(Project.root)/Sources/Server/Dashboard/pages"

    @Test("The executable has every file of the folder, with the same bytes")
    func files() async throws {
        let api = try await APIFixture()
        let names = directoryEntries(Self.folder)
        #expect(names.count > 10)
        for name in names {
            let answer = try await api.call("GET", "/ui/\(name)", token: nil)
            #expect(answer.status == 200, "\(name)")
            #expect(answer.bytes == (try readFile("\(Self.folder)/\(name)")), "\(name)")
        }
        #expect(try await api.call("GET", "/ui/nothing.js", token: nil).status == 404)
        #expect(try await api.call("POST", "/ui/app.js", token: nil).status == 405)
    }

    @Test("The first page names every module, so that the browser fetches all of them at once")
    func modules() throws {
        let page = String(decoding: try readFile("\(Self.folder)/index.html"), as: UTF8.self)
        for name in directoryEntries(Self.folder) where name.hasSuffix(".js") && name != "app.js" {
            #expect(page.contains("<link rel=\"modulepreload\" href=\"\(name)\">"), "\(name)")
        }
    }

    @Test("Pages can load nothing from other servers, and an unchanged file is not sent again")
    func headers() async throws {
        let api = try await APIFixture()
        let answer = try await api.call("GET", "/ui/app.js", token: nil)
        let policy = try #require(answer.header("Content-Security-Policy"))
        #expect(policy.hasPrefix("default-src 'none'; script-src 'self'"))
        #expect(policy.contains("require-trusted-types-for 'script'"))
        #expect(answer.header("Content-Type") == "text/javascript; charset=utf-8")
        let tag = try #require(answer.header("ETag"))
        let again = try await api.call("GET", "/ui/app.js", headers: ["If-None-Match": tag], token: nil)
        #expect(again.status == 304 && again.bytes.isEmpty)
    }

    @Test("A browser that opens the server's address gets to the dashboard, and other clients do not")
    func root() async throws {
        let api = try await APIFixture()
        let browser = try await api.call("GET", "/", headers: ["Accept": "text/html,*/*"], token: nil)
        #expect(browser.status == 302 && browser.header("Location") == "ui/")
        #expect(try await api.call("GET", "/", headers: ["Accept": "application/json"]).status == 404)
    }

    @Test("A link in another site's page opens the dashboard, but its requests to the API are refused")
    func links() async throws {
        let api = try await APIFixture()
        let headers = ["Sec-Fetch-Site": "cross-site"]
        #expect(try await api.call("GET", "/ui/index.html", headers: headers, token: nil).status == 200)
        for path in ["/session", "/session/code", "/report"] {
            #expect(try await api.call("POST", path, ["code": "x"], headers: headers).status == 403, "\(path)")
        }
    }
}
