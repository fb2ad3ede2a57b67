import Crypto
package import Diagnosis
package import Etcd
import Model
package import Transport

/// Asks the members of a cluster from one of its nodes.
///
/// A member that has started without a quorum answers only at its peer port, so both ports are asked.
package struct PeerSurvey: Sendable {
    package let engine: HTTPEngine
    package var clientTLS: TLSOptions = TLSOptions()
    var peerTLS: TLSOptions = TLSOptions()
    package var credentials: EtcdCredentials?

    package init(engine: HTTPEngine, credentials: EtcdCredentials? = nil, asksForHashes: Bool = true) {
        self.asksForHashes = asksForHashes
        self.engine = engine
        self.credentials = credentials
    }

    /// Whether a member that does not serve is asked for its hash, the only way to its revision; this holds up its writes.
    private let asksForHashes: Bool
    /// The URLs at which the member of this node listens, for a machine on which the advertised ones fail.
    private var local: (peer: [String], client: [String]) = ([], [])
    /// The member of this node, as its settings describe it.
    private var own: EtcdMember = EtcdMember()
    /// The name in the certificate at each of those that is not advertised.
    private var serverNames: [String: String] = [:]
    /// Whether the member of this node serves the network only with TLS.
    private var isEncrypted: Bool = false

    private static let patience: Duration = .seconds(5)

    /// Takes the certificates of a node; for a missing one, an authority whose key is there issues one for an hour.
    package mutating func identify(as node: NodeDescription, in files: NodeFiles) {
        // A file that cannot be read shows as a failure of TLS.
        func text(_ file: String?) -> String? {
            file.flatMap { try? files.bytes($0) }.map { String(decoding: $0, as: UTF8.self) }
        }
        func options(_ authority: String?, _ certificate: String?, _ key: String?) -> TLSOptions {
            var tls: TLSOptions = TLSOptions()
            tls.certificateAuthority = text(authority)
            if let certificate = text(certificate), let key = text(key) {
                (tls.clientCertificate, tls.clientKey) = (certificate, key)
            } else if let issued = try? CertificateAuthority(
                certificatePEM: text(authority) ?? "",
                privateKeyPEM: text(authority.map { $0.dropLast(4) + ".key" }) ?? ""
            )
            .issueClientCertificate(commonName: "lodestone-recover", lifetime: .seconds(3600)) {
                (tls.clientCertificate, tls.clientKey) = (issued.certificatePEM, issued.privateKeyPEM)
            }
            return tls
        }
        let named: [String: String] = node.namedFiles
        clientTLS = options(node.authority, node.client?.certificate, node.client?.key)
        peerTLS = options(
            named["peer-trusted-ca-file"], named["peer-client-cert-file"] ?? named["peer-cert-file"],
            named["peer-client-key-file"] ?? named["peer-key-file"])
        // With this flag, the members do not verify each other either.
        peerTLS.skipsVerification = named["peer-cert-file"] == nil && node.flags["peer-auto-tls"] == "true"
        own = node.member
        let urls: MemberURLs = MemberURLs(flags: node.flags)
        isEncrypted = !urls.advertisedClient.isEmpty && urls.advertisedClient.allSatisfy { $0.scheme == .https }
        let advertised: [Endpoint] = EtcdMember(peerURLs: own.peerURLs, clientURLs: urls.advertisedClient.map(\.url))
            .clientAddresses(isHere: true).compactMap { try? Endpoint(url: $0) }
        local.peer = reach(urls.listenPeer, advertisedAs: urls.advertisedPeer)
        local.client = reach(urls.listenClient, advertisedAs: advertised)
    }

    /// The URLs at which the member of this node may answer clients, the advertised ones first.
    package func clientURLs(of own: EtcdMember) -> [String] {
        (own.clientAddresses(isHere: true) + local.client).distinct
    }

    private mutating func reach(_ listening: [Endpoint], advertisedAs advertised: [Endpoint]) -> [String] {
        listening.map { own in
            let url: String = own.isWildcard ? "\(own.scheme.rawValue)://127.0.0.1:\(own.port)" : own.url
            if !advertised.contains(where: { $0.url == url }) {
                serverNames[url] = advertised.first { !$0.isWildcard }?.host
            }
            return url
        }
    }

    private func endpoint(_ url: String, _ tls: TLSOptions) throws(EndpointError) -> Endpoint {
        var tls: TLSOptions = tls
        tls.serverName = serverNames[url]
        return try Endpoint(url: url, tls: url.hasPrefix("https://") ? tls : nil)
    }

    package func client(at url: String, isAnonymous: Bool = false) throws(EndpointError) -> EtcdClient {
        // The URL may come from a storage, and only TLS shows who answers there.
        let losesTLS: Bool = isEncrypted && !url.hasPrefix("https://") && !local.client.contains(url)
        return EtcdClient(
            engine: engine, endpoint: try endpoint(url, clientTLS),
            credentials: isAnonymous || losesTLS ? nil : credentials, timeout: Self.patience)
    }

    /// Asks these members, and all that they list.
    package func ask(_ known: [EtcdMember]) async -> [PeerSighting] {
        var (asked, seen): ([EtcdMember], [PeerSighting]) = ([], [])
        for _ in 0..<3 {
            var round: [EtcdMember] = []
            let all: [EtcdMember] = known + seen.flatMap(\.members)
            for var member in all.filter({ !$0.peerURLs.isEmpty }) + all
            where !(asked + round).contains(where: {
                $0.hasAddress(of: member) && (member.peerURLs.isEmpty || !$0.peerURLs.isEmpty)
            }) {
                member.clientURLs = all.filter(member.hasAddress).flatMap(\.clientURLs).distinct
                if member.hasAddress(of: member) { round.append(member) }
            }
            asked += round
            await withTaskGroup(of: PeerSighting.self) { group in
                for member in round { group.addTask { await ask(member) } }
                for await sighting in group { seen.append(sighting) }
            }
        }
        var distinct: [PeerSighting] = []
        let serving: [PeerSighting] = seen.filter(\.serves)
        for sighting in serving.filter({ $0.peerPortFailure == nil }) + serving + seen.filter({ $0.cluster != nil })
            + seen
        {
            let member: EtcdMember = sighting.member
            let isKnown: Bool = distinct.map(\.member).contains { known in
                let isLocated: Bool = !member.foundAt.isEmpty || !known.foundAt.isEmpty
                return known.hasAddress(of: member)
                    || isLocated && known.id == member.id && known.isOnMachine(of: member)
            }
            if !isKnown { distinct.append(sighting) }
        }
        return distinct.sorted { $0.member.label < $1.member.label }
    }

    /// Asks some members, but sends the password only to the `proven` ones among them, and to those that these list.
    ///
    /// The token of one node is enough to write any address into its saved files, and a certificate of the cluster's
    /// authority does not show a member.
    func ask(_ all: [EtcdMember], proven: [EtcdMember]) async -> [PeerSighting] {
        guard credentials != nil else { return await ask(all) }
        var sightings: [PeerSighting] = await ask(proven)
        let asked: Set<String> = Set((proven + sightings.map(\.member)).flatMap { $0.peerURLs + $0.clientURLs })
        let rest: [EtcdMember] = all.filter { member in
            !asked.isSuperset(of: member.peerURLs + member.clientURLs)
                && !sightings.contains { $0.serves && $0.member.hasAddress(of: member) }
        }
        var anonymous: PeerSurvey = self
        anonymous.credentials = nil
        for var seen in await anonymous.ask(rest) {
            if seen.serves || seen.demandsUser {
                let url: String = (seen.servingURL ?? seen.member.clientURLs.first ?? "URL").inert
                let problem: String =
                    "only saved files of nodes name it, so it gets no password; if it is a member, add --join \(shell: url)"
                seen = PeerSighting(member: seen.member, distrust: problem)
            }
            seen.isUnproven = true
            if let index = sightings.firstIndex(where: { $0.member.hasAddress(of: seen.member) }) {
                if sightings[index].cluster == nil, sightings[index].distrust == nil {
                    sightings[index].distrust = seen.distrust
                }
            } else {
                sightings.append(seen)
            }
        }
        return sightings.sorted { $0.member.label < $1.member.label }
    }

    /// An etcd that ends at each start seems to reject the certificate if it cuts a handshake, so it is asked again.
    private func askPatiently(_ member: EtcdMember, isLocal: Bool) async -> PeerSighting {
        var seen: PeerSighting = await askOnce(member, isLocal: isLocal)
        for _ in 1...2 where seen.distrust != nil && !seen.hasUntrustedPeerPort {
            try? await Task.sleep(for: .milliseconds(300))
            seen = await askOnce(member, isLocal: isLocal)
        }
        return seen
    }

    package func ask(_ member: EtcdMember) async -> PeerSighting { await askPatiently(member, isLocal: false) }

    /// Asks the member of this node where it listens; the caller knows that it runs with the data of this ID.
    func askLocally(_ own: EtcdMember, as id: MemberID) async -> PeerSighting {
        var member: EtcdMember = own
        member.id = id
        return await askPatiently(member, isLocal: true)
    }

    private func askOnce(_ member: EtcdMember, isLocal: Bool) async -> PeerSighting {
        var seen: PeerSighting = PeerSighting(member: member)
        let end: ContinuousClock.Instant = .now + Self.patience
        let peerURLs: [String] = isLocal ? local.peer : member.peerAddresses
        for url in peerURLs where seen.cluster == nil { await askPeerPort(url, as: isLocal ? member.id : nil, &seen) }
        for url in isLocal ? local.client : clientAddresses(of: member, seenAs: seen.member) where !seen.serves {
            // A member without a quorum hangs at each of its URLs.
            guard !isLocal || .now < end else { break }
            await askClientPort(url, &seen)
        }
        // Only its client port has shown where the member is.
        for url in seen.member.foundAt where !isLocal && !peerURLs.contains(url) {
            await askPeerPort(url, as: nil, &seen)
        }
        if seen.serves { (seen.distrust, seen.closedClientURL) = (nil, nil) }
        // The hash reads the whole database, which harms no client of a member that does not serve.
        if asksForHashes, seen.cluster != nil, !seen.serves, seen.revision == nil, seen.distrust == nil,
            let url = peerURLs.first
        {
            seen.revision = await hash(atPeerPort: url, revision: 0, timeout: .seconds(30))?.revision
        }
        return seen
    }

    private func clientAddresses(of expected: EtcdMember, seenAs seen: EtcdMember) -> [String] {
        var member: EtcdMember = seen
        member.clientURLs = expected.clientURLs + seen.clientURLs
        let isHere: Bool =
            !member.clientURLs.contains(where: Endpoint.isOnLoopback(url:)) || member.hasAddress(of: own)
            || LocalAddress.isOwn(anyOf: member.peerAddresses)
        return member.clientAddresses(isHere: isHere)
    }

    /// The HashKV at a revision, where 0 is the latest one; this page needs neither a quorum nor a user.
    package func hash(atPeerPort url: String, revision: Int64, timeout: Duration) async -> KeyspaceHash? {
        let request: HTTPClientRequest = HTTPClientRequest(
            path: "/members/hashkv", body: Array(#"{"revision":\#(revision)}"#.utf8), timeout: timeout)
        guard let answer = try? Value(json: try await page(request, at: url).body),
            let latest = answer[path: "header", "revision"]?.integer
        else { return nil }
        return KeyspaceHash(
            hash: UInt32(truncatingIfNeeded: answer["hash"]?.integer ?? 0), revision: revision == 0 ? latest : revision,
            compactRevision: answer["compact_revision"]?.integer ?? 0)
    }

    private func page(_ request: HTTPClientRequest, at url: String) async throws -> HTTPClientResponse {
        let client: HTTPClient = HTTPClient(
            engine: engine, endpoint: try endpoint(url, peerTLS))
        defer { client.close() }
        return try await client.send(request)
    }

    private func askPeerPort(_ url: String, as known: MemberID?, _ seen: inout PeerSighting) async {
        do {
            let answer: HTTPClientResponse = try await page(
                HTTPClientRequest(path: "/members", timeout: Self.patience), at: url)
            guard let id = answer.header("x-etcd-cluster-id").flatMap({ ClusterID(text: $0) }),
                var members = PeerMemberList.members(in: answer.text)
            else { return seen.peerPortFailure = "\(url) answers, but not as the peer port of an etcd" }
            // The etcd of an interrupted recovery is no member.
            guard !TailReplay.isReplay(members) else { return }
            let expected: EtcdMember = seen.member
            if known == nil, !members.contains(where: { $0.hasAddress(of: expected) }),
                let sender = members.first(where: { members.count == 1 || $0.name == expected.name })
            {
                members = members.locating(sender.id, at: [url])
            }
            (seen.cluster, seen.members, seen.distrust) = (id, members, nil)
            seen.peerPortFailure = nil
            seen.clockOffset = answer.header("date").flatMap(EtcdV2Clock.moment).map { $0 - .now }
            // The page does not say who has sent it. Members that only the database remembers can have the same address.
            let here: [EtcdMember] = members.filter { $0.id == known || $0.hasAddress(of: seen.member) }
            let own: EtcdMember? = here.first { $0.id == known ?? seen.member.id } ?? here.first
            seen.member.id = known ?? 0
            if let own { seen.member = own }
        } catch {
            guard let error = error as? HTTPClientError else { return }
            // The words of the library add only the address and a duration to this message.
            let isUnconnected: Bool = error.connectFailure == .unanswered
            seen.peerPortFailure = isUnconnected ? String(error.message.prefix { $0 != "(" }).trimmed : error.message
            seen.isPeerPortOpen = error.kind == .unavailable && error.connectFailure == nil
            seen.hasUntrustedPeerPort = error.isUntrusted
            if error.isUntrusted { seen.distrust = error.description }
        }
    }

    private func askClientPort(_ url: String, _ seen: inout PeerSighting) async {
        guard let anonymous = try? client(at: url, isAnonymous: true), let client = try? client(at: url) else { return }
        defer { for used in [anonymous, client] { used.close() } }
        do throws(EtcdError) {
            _ = try await anonymous.latestRevision()
        } catch {
            if error.code == .untrusted { seen.distrust = error.description }
            seen.demandsUser = error.isDenial
            let isClosed: Bool = seen.cluster != nil && error.code == .unavailable && error.wasSent == .no
            if isClosed { seen.closedClientURL = seen.closedClientURL ?? url }
            // etcd checks the user only after a majority has confirmed the read.
            guard error.isDenial || error.code == .corrupt else {
                guard seen.cluster == nil,
                    let list = try? await anonymous.memberList(linearizable: false, timeout: .seconds(2))
                else { return }
                if take(list, from: url, into: &seen) { seen.revision = try? await anonymous.status().header.revision }
                return
            }
        }
        if credentials != nil { seen.refusedLogin = await refusal(of: client) }
        // Later releases give status and list only to a user; the peer port then has to do.
        if let list = try? await client.memberList(linearizable: false), !take(list, from: url, into: &seen) { return }
        guard seen.cluster != nil else {
            return seen.distrust = "\(url) serves, but shows its members only to a user; add --user"
        }
        let status: EtcdStatus? = try? await client.status()
        seen.version = status.flatMap { EtcdVersion($0.version) }
        seen.databaseSize = Int64(clamping: status?.databaseSize ?? 0)
        seen.alarms = ["NOSPACE", "CORRUPT"].filter { name in status?.errors.contains { $0.contains(name) } ?? false }
        (seen.servingURL, seen.revision, seen.isLeader) = (url, status?.header.revision, status?.isLeader ?? false)
    }

    private func refusal(of client: EtcdClient) async -> String? {
        do {
            _ = try await client.latestRevision()
            return nil
        } catch {
            return error.code == .wrongPassword ? error.message : nil
        }
    }

    /// Takes a list unless another member has sent it, as at a client URL on loopback.
    private func take(_ list: EtcdMemberList, from url: String, into seen: inout PeerSighting) -> Bool {
        let id: MemberID = list.header.memberID
        guard let listed = list.members.first(where: { $0.id == id }) else { return false }
        let place: [String] = seen.cluster != nil ? seen.member.foundAt : peerURLs(of: listed, answeringAt: url)
        let members: [EtcdMember] = list.members.locating(id, at: place)
        guard let sender = members.first(where: { $0.id == id }),
            seen.member.peerURLs.isEmpty || listed.hasAddress(of: seen.member) || sender.hasAddress(of: seen.member)
                || seen.cluster != nil && id == seen.member.id
        else { return false }
        (seen.cluster, seen.members, seen.member) = (list.header.clusterID, members, sender)
        return true
    }

    /// The peer URLs of a member with the host at which it answers clients; none if that is this machine.
    private func peerURLs(of member: EtcdMember, answeringAt url: String) -> [String] {
        guard member.namesNoMachine, let machine = try? Endpoint(url: url), !own.clientURLs.contains(url),
            !LocalAddress.isOwn(anyOf: [url])
        else { return [] }
        return member.peerURLs.compactMap { try? Endpoint(url: $0).url(onMachineOf: machine) }
    }
}

extension EtcdError {
    /// Whether a running member has refused the user, who can also be the name in a certificate.
    package var isDenial: Bool {
        [.permissionDenied, .unauthenticated, .wrongPassword, .authPrecondition].contains(code)
    }
}
