import Model

/// A certificate, with the authorities that its holder trusts.
struct Certificate: Equatable {
    var issuer: String
    var trusted: [String]
    /// etcd logs its holder in under this name; empty for none.
    var commonName = ""

    static func authorities(in text: String) -> [String] { text.split(separator: ",").map(String.init) }
}

/// A program that connects to members: where it sits, and what it shows.
struct Client: Equatable, CustomStringConvertible {
    /// Whether it is on another machine than the controller's, and so reaches no loopback address.
    var isRemote = false
    /// Nil if it connects without TLS.
    var certificate: Certificate?
    /// The password of root.
    var password: String?

    var description: String {
        "a client on \(isRemote ? "another" : "the controller's") machine, with "
            + "\(certificate.map { "a certificate of \($0.issuer)" } ?? "no TLS") and \(password ?? "no password")"
    }

    func isLoggedIn(by users: Users) -> Bool {
        users.accept(password) || password == nil && certificate?.commonName == "root"
    }

    /// Why a member does not serve it; nil if it does.
    func obstacle(at home: Home) -> String? {
        guard home.serves, let launch = home.process?.launch, let users = home.data?.state.keys.users else {
            return "\(home.name) does not serve"
        }
        if isRemote, !HostName.isOnNetwork(url: launch.clientURL) { return "it cannot reach \(launch.clientURL)" }
        if let certificate {
            guard launch.settings.tls != .off, let other = home.certificate else { return "\(home.name) has no TLS" }
            guard certificate.trusted.contains(other.issuer), other.trusted.contains(certificate.issuer) else {
                return "\(home.name) has the authority \(other.issuer)"
            }
        } else if launch.settings.tls == .required || home.process?.isOneWay == true {
            return "\(home.name) requires TLS"
        }
        return isLoggedIn(by: users) ? nil : "\(home.name) rejects the password"
    }
}
