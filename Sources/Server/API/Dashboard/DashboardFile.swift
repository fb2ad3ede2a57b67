internal import CDashboard
import Crypto
import Report
import Transport

/// A file of the dashboard, which is part of the executable.
struct DashboardFile: Sendable {
    /// The name below `/ui/`.
    let name: String
    let bytes: [UInt8]
    /// Identifies the content, so that browsers load a file again only after a change.
    let tag: String

    static let all: [DashboardFile] = {
        var files: [DashboardFile] = []
        while let page = lodestone_dashboard_page(files.count)?.pointee {
            let bytes = Array(UnsafeBufferPointer(start: page.bytes, count: page.size))
            files.append(DashboardFile(name: String(cString: page.name), bytes: bytes))
        }
        return files + [DashboardFile(name: "history.css", bytes: Array(PeriodPage.style.utf8))]
    }()

    private init(name: String, bytes: [UInt8]) {
        self.name = name
        self.bytes = bytes
        tag = "\"\(Hex.encode(SHA256.hash(bytes).prefix(12)))\""
    }

    /// The content type, by the ending of the name.
    var contentType: String {
        switch name.split(separator: ".").last {
        case "html": "text/html; charset=utf-8"
        case "js": "text/javascript; charset=utf-8"
        case "css": "text/css; charset=utf-8"
        case "svg": "image/svg+xml"
        default: "application/octet-stream"
        }
    }
}

/// Serves the dashboard below `/ui/`.
enum DashboardFiles {
    /// What the pages may do: run and load files of this server only, and never create markup from text.
    private static let policy = [
        "default-src 'none'", "script-src 'self'", "style-src 'self'", "img-src 'self'", "connect-src 'self'",
        "form-action 'self'", "base-uri 'none'", "frame-ancestors 'none'", "require-trusted-types-for 'script'",
        "trusted-types 'none'",
    ].joined(separator: "; ")

    private static let headers = [
        HTTPServerField("Content-Security-Policy", policy), HTTPServerField("X-Content-Type-Options", "nosniff"),
        HTTPServerField("Referrer-Policy", "no-referrer"), HTTPServerField("Cross-Origin-Opener-Policy", "same-origin"),
        HTTPServerField("Cross-Origin-Resource-Policy", "same-origin"), HTTPServerField("Cache-Control", "no-cache"),
    ]

    /// Leads a browser from `/` and `/ui` to the dashboard; nil for every other request.
    static func redirection(of request: HTTPServerRequest) -> HTTPServerResponse? {
        guard request.method == "GET" || request.method == "HEAD" else { return nil }
        let isRoot = request.path.isEmpty && request.header("accept")?.contains("text/html") == true
        guard isRoot || request.rawPath == "/ui" else { return nil }
        // A relative address also works behind a proxy that adds a path.
        return HTTPServerResponse(status: 302, headers: [HTTPServerField("Location", "ui/")])
    }

    /// Responds with a file; an empty name is the start page.
    ///
    /// - Throws: ``APIStatus/unknownPath`` for an unknown name.
    static func respond(_ request: HTTPServerRequest, _ name: String) throws(APIStatus) -> HTTPServerResponse {
        guard request.method == "GET" || request.method == "HEAD" else { throw .methodNotAllowed }
        let name = name.isEmpty ? "index.html" : name
        guard let file = DashboardFile.all.first(where: { $0.name == name }) else { throw .unknownPath }
        let headers = headers + [HTTPServerField("ETag", file.tag)]
        if request.headers("if-none-match").contains(where: { $0.contains(file.tag) }) {
            return HTTPServerResponse(status: 304, headers: headers)
        }
        return HTTPServerResponse(
            status: 200, headers: headers + [HTTPServerField("Content-Type", file.contentType)],
            body: .bytes(file.bytes))
    }
}
