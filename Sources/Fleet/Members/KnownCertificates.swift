import Crypto
package import Model
import Synchronization

extension Timestamp {
    /// The end of the validity of the first certificate in a PEM text; nil if it cannot be read.
    package init?(endOf pem: String) {
        guard let end = KnownCertificates.end(of: pem) else { return nil }
        self = end
    }
}

/// Remembers the facts about certificates, because the controller needs them in each pass over a cluster.
package enum KnownCertificates {
    private static let ends = KnownFacts<Timestamp?>()
    private static let signatures = KnownFacts<Bool>()
    private static let coverages = KnownFacts<Bool>()
    private static let names: KnownFacts<String> = KnownFacts()

    static func end(of pem: String) -> Timestamp? {
        ends.fact(about: [pem]) {
            let certificate = try? Certificate(pem: pem)
            return certificate.map { Timestamp(secondsSinceEpoch: $0.notAfter.components.seconds) }
        }
    }

    package static func isSigned(_ pem: String, by authority: String) -> Bool {
        signatures.fact(about: [pem, authority]) {
            guard let certificate = try? Certificate(pem: pem), let signer = try? Certificate(pem: authority) else {
                return false
            }
            return (try? certificate.isSigned(by: signer)) ?? false
        }
    }

    /// The common name of a certificate, of several the last, as Go reads it; empty if it has none.
    package static func commonName(of pem: String) -> String {
        names.fact(about: [pem]) {
            // The subject is written as in RFC 2253: a backslash protects a separator.
            var (parts, isEscaped) = ([""], false)
            for character in (try? Certificate(pem: pem))?.subject ?? "" {
                if isEscaped || !"\\,+".contains(character) {
                    parts[parts.count - 1].append(character)
                } else if character != "\\" {
                    parts.append("")
                }
                isEscaped = !isEscaped && character == "\\"
            }
            return parts.last { $0.hasPrefix("CN=") }.map { String($0.dropFirst(3)) } ?? ""
        }
    }

    /// Whether a certificate is valid for all these hosts.
    package static func covers(_ pem: String, _ hosts: [String]) -> Bool {
        coverages.fact(about: [pem] + hosts) {
            guard let certificate = try? Certificate(pem: pem) else { return false }
            return hosts.allSatisfy { (try? certificate.covers(host: $0)) ?? false }
        }
    }
}

/// Facts that follow from texts, each found once.
///
/// Only digests of the texts are kept, so the facts about the certificates of 10,000 clusters fit.
final class KnownFacts<Fact: Sendable>: Sendable {
    private let limit = 262_144
    private let facts = Mutex<[[UInt8]: Fact]>([:])

    /// The fact about some texts; `find` is called only if it is not known.
    func fact(about texts: [String], find: () -> Fact) -> Fact {
        let key = SHA256.hash(texts.joined(separator: "\u{0}"))
        if let known = facts.withLock({ $0[key] }) { return known }
        let fact = find()
        facts.withLock { facts in
            if facts.count >= limit { facts = [:] }
            facts.updateValue(fact, forKey: key)
        }
        return fact
    }
}
