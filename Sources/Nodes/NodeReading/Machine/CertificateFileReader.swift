import Crypto
import Diagnosis
import Model
import Transport

/// Reads the certificates that the flags of a member name, and the one with which a command asks it.
struct CertificateFileReader {
    private typealias Entry = MachineFacts.CertificateFile

    let node: NodeDescription
    let files: NodeFiles

    var all: [MachineFacts.CertificateFile] {
        let urls: MemberURLs = MemberURLs(flags: node.flags)
        let named: [String: String] = node.namedFiles
        var found: [Entry?] = ["trusted-ca-file", "peer-trusted-ca-file"].compactMap { named[$0] }.distinct.map(
            authority)
        found.append(leaf(.server, named["cert-file"], key: named["key-file"], at: urls.advertisedClient))
        // With a certificate of its own for calls to peers, the peer certificate serves only their calls.
        let caller: String? = named["peer-client-cert-file"]
        found.append(
            leaf(
                .peer, named["peer-cert-file"], key: named["peer-key-file"], at: urls.advertisedPeer,
                signedBy: named["peer-trusted-ca-file"], calls: caller == nil && named["peer-trusted-ca-file"] != nil))
        found.append(leaf(.peer, caller, key: named["peer-client-key-file"], signedBy: named["peer-trusted-ca-file"]))
        found.append(leaf(.client, node.client?.certificate, key: node.client?.key, signedBy: named["trusted-ca-file"]))
        let described: [String] = found.compactMap { $0?.path } + named.filter { $0.key.hasSuffix("key-file") }.values
        for path in named.values.sorted() where !described.contains(path) && !files.exists(path) {
            var other: Entry = Entry(path, .authority)
            other.flaw = .missing(path)
            found.append(other)
        }
        return found.compactMap(\.self)
    }

    /// A bundle is valid while one of its certificates is.
    private func authority(_ path: String) -> Entry {
        var entry: Entry = Entry(path, .authority)
        guard let chain = CertificateChain(text(path)) else {
            entry.flaw = flaw(ofUnread: path)
            return entry
        }
        entry.validity = Self.validity(of: chain.all)
        return entry
    }

    private func leaf(
        _ role: Entry.Role, _ path: String?, key: String?, at urls: [Endpoint] = [], signedBy authority: String? = nil,
        calls: Bool = false
    ) -> Entry? {
        guard let path, let key else { return nil }
        var entry: Entry = Entry(path, role)
        guard let chain = CertificateChain(text(path)) else {
            entry.flaw = flaw(ofUnread: path)
            return entry
        }
        entry.validity = Self.validity(of: [chain.first])
        guard let fits = text(key).flatMap({ try? chain.first.belongs(toPrivateKeyPEM: $0) }) else {
            entry.flaw = flaw(ofUnread: key)
            return entry
        }
        let hosts: [String] = urls.filter { $0.scheme == .https && !$0.isWildcard }.map(\.host)
        if !fits {
            entry.flaw = .wrongKey(key)
        } else if let authority, let trusted = CertificateChain(text(authority)), !chain.isTrusted(by: trusted) {
            entry.flaw = .otherAuthority(authority)
        } else if let host = hosts.first, !hosts.contains(where: chain.covers) {
            entry.flaw = .otherHost(host)
        } else if calls, (try? chain.first.servesMembers()) == false {
            entry.flaw = .onlyForServers
        }
        return entry
    }

    /// Nothing is known about a file that this command may not read.
    private func flaw(ofUnread path: String) -> Entry.Flaw? {
        !files.exists(path) ? .missing(path) : text(path) == nil ? nil : .unreadable(path)
    }

    private func text(_ path: String) -> String? {
        (try? files.bytes(path)).map { String(decoding: $0, as: UTF8.self) }
    }

    private static func validity(of certificates: [Certificate]) -> ClosedRange<Timestamp>? {
        guard let start = certificates.map(\.notBefore).min(), let end = certificates.map(\.notAfter).max() else {
            return nil
        }
        let last: Timestamp = Timestamp(secondsSinceEpoch: end.components.seconds)
        return min(last, Timestamp(secondsSinceEpoch: start.components.seconds))...last
    }
}
