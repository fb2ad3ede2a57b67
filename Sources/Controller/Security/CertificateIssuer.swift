import Crypto
import Members
import Model
import Plans

/// Brings the certificates of a cluster up to date, without access to records or members.
struct CertificateIssuer {
    enum Source: Equatable {
        /// Lodestone creates them.
        case own
        /// A user's Secret: the authorities, and one certificate with its key for all members and clients.
        case supplied(authorities: [String], IssuedCertificate)
        /// TLS is being switched off, or the user's Secret cannot be used, so the authorities stay.
        case unchanged
    }

    /// The common name of members' certificates.
    ///
    /// etcd accepts only this name from other members, so a client cannot pretend to be one.
    static let memberName = "lodestone member"

    var source = Source.own
    var members: [CertificateSubject]
    /// The common names of clients by user; that of the general certificate has an empty key and may be empty.
    var clients = ["": ""]
    /// The name of the cluster.
    var organization: String
    var lifetimes = CertificateSchedule.Lifetimes()
    var now: Timestamp

    /// Updates the book.
    ///
    /// - Returns: What was done, for events.
    func update(_ book: inout CertificateBook) throws(CryptoError) -> [String] {
        // An undeleted cluster has lost its certificates, but its members need some until TLS is off.
        if source == .unchanged, book == CertificateBook(), members.allSatisfy({ $0.trust == nil }) {
            var first: CertificateIssuer = self
            first.source = .own
            return try first.update(&book)
        }
        guard source != .unchanged else {
            let news: [String] = signer(in: book) == nil ? [] : try issue(&book)
            try provideForNewMembers(&book)
            return news
        }
        var news: [String] = []
        if source == .own {
            while let step = schedule(of: book).next { news.append(try take(step, &book)) }
        }
        dropOwnAuthorities(&book)
        let before = book.trusted
        book.trusted = TrustChange.next(from: before, to: wanted(book), isDone: isDone(book))
        news += try issue(&book)
        try provideForNewMembers(&book)
        dropOwnAuthorities(&book)
        book.trusted = TrustChange.next(from: book.trusted, to: wanted(book), isDone: isDone(book))
        if !before.isEmpty, Set(before) != Set(book.trusted) { news.append("the trusted authorities change") }
        let names = Set(members.map(\.name))
        book.members = book.members.filter { names.contains($0.key) }
        book.clients = book.clients.filter { clients[$0.key] != nil }
        return news
    }

    // MARK: Authorities

    private func schedule(of book: CertificateBook) -> CertificateSchedule {
        var schedule = CertificateSchedule(lifetimes: lifetimes, now: now)
        (schedule.authority, schedule.successor) = (book.authority?.expires, book.successor?.expires)
        schedule.former = book.former.map { Timestamp(endOf: $0) ?? now }.min()
        schedule.isSuccessorTrusted =
            isTrusted(book) && (book.successor.map { book.trusted.contains($0.certificatePEM) } ?? false)
        return schedule
    }

    private func take(_ step: CertificateSchedule.Step, _ book: inout CertificateBook) throws(CryptoError) -> String {
        switch step {
        case .createAuthority:
            book.authority = try makeAuthority()
            return "created an authority"
        case .createSuccessor:
            book.successor = try makeAuthority()
            return "created the next authority, because the present one expires"
        case .useSuccessor:
            if let old = book.authority { book.former.append(old.certificatePEM) }
            (book.authority, book.successor) = (book.successor, nil)
            return "the next authority signs from now on"
        case .forgetFormer:
            book.former.removeAll { (Timestamp(endOf: $0) ?? now) <= now }
            return "a former authority has expired"
        }
    }

    /// The own authority, if members use its certificates; all members trust it then.
    private func signer(in book: CertificateBook) -> IssuedCertificate? {
        book.authority.flatMap { own in
            book.members.values.contains { isSigned($0, by: own.certificatePEM) } ? own : nil
        }
    }

    /// Gives way to a user's Secret; the authority in use stays as long as a new member would need it.
    private func dropOwnAuthorities(_ book: inout CertificateBook) {
        guard case .supplied(let authorities, _) = source else { return }
        (book.successor, book.former) = (nil, [])
        // An authority that the user supplies must not count as an own one (`CertificateBook.trust`).
        book.authority = signer(in: book).flatMap { authorities.contains($0.certificatePEM) ? nil : $0 }
    }

    private func makeAuthority() throws(CryptoError) -> IssuedCertificate {
        let made = try CertificateAuthority(
            commonName: "etcd authority \(RandomBytes.make(count: 4).map { String($0, radix: 16) }.joined())",
            validity: validity(of: lifetimes.authority))
        return IssuedCertificate(certificatePEM: made.certificatePEM, privateKeyPEM: made.privateKeyPEM)
    }

    /// The authorities that are trusted once every certificate in use is new.
    private func wanted(_ book: CertificateBook) -> [String] {
        if case .supplied(let authorities, _) = source { return authorities }
        return [book.authority, book.successor].compactMap { $0?.certificatePEM } + book.former
    }

