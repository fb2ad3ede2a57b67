package import Model

extension FindingCode {
    /// A certificate of a member or client expires soon.
    package static let certificateExpires: FindingCode = "CertificateExpires"
}

/// Warns before the certificates expire that members serve, those of a Local cluster, and those with which the
/// controller connects to an Imported one.
struct CertificateCheck: Check {
    let name = "certificates"
    let summary = "certificates of members and clients that expire soon"
    let limits = [
        CheckLimit("warningDays", 21, 0...3650, "a warning if a certificate expires within this time"),
        CheckLimit("criticalDays", 7, 0...3650, "critical if a certificate expires within this time"),
        CheckLimit("authorityDays", 90, 0...3650, "a warning if an authority expires within this time"),
    ]
    let isSteady = true

    private struct End {
        let time: Timestamp
        /// When the certificate became valid; nil if that is unknown.
        var start: Timestamp?
        let place: String
        var isAuthority = false
        var member: String?
        /// The Secret of an Imported cluster that has the certificate.
        var secret: String?

        /// The limit in days, or a share of the lifetime if that is shorter.
        ///
        /// Short-lived certificates are renewed automatically, many of them when a third of their lifetime is left.
        func limit(_ days: Double, share: Double) -> Double {
            guard let start else { return days }
            return min(days, Double(time.secondsSinceEpoch - start.secondsSinceEpoch) / 86_400 * share)
        }
    }

    func judge(_ evidence: CheckupEvidence, _ limits: CheckLimits) -> CheckOpinion {
        let members = evidence.observation.members
        let cluster = evidence.cluster
        let usesTLS = members.contains { member in
            member.endpoint.hasPrefix("https://") || member.peerCertificate != .notAsked
        }
        guard usesTLS || cluster?.spec.tls != nil else { return CheckOpinion("the cluster uses no certificates") }
        let served = members.flatMap(Self.ends)
        // The members serve the certificate that a user supplies, and show its lifetime.
        let issued = Self.ends(cluster?.status.tls).filter { end in !served.contains { $0.time == end.time } }
        let ends = (served + issued + Self.secretEnds(evidence)).sorted { $0.time < $1.time }
        let gap = Self.gap(members)
        guard let first = ends.first else {
            return .unknown("no member showed its certificate" + (gap.map { ": \($0)" } ?? ""))
        }
        func days(_ end: End) -> Double { (end.time - evidence.observation.takenAt).seconds / 86_400 }
        let problem = cluster?.status.tls?.message ?? ""
        let message = "the first certificate, that of \(first.place), expires at \(first.time)"
        var findings: [Finding] = []
        // The controller renews its own certificates in time unless something prevents it.
        let isRenewed = cluster?.spec.tls?.automatic ?? false
        let late = ends.filter { end in
            days(end) < end.limit(limits[end.isAuthority ? "authorityDays" : "warningDays"], share: 0.25)
        }
        let urgent = late.filter { days($0) < $0.limit(limits["criticalDays"], share: 0.1) }
        if let worst = urgent.first ?? late.first, !isRenewed || !problem.isEmpty || days(worst) < 0 {
            findings.append(
                Finding(
                    .certificateExpires, urgent.isEmpty ? .warning : .critical,
                    members: Array(Set(late.compactMap(\.member))).sorted(),
                    "the certificate of \(worst.place) \(days(worst) < 0 ? "expired" : "expires") at \(worst.time)"
                        + (problem.isEmpty ? "" : ": \(problem)")
                        + "; members and clients then cannot connect", remedy: Self.remedy(cluster, worst)))
        }
        // A certificate that is not seen may be the one that expires. That of a misdirected member may never be seen,
        // so no finding stays open for it.
        let isOver = Self.gap(members.filter { !$0.isMisdirected }) == nil
        return gap.map { .unknown("\(message); another one is unknown: \($0)", findings, clearsFindings: isOver) }
            ?? CheckOpinion(message, findings)
    }

    /// Why the certificate of a member is missing; nil if every port with TLS showed one.
    private static func gap(_ members: [CheckupMember]) -> String? {
        // Many controllers cannot reach any peer port, and need not.
        let showsPeers = members.contains { $0.peerCertificate.answer != nil }
        // A member without a URL has never started.
        for member in members where !member.endpoint.isEmpty {
            if let failure = member.clientCertificate.failure
                ?? (showsPeers ? member.peerCertificate.failure : nil)
            {
                return failure.message
            }
            let isMissing =
                member.endpoint.hasPrefix("https://") && member.clientCertificate.answer == nil
                || showsPeers && member.peerCertificate.answer == nil
            if isMissing { return "\(member.name) did not show it" }
        }
        return nil
    }

    private static func ends(_ member: CheckupMember) -> [End] {
        [("client", member.clientCertificate), ("peer", member.peerCertificate)].flatMap { port, evidence -> [End] in
            guard let certificate = evidence.answer else { return [] }
            let place = "the \(port) port of \(member.name)"
            let own = End(time: certificate.expires, start: certificate.notBefore, place: place, member: member.name)
            let authority = certificate.authorityExpires.map { time in
                End(
                    time: time, start: certificate.authorityNotBefore, place: "the authority that \(place) sends",
                    isAuthority: true, member: member.name)
            }
            return [own, authority].compactMap(\.self)
        }
    }

    private static func ends(_ status: ClusterTLSStatus?) -> [End] {
        [
            status?.expires.map { End(time: $0, place: "members or clients") },
            status?.authorityExpires.map { End(time: $0, place: "the authority", isAuthority: true) },
        ].compactMap(\.self)
    }

    private static func secretEnds(_ evidence: CheckupEvidence) -> [End] {
        guard let secret = evidence.cluster?.spec.tls?.secretRef?.name else { return [] }
        return evidence.secretCertificates.sorted { $0.key < $1.key }.map { name, certificate in
            End(
                time: certificate.expires, start: certificate.notBefore, place: "Secret \(secret) (\(name))",
                isAuthority: name == "ca.crt", secret: secret)
        }
    }

    private static func remedy(_ cluster: EtcdCluster?, _ first: End) -> Remedy {
        if let cluster, let secret = first.secret {
            let edit = cluster.metadata.command("edit secret \(secret)")
            if !first.isAuthority, let renewal = NodeRemedies(of: cluster)?.renewCertificate {
                return "Renew the certificate where the import has read it. \(renewal)"
            }
            guard first.isAuthority else { return "Run \(edit) and replace the certificate." }
            return
                "Run \(edit) and add a new authority to ca.crt, beside the old one. Let members and clients trust "
                + "both, then replace the certificates that the old one has signed."
        }
        guard let cluster, cluster.spec.provider == .local else {
            return "Replace the certificate file of \(first.place). etcd uses the new file from the next connection on."
        }
        return cluster.spec.tls?.secretRef.map {
            "Run \(cluster.metadata.command("edit secret \($0.name)")) and replace the certificate. Members use it from "
                + "the next connection on."
        } ?? "Run \(cluster.metadata.command("describe ec \(cluster.metadata.name)")) to see what prevents the renewal."
    }
}

extension CheckupMember {
    /// When the first certificate expires that the member serves; nil if none is known.
    var firstExpiry: Timestamp? {
        [clientCertificate, peerCertificate].compactMap(\.answer).flatMap { [$0.expires, $0.authorityExpires] }
            .compactMap { $0 }.min()
    }
}
