import Glibc
public import Model
import Transport

/// A real Chromium without a window, driven over WebDriver (https://www.w3.org/TR/webdriver2/).
public struct Browser: Sendable {
    private static let driver = "/usr/bin/chromedriver"
    private static let chromium = "/usr/bin/chromium"

    public static var isInstalled: Bool { access(driver, X_OK) == 0 && access(chromium, X_OK) == 0 }

    private let http: HTTPClient
    private let session: String

    /// Runs `body` with a browser that has a profile of its own, and ends the browser in all cases.
    public static func run<Result>(_ body: (Browser) async throws -> Result) async throws -> Result {
        let directory = try TemporaryDirectory("browser")
        let port = try FreePort.next()
        let process = try await ChildProcess.start(
            driver, ["--port=\(port)", "--log-level=SEVERE"],
            environment: ["PATH": "/usr/bin:/bin", "HOME": directory.path, "TMPDIR": directory.path])
        do {
            let http = HTTPClient(engine: HTTPEngine(), endpoint: try Endpoint(url: "http://127.0.0.1:\(port)"))
            try await eventually("chromedriver answers", timeout: .seconds(30)) {
                try await call(http, "GET", "/status")["ready"] == true
            }
            let browser = Browser(http: http, session: try await begin(http, profile: directory.file("profile")))
            let result: Result
            do {
                result = try await body(browser)
            } catch {
                print("The page at the end: \(((try? await browser.text) ?? "").prefix(1_000))")
                _ = try? await browser.call("DELETE", "")  // Report the first error.
                throw error
            }
            _ = try await browser.call("DELETE", "")
            try await process.end()
            return result
        } catch {
            try? await process.end()  // Report the first error.
            throw error
        }
    }

    private static func begin(_ http: HTTPClient, profile: String) async throws -> String {
        let arguments = [
            "--headless=new", "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage", "--no-first-run",
            "--disable-background-networking", "--disable-component-update", "--disable-sync",
            "--host-resolver-rules=MAP * ~NOTFOUND , EXCLUDE 127.0.0.1", "--window-size=1440,900",
            "--user-data-dir=\(profile)",
        ]
        let answer = try await call(
            http, "POST", "/session",
            [
                "capabilities": [
                    "alwaysMatch": [
                        "browserName": "chrome", "acceptInsecureCerts": true, "goog:loggingPrefs": ["browser": "ALL"],
                        "goog:chromeOptions": [
                            "binary": .string(chromium), "args": .array(arguments.map { .string($0) }),
                        ],
                    ]
                ]
            ])
        guard let session = answer["sessionId"]?.string else { throw TestSupportError("no session: \(answer)") }
        return session
    }

    public func open(_ url: String) async throws {
        _ = try await call("POST", "/url", ["url": .string(url)])
    }

    /// Runs the body of a function in the page and returns its result; a promise is awaited.
    @discardableResult
    public func run(_ script: String, _ arguments: Value...) async throws -> Value {
        try await call("POST", "/execute/sync", ["script": .string(script), "args": .array(arguments)])
    }

    /// The text that a person sees in the page.
    public var text: String {
        get async throws { try await run("return document.body.innerText").string ?? "" }
    }

    /// Waits until a text is visible.
    public func wait(for text: String, timeout: Duration = .seconds(20)) async throws {
        try await eventually("the page shows \"\(text)\"", timeout: timeout, poll: .milliseconds(100)) {
            let shown = try await self.text
            guard !shown.contains(text) else { return true }
            throw TestSupportError("It shows: \(shown.prefix(600))")
        }
    }

    /// The messages of the browser's log since the last call, without those about the browser's own pages.
    public func log() async throws -> [String] {
        let entries = try await call("POST", "/se/log", ["type": "browser"]).array ?? []
        return entries.compactMap { $0["message"]?.string }.filter { !$0.hasPrefix("chrome://") }
    }

    /// Sends a command of the DevTools protocol and returns its result.
    public func inspect(_ command: String, _ parameters: Value = [:]) async throws -> Value {
        try await call("POST", "/goog/cdp/execute", ["cmd": .string(command), "params": parameters])
    }

    private func call(_ method: String, _ path: String, _ body: Value? = nil) async throws -> Value {
        try await Self.call(http, method, "/session/\(session)\(path)", body)
    }

    private static func call(
        _ http: HTTPClient, _ method: String, _ path: String, _ body: Value? = nil
    ) async throws -> Value {
        let answer = try await http.send(
            HTTPClientRequest(
                method: method, path: path, headers: [("Content-Type", "application/json")], body: body?.jsonBytes,
                timeout: .seconds(60)))
        let document = try Value(json: answer.body)
        guard answer.status == 200 else {
            throw TestSupportError("\(method) \(path): \(document[path: "value", "message"]?.string ?? "")")
        }
        return document["value"] ?? .null
    }
}
