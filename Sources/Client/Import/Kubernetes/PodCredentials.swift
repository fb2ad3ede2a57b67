import Crypto
import Etcd
import Model
import NodeReading

/// Decides which values of Secrets are the credentials for an etcd in Kubernetes.
///
/// Every chart has its own names for the keys, so certificates are recognized by their content. No message contains a
/// value.
struct PodCredentials: Sendable {
    /// A value with its origin, for messages.
    struct Found<Content: Sendable>: Sendable {
        let content: Content
        let origin: String
        /// Nil if the value stands in the Pod itself.
        let place: PodSources.Key?
    }

    /// A certificate with its private key.
    struct KeyPair: Sendable {
        let certificate: PodSources.Key
        let chain: CertificateChain
        let key: String
        let keyPlace: PodSources.Key
    }

    /// A member; nil if none is known.
    let pod: EtcdPod?
    let service: String
    /// The Secrets that the user has named, which come first.
    let named: [PodSources.Name]
    var sources: PodSources

    /// The endings of Secrets with a client certificate that no member mounts: those of Kamaji, etcd-io/etcd-operator
    /// and Kstone, and the usual ones with cert-manager.
    private static let clientEndings: [String] = [
        "root-client-certs", "client-certs", "client-tls", "client-cert", "client",
    ]

    private func file(_ flag: String) -> PodSources.Key? { pod?.file(pod?.flags[flag], in: sources) }

    private func chain(_ key: PodSources.Key?) -> CertificateChain? { CertificateChain(key.flatMap { sources[$0] }) }

    /// The objects that the flags of the member lead to.
    var needed: [PodSources.Name] {
        ["cert-file", "key-file", "trusted-ca-file", "root-password-file"].compactMap { file($0)?.source }
    }

    /// The further objects that may have a client certificate or the authority.
    var possible: [PodSources.Name] {
        let owner = pod.map { String($0.name[..<($0.name.lastIndex(of: "-") ?? $0.name.endIndex)]) }
        let usual = [owner, service].compactMap(\.self).distinct.flatMap { stem in
            Self.clientEndings.map { PodSources.Name.secret("\(stem)-\($0)") }
        }
        let peers = file("peer-cert-file")?.source
        return (pod?.mounted ?? []).filter { $0 != peers || needed.contains($0) } + usual
    }

    var namesCertificates: Bool { named.flatMap(sources.keys).contains { chain($0) != nil } }

    /// Whether the named Secrets have a client certificate.
    var namesClient: Bool { !pairs(in: named).isEmpty }

    /// Whether the member accepts only clients with a certificate, as it does as soon as it has an authority.
    var needsClient: Bool { pod?.flags["trusted-ca-file"] != nil || pod?.flags["client-cert-auth"] == "true" }

    /// Whether the member makes its own certificate, which no authority has signed.
    var isSelfMade: Bool { pod?.flags["auto-tls"] == "true" && pod?.flags["cert-file"] == nil }

    /// Fails for a named Secret that cannot be read or has nothing to use.
    func checkNamed() throws(CommandFailure) {
        for name in named {
            if let refusal = sources.refusals[name] { throw CommandFailure("\"--kubernetes-secret\": \(refusal)") }
            let keys = sources.keys(of: name)
            guard user(in: name) == nil, !keys.contains(where: { chain($0) != nil }) else { continue }
            throw CommandFailure(
                "\"--kubernetes-secret\": \(name) has no certificate, and no key password or etcd-root-password; its "
                    + "keys: \(keys.isEmpty ? "none" : keys.map(\.key).joined(separator: ", "))")
        }
    }

    /// The certificates that the member's own is verified with; nil if there are none.
    var authority: Found<String>? {
        let own = file("cert-file")
        let server = chain(own)
        let objects = named + [own?.source].compactMap(\.self)
        let keys =
            objects.flatMap(sources.keys) + [file("trusted-ca-file")].compactMap(\.self)
            + possible.flatMap(sources.keys)
        let key = keys.first { key in
            guard let chain = chain(key) else { return false }
            // A certificate that has signed itself is its own authority.
            let isAuthority = chain.first.isAuthority || chain.first.subject == chain.first.issuer
            return isAuthority && server?.isTrusted(by: chain) != false
        }
        return key.flatMap { key in chain(key).map { Found(content: $0.pem, origin: key.description, place: key) } }
    }

