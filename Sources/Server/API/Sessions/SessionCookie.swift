import Transport

struct SessionCookie: Sendable {
    /// Whether clients use https.
    let isEncrypted: Bool

    /// Returns the value of the cookie in a request; nil if there is none.
    func value(in request: HTTPServerRequest) -> String? {
        let prefix = name(for: request) + "="
        return request.headers("cookie").flatMap { $0.split(separator: ";") }.lazy
            .map { $0.drop { $0 == " " } }.first { $0.hasPrefix(prefix) }.map { String($0.dropFirst(prefix.count)) }
    }

    /// Returns the header that sets the cookie, or removes it if the value is empty.
    func header(_ value: String, for request: HTTPServerRequest) -> HTTPServerField {
        let age = value.isEmpty ? 0 : BrowserSessions.lifetime.components.seconds
        return HTTPServerField(
            "Set-Cookie",
            "\(name(for: request))=\(value); Path=/; Max-Age=\(age); HttpOnly; SameSite=Strict"
                + (isEncrypted ? "; Secure" : ""))
    }

    /// Browsers share cookies between the ports of a host, so the name contains the port: otherwise two controllers
    /// behind forwarded ports would end each other's sessions.
    private func name(for request: HTTPServerRequest) -> String {
        let port = (request.header("host") ?? "").split(separator: ":").last.map(String.init) ?? ""
        return (isEncrypted ? "__Host-" : "") + "lodestone" + (UInt16(port).map { "-\($0)" } ?? "")
    }
}
