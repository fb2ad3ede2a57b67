import Crypto
public import Model
import Hosts
import Store

/// Why a machine cannot be invited or cannot join, as a clause.
public struct HostAccessProblem: Error, Equatable, CustomStringConvertible {
    public let description: String
}

/// Machines join with an invitation: a secret that works once and ends soon.
///
/// The secret itself is never sent. The machine signs its request with it, and checks the answer with the fingerprint of
/// the authority, so it does not matter which certificate the API has.
extension HostAccess {
    /// The reason for every invitation that does not exist, so that an answer shows nothing to strangers.
    private static let refusal = HostAccessProblem(
        description: "the invitation is unknown, used or expired; create a new one with `lodestone host invite`")

    private static func secretName(of host: String) -> String { "host-invitation-\(host)" }

    /// Invites a machine.
    ///
    /// - Parameters:
    ///   - host: the name for its record.
    ///   - zone: its zone; empty for none.
    ///   - lifetime: how long the invitation is valid.
    /// - Returns: the secret, which is stored only as a digest, the fingerprint of the authority, and the end.
    /// - Throws: `HostAccessProblem` if the name is not valid or already used, `StoreError`, `CryptoError`.
    public func invite(
        _ host: String, zone: String, lifetime: Duration
    ) async throws -> (secret: String, fingerprint: String, expires: Timestamp) {
        guard host != LocalHost.localName, try await store.find(EtcdHost.self, named: host) == nil else {
            throw HostAccessProblem(
                description: "the machine \"\(host)\" exists already; choose another name, or remove it first with "
                    + "`lodestone host remove \(shell: host)`")
        }
        var record = EtcdHost()
        record.metadata = ObjectMeta(name: host, namespace: "")
        record.spec.zone = zone
        _ = try EtcdHost(document: record.document)  // Checks the name.
        let authority = try await authority()
        let (secret, expires) = (BearerSecret.make(), now() + lifetime)
        _ = try await put(
            Self.secretName(of: host),
            ["digest": BearerSecret.digest(of: secret), "zone": zone, "expires": expires.description])
        return (secret, try Certificate(pem: authority.certificatePEM).fingerprint(), expires)
    }

    /// Lets an invited machine join: creates its record and its certificate.
    ///
    /// The same request can be sent again if its answer was lost.
    ///
    /// - Parameters:
    ///   - host: the name in the invitation.
    ///   - message: what the machine says about itself, as JSON: its certificate request, its port, and its address if
    ///     it differs from `sender`.
    ///   - code: the HMAC-SHA256 of `message`, whose key is the digest of the secret.
    ///   - sender: the IP address from which the request came.
    /// - Returns: the certificate, the authority and the address of the machine.
    /// - Throws: `HostAccessProblem`, `StoreError`, `CryptoError`.
    public func join(_ host: String, message: String, code: String, from sender: String) async throws -> Value {
        guard var invitation = try await secret(Self.secretName(of: host)),
            let digest = invitation.text("digest").flatMap({ Hex.decode($0) }),
            let expires = invitation.text("expires").flatMap({ Timestamp($0) }), expires > now(),
            let given = Hex.decode(code), ConstantTime.areEqual(HMACSHA256.code(of: message, key: digest), given)
        else { throw Self.refusal }
        let request = try Value(json: message)
        guard let pem = request["request"]?.string, let port = request["port"]?.integer, (1...65535).contains(port)
        else { throw HostAccessProblem(description: "the request needs a certificate request and a port") }
        let mark = Hex.encode(SHA256.hash(message))
        if let used = invitation.text("used"), used != mark { throw Self.refusal }
        let isRepeated = invitation.text("used") != nil
        invitation.data["used"] = Base64.encode(Array(mark.utf8))
        // Of two requests at the same time, only one finds the Secret unchanged.
        try await store.update(invitation)

        let address = request["address"]?.string ?? sender
        var record = EtcdHost()
        if let existing = try await store.find(EtcdHost.self, named: host) {
            guard isRepeated else { throw Self.refusal }
            record = existing
        } else {
            record.metadata = ObjectMeta(name: host, namespace: "")
            record.spec.zone = invitation.text("zone") ?? ""
            record.spec.url = "https://\(address.contains(":") ? "[\(address)]" : address):\(port)"
            record = try await store.create(record)
        }
        let issued = try await issue(pem, for: record)
        return [
            "certificate": .string(issued.certificate), "authority": .string(issued.authority),
            "address": .string(address),
        ]
    }

    /// Removes invitations that can no longer be used.
    func removeExpiredInvitations() async throws {
        for secret in try await store.list(Secret.self, in: Self.namespace)
        where secret.metadata.name.hasPrefix(Self.secretName(of: "")) {
            guard let expires = secret.text("expires").flatMap({ Timestamp($0) }), expires <= now() else { continue }
            try await store.delete(secret)
        }
    }
}
