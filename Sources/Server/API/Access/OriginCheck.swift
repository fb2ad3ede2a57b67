import Transport

/// Rejects requests that a page of another site makes a browser send.
///
/// The browser adds the client certificate of the user to such a request, so it would have the rights of the user.
struct OriginCheck: Sendable {
    /// Whether clients use https.
    let isEncrypted: Bool

    /// Checks the headers that only browsers send, and that a page cannot change (Fetch Metadata, RFC 6454).
    ///
    /// - Throws: `.forbidden` for a request from another site.
    func check(_ request: HTTPServerRequest) throws(APIStatus) {
        let site = request.header("sec-fetch-site")?.lowercased()
        switch site {
        // The browser has compared the addresses, also if a proxy changed the header Host.
        case "same-origin", "none": return
        case nil: break
        default: throw Self.refusal(of: "a page of another site")
        }
        for origin in request.headers("origin") where !isOwn(origin.lowercased(), host: request.header("host")) {
            throw Self.refusal(of: "a page of \(origin)")
        }
    }

    private func isOwn(_ origin: String, host: String?) -> Bool {
        guard let host = host?.lowercased(), !host.isEmpty else { return false }
        return origin == "https://\(host)" || !isEncrypted && origin == "http://\(host)"
    }

    private static func refusal(of sender: String) -> APIStatus {
        APIStatus(.forbidden, "the request comes from \(sender); open the address of this server directly")
    }
}

extension HTTPServerRequest {
    var isOfBrowser: Bool {
        header("sec-fetch-site") != nil || header("origin") != nil
            || header("user-agent")?.hasPrefix("Mozilla/") == true
    }
}
