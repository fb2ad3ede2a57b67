import Crypto
import Model
import Traffic

/// Marks the tokens that members issue with their cluster and user, and reads these marks in requests.
///
/// All instances of a gateway derive the same key, so a token works at each of them and after a restart. The proof
/// protects only the attribution of traffic; etcd alone decides about rights.
final class TokenMarks {
    /// The limit for remembered tokens; beyond it, all are checked again.
    private static let capacity: Int = 16_384
    /// A longer name is left out of the token, which every request carries.
    private static let longestUser: Int = 256

    private struct Meaning {
        var user: String = ""
        /// Whether this gateway issued it at the present cluster.
        var isOwn: Bool = false
        /// Whether this gateway issued it at another cluster.
        var isForeign: Bool = false
        /// The length of the token without its mark.
        var length: Int = 0
    }

    private var key: [UInt8] = []
    private var cluster: [UInt8] = []
    /// By a keyed hash of the token, so that no token is kept.
    private var meanings: [Int: Meaning] = [:]

    func configure(_ configuration: GatewayConfiguration) {
        // The name of an instance is the uid of the record, which clients of etcd do not know, and a number.
        let instance = configuration.instance
        key = SHA256.hash("tokens/\(instance[..<(instance.lastIndex(of: "-") ?? instance.endIndex)])")
        cluster = [UInt8](String(configuration.cluster.epoch).utf8)
        meanings = [:]
    }

    func mark(_ issued: [UInt8], user: [UInt8]) -> [UInt8] {
        var token = MarkedToken(
            issued: issued, cluster: cluster, user: user.count > Self.longestUser ? [] : Self.hex(user))
        token.proof = proof(of: token)
        return token.text
    }

    /// The user who got the token from this gateway; empty if that is not known.
    func user(of token: [UInt8]) -> String { meaning(of: token).user }

    /// Whether the token is from the time before a switch to another cluster.
    func isForeign(_ token: [UInt8]) -> Bool { !token.isEmpty && meaning(of: token).isForeign }

    /// The token that a member of the present cluster gets.
    func forMember(_ token: [UInt8]) -> [UInt8] {
        let meaning = meaning(of: token)
        return meaning.isOwn ? [UInt8](token.prefix(meaning.length)) : MarkedToken(token).forMember(isOwn: false)
    }

    private func meaning(of text: [UInt8]) -> Meaning {
        var hasher = Hasher()
        text.withUnsafeBytes { hasher.combine(bytes: $0) }
        let hash = hasher.finalize()
        if let known = meanings[hash] { return known }
        let token = MarkedToken(text)
        var meaning = Meaning(length: token.scheme.count + token.issued.count)
        if !token.cluster.isEmpty, ConstantTime.areEqual(token.proof, proof(of: token)) {
            meaning.user = String(
                decoding: Hex.decode(String(decoding: token.user, as: UTF8.self)) ?? [], as: UTF8.self)
            (meaning.isOwn, meaning.isForeign) = (token.cluster == cluster, token.cluster != cluster)
        }
        if meanings.count >= Self.capacity { meanings = [:] }
        meanings[hash] = meaning
        return meaning
    }

    private func proof(of token: MarkedToken) -> [UInt8] {
        Self.hex(HMACSHA256.code(of: token.claim, key: key).prefix(10))
    }

    private static func hex(_ bytes: some Collection<UInt8>) -> [UInt8] { [UInt8](Hex.encode(bytes).utf8) }
}