    /// A name in the member's certificate, if that lacks one of the hosts; nil if none is needed or known.
    func serverName(for hosts: [String], among names: [String]) -> String? {
        guard let server = chain(file("cert-file")), !hosts.allSatisfy(server.covers) else { return nil }
        return (names + ["localhost"]).first(where: server.covers)
    }

    /// The client certificate; nil if none is named and the member needs none.
    ///
    /// - Throws: `CommandFailure` if the member needs one, and none is found that it accepts.
    func client(at now: Timestamp) throws(CommandFailure) -> KeyPair? {
        let trusted = chain(file("trusted-ca-file"))
        func problem(_ pair: KeyPair) -> String? {
            if pair.chain.first.notAfter < now - Timestamp(secondsSinceEpoch: 0) {
                return "\(pair.certificate) has expired"
            }
            guard let trusted, !pair.chain.isTrusted(by: trusted) else { return nil }
            return "\(pair.certificate) is from an authority that etcd does not trust"
        }
        var found = pairs(in: named)
        if found.isEmpty {
            guard needsClient else { return nil }
            let own = chain(file("cert-file")).flatMap { chain -> KeyPair? in
                guard (try? chain.first.servesMembers()) == true, let certificate = file("cert-file"),
                    let place = file("key-file"), let key = sources[place]
                else { return nil }
                return KeyPair(certificate: certificate, chain: chain, key: key, keyPlace: place)
            }
            found = pairs(in: possible) + [own].compactMap(\.self)
        }
        if let pair = found.first(where: { problem($0) == nil }) { return pair }
        throw CommandFailure(
            (["etcd needs a client certificate, and none was found"] + found.compactMap(problem).distinct + obstacles
                + ["name its Secret with --kubernetes-secret NAME, or its files with --cert and --key"])
                .joined(separator: "\n"))
    }

    func isServers(_ pair: KeyPair) -> Bool { pair.certificate == file("cert-file") }

    /// The user of a named Secret, or else root with the password that Bitnami's image gets.
    ///
    /// - Throws: `CommandFailure` if the member has a password that cannot be read.
    func user() throws(CommandFailure) -> Found<EtcdCredentials>? {
        if let found = named.compactMap(user).first { return found }
        let variable = pod?.variables["ETCD_ROOT_PASSWORD"]
        let key = file("root-password-file") ?? variable?.source
        guard let password = key.map({ sources[$0] }) ?? variable?.text else {
            guard let key else { return nil }
            throw CommandFailure(
                "the password of root is \(key), which cannot be read: "
                    + "\(sources.refusals[key.source]?.description ?? "it has no such key")\n"
                    + "give a user with --kubernetes-secret NAME, or with --user and --password-file")
        }
        guard !password.isEmpty else { return nil }
        return Found(
            content: EtcdCredentials(user: "root", password: Self.line(password)),
            origin: key?.description ?? "the variable ETCD_ROOT_PASSWORD", place: key)
    }

    /// Why objects that the member mounts could not be read.
    var obstacles: [String] {
        (needed + (pod?.mounted ?? [])).compactMap { sources.refusals[$0]?.description }.distinct
    }

    private func user(in name: PodSources.Name) -> Found<EtcdCredentials>? {
        let keys = ["password", "etcd-root-password"].map { PodSources.Key(source: name, key: $0) }
        guard let key = keys.first(where: { sources[$0]?.isEmpty == false }), let password = sources[key] else {
            return nil
        }
        let user = sources[PodSources.Key(source: name, key: "username")].map(Self.line) ?? ""
        return Found(
            content: EtcdCredentials(user: user.isEmpty ? "root" : user, password: Self.line(password)),
            origin: key.description, place: key)
    }

    /// The certificates with their keys, except those of authorities, of the server and of peers.
    private func pairs(in names: [PodSources.Name]) -> [KeyPair] {
        let own = [file("cert-file"), file("peer-cert-file")]
        return names.flatMap(sources.keys).compactMap { key in
            guard !own.contains(key), let chain = chain(key), !chain.first.isAuthority else { return nil }
            return sources.keys(of: key.source).lazy.compactMap { place -> KeyPair? in
                guard let text = sources[place], text.contains("PRIVATE KEY"),
                    (try? chain.first.belongs(toPrivateKeyPEM: text)) == true
                else { return nil }
                return KeyPair(certificate: key, chain: chain, key: text, keyPlace: place)
            }.first
        }
    }

    /// A text without the line break that `echo` adds.
    private static func line(_ text: String) -> String { text.last?.isNewline == true ? String(text.dropLast()) : text }
}
