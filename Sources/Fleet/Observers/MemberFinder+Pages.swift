import Etcd
package import Model
import Transport

extension MemberFinder {
    /// A page of etcd has 180 kB; anything much larger is not etcd.
    private static let largestPage = 4 << 20

    /// Reads `/metrics` of a member, from one of the target's metrics URLs or from its client port.
    ///
    /// A page counts only if it does not have the ID of another member. `noteCertificates` gets those of the client port.
    func metrics(
        of member: DialledMember, _ target: ClusterTarget, timeout: Duration, isLast: Bool = false,
        noteCertificates: (([String]) -> Void)? = nil
    ) async -> Evidence<[UInt8]> {
        guard let own = member.client?.endpoint else { return .notAsked }
        let deadline = ContinuousClock.now + timeout
        let given = target.metricsEndpoints
        for endpoint in given.filter({ $0.host == own.host }) + given.filter({ $0.host != own.host }) {
            let limit = max(.milliseconds(50), (deadline - ContinuousClock.now) / 2)
            guard let page = await page("/metrics", at: endpoint, timeout: limit).answer else { continue }
            if Self.isPage(page, of: member) ?? false { return .answered(page) }
        }
        let answer = await page(
            "/metrics", at: own, timeout: max(.milliseconds(50), deadline - ContinuousClock.now),
            sharesConnection: true, isLast: isLast,
            noteCertificates: noteCertificates)
        guard let page = answer.answer, Self.isPage(page, of: member) == false else { return answer }
        return .failed(EvidenceFailure(.otherMember, "another member answers at \(own.url)/metrics"))
    }

    /// Reads some series of all members, by name; a member without metrics is left out.
    package func readings(
        _ selection: MetricSelection, of target: ClusterTarget, named name: String, timeout: Duration
    ) async -> [String: MetricReading] {
        let members: [DialledMember] = await self.members(of: target, named: name, timeout: timeout).members
        return await withTaskGroup(of: (String, MetricReading?).self) { group in
            for member in members {
                group.addTask {
                    let page: [UInt8]? = await self.metrics(of: member, target, timeout: timeout, isLast: true).answer
                    return (member.name, page.map { MetricsReader(selection).read($0) })
                }
            }
            return await group.reduce(into: [:]) { $0[$1.0] = $1.1 }
        }
    }

    /// Whether a page of metrics is that of a member; nil if one of them has no ID.
    static func isPage(_ page: [UInt8], of member: DialledMember) -> Bool? {
        guard let id = member.id else { return nil }
        let any = MetricSeries("etcd_server_id")
        let own = MetricSeries(any.name, ["server_id": [id.text]])
        let reading = MetricsReader(MetricSelection([any, own])).read(page)
        return reading[any].map { _ in reading[own] != nil }
    }

    /// Reads a page that a member serves over HTTP, such as `/debug/vars`.
    ///
    /// With TLS, the client port serves it over the connection of the probes if it `sharesConnection`. A connection of its
    /// own ends after the last page, because it would hold memory and a file on both sides for minutes.
    func page(
        _ path: String, at endpoint: Endpoint, timeout: Duration, sharesConnection: Bool = false, isLast: Bool = false,
        noteCertificates: (([String]) -> Void)? = nil
    ) async -> Evidence<[UInt8]> {
        var request = HTTPClientRequest(path: path, timeout: timeout)
        request.endsConnection = isLast
        request.maximumAnswerByteCount = Self.largestPage
        request.readsCertificates = noteCertificates != nil
        do {
            let answer = try await HTTPClient(engine: engine, endpoint: endpoint, sharesConnection: sharesConnection)
                .send(request)
            noteCertificates?(answer.certificates)
            guard answer.status == 200 else {
                return .failed(.status(answer.status, at: path))
            }
            return .answered(answer.body)
        } catch {
            return .failed(EvidenceFailure(error.kind == .deadlineExceeded ? .timeout : .other, error.message))
        }
    }
}

extension ClusterTarget {
    /// The valid ones of ``metricsURLs``, with the certificates.
    var metricsEndpoints: [Endpoint] {
        metricsURLs.compactMap { try? Endpoint(url: $0, tls: $0.hasPrefix("https://") ? tls ?? TLSOptions() : nil) }
    }
}

extension EvidenceFailure {
    /// The failure if a page has another status than 200.
    static func status(_ status: Int, at path: String) -> EvidenceFailure {
        EvidenceFailure(.other, "\(path) answered with status \(status)")
    }
}
