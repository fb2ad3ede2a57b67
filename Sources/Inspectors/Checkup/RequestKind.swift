import Model

/// A kind of request, as members count it in `/metrics`.
struct RequestKind: Sendable {
    let name: String
    /// The messages that clients sent: one for each call, and one for each watch or renewal in a stream.
    let received: MetricSeries
    /// The calls with one request that the member failed to answer.
    let failed: MetricSeries

    /// The labels of calls with one request; the answer of `RangeStream` is a stream.
    static let calls: [String: Set<String>] = ["grpc_type": ["unary", "server_stream"]]
    /// The labels of these calls if they failed, but not because of the client.
    static let failures: [String: Set<String>] = calls.merging([
        "grpc_code": ["Unavailable", "Internal", "DataLoss", "DeadlineExceeded", "ResourceExhausted"]
    ]) { $1 }

    private init(_ name: String, _ labels: [String: Set<String>]) {
        self.name = name
        received = MetricSeries("grpc_server_msg_received_total", labels)
        failed = MetricSeries("grpc_server_handled_total", labels.merging(Self.failures) { $1 })
    }

    /// The labels of the calls of some methods.
    static func labels(of methods: [EtcdMethod]) -> [String: Set<String>] { ["grpc_method": Set(methods.map(\.name))] }

    /// Reads of keys; Kubernetes lists with `RangeStream` from etcd 3.7 on.
    static let range: RequestKind = RequestKind("range", labels(of: [.range, .rangeStream]))

    /// All kinds, in the order of messages.
    static let all: [RequestKind] = [
        range,
        RequestKind("put", labels(of: [.put])),
        RequestKind("delete", labels(of: [.deleteRange])),
        RequestKind("txn", labels(of: [.txn])),
        RequestKind("watch", ["grpc_service": [EtcdMethod.watch.service]]),
        RequestKind("lease", ["grpc_service": [EtcdMethod.leaseGrant.service]]),
    ]

    static let series = all.flatMap { [$0.received, $0.failed] }

    /// The requests a second between two rounds, such as `; a second: range 12.5, put 3.0`; empty if they are unknown.
    ///
    /// Kinds without requests are named too, so that only the figures differ from round to round.
    static func rates(_ evidence: CheckupEvidence) -> String {
        guard let earlier = evidence.earlier else { return "" }
        let seconds = (evidence.observation.takenAt - earlier.takenAt).seconds
        // The counters of a member that has restarted do not cover the whole time.
        let readings = evidence.readings.filter { $0.earlier != nil }
        guard seconds >= 1 else { return "" }
        let rates = all.compactMap { kind -> String? in
            let counts = readings.compactMap { $0.growth(of: kind.received) }
            guard !counts.isEmpty else { return nil }
            return "\(kind.name) \((counts.reduce(0, +) / seconds).tenths)"
        }
        return rates.isEmpty ? "" : "; a second: \(rates.joined(separator: ", "))"
    }

    /// The kind of which members failed to answer most requests, such as `, most of them range: 35`; empty if it is
    /// unknown.
    static func mostFailed(_ evidence: CheckupEvidence, at members: [String]) -> String {
        let readings = evidence.readings.filter { members.contains($0.name) }
        let counts = all.map { kind in
            (name: kind.name, count: readings.compactMap { $0.growth(of: kind.failed) }.reduce(0, +))
        }
        guard let worst = counts.max(by: { $0.count < $1.count }), worst.count > 0 else { return "" }
        return ", most of them \(worst.name): \(worst.count.whole)"
    }
}
