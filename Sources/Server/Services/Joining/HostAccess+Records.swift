import Crypto
public import Model
public import Hosts
import Store

/// A machine that no controller calls asks whether it was removed, before it starts its members.
extension HostAccess {
    /// The largest age of the records of a controller that follows others.
    private static let ageLimit = Duration.seconds(10)

    /// Answers a machine whether it still has a record.
    ///
    /// - Parameter question: The question, with the certificate of the machine.
    /// - Returns: The answer and its proof, as `hasRecord` and `proof`.
    /// - Throws: `HostAccessProblem` if the certificate is not that of a machine, or if the answer is not certain;
    ///   `StoreError`, `CryptoError`.
    public func answer(_ question: HostRecordQuestion) async throws -> Value {
        if let standing = store.standing, standing.age.map({ $0 > Self.ageLimit }) ?? true {
            throw HostAccessProblem(description: "the records of this controller are not current; ask again later")
        }
        let refusal = HostAccessProblem(description: "the certificate is not that of a machine of this controller")
        guard let stored = try await secret(Self.authorityName) else { throw refusal }
        let authority = try CertificateAuthority(
            certificatePEM: stored.text("ca.crt") ?? "", privateKeyPEM: stored.text("ca.key") ?? "")
        let issuer = try Certificate(pem: authority.certificatePEM)
        guard let certificate = try? Certificate(pem: question.certificate), try certificate.isSigned(by: issuer) else {
            throw refusal
        }
        // The ledger is read first, so that these records are never older than it.
        let known = try await HostLedger(store: store).uids()
        let present = try await store.list(EtcdHost.self).map(\.metadata.uid)
        let hasRecord = try certificate.isOfMachine(among: present)
        guard try hasRecord || certificate.isOfMachine(among: known) else {
            throw HostAccessProblem(description: "this controller does not know the record of the machine")
        }
        return [
            "hasRecord": .bool(hasRecord),
            "proof": .string(try question.proof(hasRecord: hasRecord, by: authority)),
        ]
    }
}

extension Certificate {
    /// Whether it was issued for a machine whose record has one of these uids.
    fileprivate func isOfMachine(among uids: [String]) throws(CryptoError) -> Bool {
        for uid in uids where try covers(host: HostCredentials.serverName(ofRecord: uid)) { return true }
        return false
    }
}