    /// Whether every member that runs with TLS trusts the authorities in the book.
    private func isTrusted(_ book: CertificateBook) -> Bool {
        members.allSatisfy { $0.trust == nil || $0.trust == book.trust }
    }

    // MARK: Certificates

    private func issue(_ book: inout CertificateBook) throws(CryptoError) -> [String] {
        // A certificate of an authority that some members do not know yet would cut them off.
        guard isTrusted(book) || book.members.values.contains(where: { isCurrent($0, book) }) else { return [] }
        let schedule = schedule(of: book)
        var renewed: [String] = []
        for member in members {
            if let old = book.members[member.name], isCurrent(old, book), !isDue(old, schedule),
                covers(old, member.hosts)
            {
                continue
            }
            let made = try make(book) { (authority, validity) throws(CryptoError) in
                try authority.issueServerCertificate(
                    commonName: Self.memberName, hosts: member.hosts, validity: validity)
            }
            guard let made else { continue }
            if book.members[member.name] != nil { renewed.append(member.name) }
            book.members[member.name] = made.certificatePEM + made.privateKeyPEM
        }
        for (user, name) in clients.sorted(by: { $0.key < $1.key }) {
            if let old = book.clients[user]?.certificatePEM, isCurrent(old, book), !isDue(old, schedule) { continue }
            let made = try make(book) { (authority, validity) throws(CryptoError) in
                try authority.issueClientCertificate(
                    commonName: name, organizations: [organization], validity: validity)
            }
            guard let made else { continue }
            if book.clients[user] != nil { renewed.append(user.isEmpty ? "the clients" : "user \(user)") }
            book.clients[user] = made
        }
        return renewed.isEmpty ? [] : ["renewed the certificates of \(renewed.joined(separator: ", "))"]
    }

    /// Gives a member that the source cannot serve now a certificate of the kind that the other members use.
    ///
    /// The change of TLS waits for all members, so a new one cannot wait for the change.
    private func provideForNewMembers(_ book: inout CertificateBook) throws(CryptoError) {
        for member in members {
            func fits(_ pem: String) -> Bool { KnownCertificates.covers(pem, member.addresses) }
            if let old = book.members[member.name], isCurrent(old, book) || fits(old) { continue }
            let made: IssuedCertificate? = try sign(by: signer(in: book)) { (authority, validity) throws(CryptoError) in
                try authority.issueServerCertificate(
                    commonName: Self.memberName, hosts: member.hosts, validity: validity)
            }
            // All members share the certificate of a user's Secret.
            book.members[member.name] =
                made.map { $0.certificatePEM + $0.privateKeyPEM } ?? book.members.values.sorted().first(where: fits)
        }
    }

    private func make(
        _ book: CertificateBook,
        _ issue: (CertificateAuthority, Validity) throws(CryptoError) -> IssuedCertificate
    ) throws(CryptoError) -> IssuedCertificate? {
        if case .supplied(_, let certificate) = source { return certificate }
        return try sign(by: book.authority, issue)
    }

    private func sign(
        by own: IssuedCertificate?, _ issue: (CertificateAuthority, Validity) throws(CryptoError) -> IssuedCertificate
    ) throws(CryptoError) -> IssuedCertificate? {
        guard let own, let end = own.expires else { return nil }
        let authority = try CertificateAuthority(
            certificatePEM: own.certificatePEM, privateKeyPEM: own.privateKeyPEM)
        return try issue(authority, validity(of: min(lifetimes.certificate, end - now)))
    }

    /// The period from a short time ago, because clocks of clients may be slow.
    private func validity(of lifetime: Duration) -> Validity {
        let start = Duration.nanoseconds(now.nanosecondsSinceEpoch)
        return Validity(start: start - .seconds(300), end: start + lifetime)
    }

    /// Whether a certificate in use comes from the present source, so that no other authority is needed for it.
    private func isDone(_ book: CertificateBook) -> Bool {
        let authorities = wanted(book)
        return (Array(book.members.values) + book.clients.values.map(\.certificatePEM)).allSatisfy { pem in
            if case .supplied = source { return isCurrent(pem, book) }
            return authorities.contains { isSigned(pem, by: $0) }
        }
    }

    /// Whether the present source would give the same certificate, except for its lifetime.
    private func isCurrent(_ pem: String, _ book: CertificateBook) -> Bool {
        if case .supplied(_, let certificate) = source { return pem.hasPrefix(certificate.certificatePEM) }
        return book.authority.map { isSigned(pem, by: $0.certificatePEM) } ?? false
    }

    private func isDue(_ pem: String, _ schedule: CertificateSchedule) -> Bool {
        if case .supplied = source { return false }
        return Timestamp(endOf: pem).map(schedule.isDue) ?? true
    }

    private func covers(_ pem: String, _ hosts: [String]) -> Bool {
        if case .supplied = source { return true }
        return KnownCertificates.covers(pem, hosts)
    }

    private func isSigned(_ pem: String, by authority: String) -> Bool {
        KnownCertificates.isSigned(pem, by: authority)
    }
}
