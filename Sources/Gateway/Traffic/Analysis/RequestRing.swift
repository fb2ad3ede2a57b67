import Model
import Transport

/// The latest requests of some sort.
final class RequestRing {
    private struct Entry {
        var client: TrafficClient
        var verb: TrafficVerb
        var isRange: Bool
        var counts: TrafficTally.Counts
        var member: String
        var code: GRPCCode
        var end: Int64
    }

    private let keys: KeyShelf = KeyShelf(capacity: TrafficReport.mostRows, keyBytes: TrafficMeter.keyBytes)
    private var entries: [Entry?] = Array(repeating: nil, count: TrafficReport.mostRows)
    private var next: Int = 0

    func add(
        _ request: RequestSummary, from client: TrafficClient, _ counts: TrafficTally.Counts, code: GRPCCode,
        member: String,
        now: Int64
    ) {
        var counts = counts
        counts.requestBytes = Int64(request.bytes)
        keys.store(request.primary?.key ?? .nothing, at: next)
        entries[next] = Entry(
            client: client, verb: request.verb, isRange: request.primary?.isSingleKey == false, counts: counts,
            member: member, code: code, end: now)
        next = (next + 1) % entries.count
    }

    /// The requests, newest first; `time` is the time of day at `now`.
    func requests(now: Int64, time: Timestamp) -> [NotableRequest] {
        (1...entries.count).compactMap { age in
            let slot = (next - age + entries.count) % entries.count
            guard let entry = entries[slot] else { return nil }
            var request = NotableRequest()
            request.time = time - .nanoseconds(now - entry.end)
            (request.client, request.address) = (entry.client.name.shownName, entry.client.address.description)
            (request.verb, request.key, request.isRange) = (entry.verb, keys.text(at: slot), entry.isRange)
            request.latency = .microseconds(entry.counts.microseconds)
            (request.requestBytes, request.responseBytes) = (entry.counts.requestBytes, entry.counts.responseBytes)
            (request.scannedKeys, request.member, request.code) = (
                entry.counts.scannedKeys, entry.member, entry.code.rawValue
            )
            return request
        }
    }
}

extension String {
    /// The name of a client as printable text of a limited length.
    var shownName: String {
        let kept = String(String.UnicodeScalarView(unicodeScalars.prefix(128)))
        return EtcdKey(Array(kept.utf8)).description + (kept.utf8.count < utf8.count ? "…" : "")
    }
}
