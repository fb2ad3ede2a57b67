package import Model

/// Decides when the authority of a cluster and its certificates are replaced: a pure function of their ages.
///
/// Members and clients trust a new authority for a while before it signs anything. The former one stays trusted until
/// everything that it signed has expired.
package struct CertificateSchedule: Equatable {
    /// How long authorities and certificates are valid.
    package struct Lifetimes: Sendable, Equatable {
        package var authority: Duration = .seconds(10 * 365 * 86_400)
        /// The lifetime of the certificates of members and clients; they are renewed in their last third.
        package var certificate: Duration = .seconds(365 * 86_400)
        /// How long a new authority is trusted before it signs certificates.
        package var overlap: Duration = .seconds(30 * 86_400)

        package init() {}
    }

    /// A change of the authorities.
    package enum Step: Equatable {
        case createAuthority
        case createSuccessor
        case useSuccessor
        case forgetFormer
    }

    package var lifetimes: Lifetimes
    package var now: Timestamp
    /// When the authority that signs expires; nil if there is none.
    package var authority: Timestamp?
    /// When the authority expires that will sign next.
    package var successor: Timestamp?
    /// When the first of the former authorities expires.
    package var former: Timestamp?
    /// Whether all members trust the successor.
    package var isSuccessorTrusted: Bool = false

    package init(lifetimes: Lifetimes, now: Timestamp) { (self.lifetimes, self.now) = (lifetimes, now) }

    /// The next change of the authorities; nil if none is due.
    package var next: Step? {
        guard let authority else { return .createAuthority }
        if let former, former <= now { return .forgetFormer }
        let rest = authority - now
        guard let successor else {
            return rest < lifetimes.certificate * 2 + lifetimes.overlap ? .createSuccessor : nil
        }
        let age = lifetimes.authority - (successor - now)
        return isSuccessorTrusted && (age >= lifetimes.overlap || rest < lifetimes.certificate) ? .useSuccessor : nil
    }

    /// Whether a certificate must be renewed now.
    ///
    /// A new one does not last longer than the authority.
    package func isDue(_ expires: Timestamp) -> Bool {
        guard let authority, expires < authority else { return false }
        return expires - now < lifetimes.certificate / 3
    }
}

/// Which authorities members and clients trust while the certificates of a cluster change from one to another.
package enum TrustChange {
    /// The authorities to trust now.
    ///
    /// - Parameters:
    ///   - trusted: Those that are trusted.
    ///   - wanted: Those that will be trusted at the end.
    ///   - isDone: Whether a wanted authority has signed every certificate in use.
    /// - Returns: The authorities, each as PEM text.
    package static func next(from trusted: [String], to wanted: [String], isDone: Bool) -> [String] {
        isDone ? wanted : wanted + trusted.filter { !wanted.contains($0) }
    }
}
