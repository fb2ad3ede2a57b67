import EtcdStore
import Model
import Synchronization

/// Asks the other controllers for the trends that they recorded while they led.
final class OtherTrends: Sendable {
    /// A controller that did not answer is not asked for this time, so that it delays few readers.
    private static let rest: Duration = .seconds(30)

    private let controllers: FormerLeaders
    /// When each controller last failed, by its name.
    private let failures: Mutex<[String: ContinuousClock.Instant]> = Mutex([:])

    init(_ controllers: FormerLeaders) { self.controllers = controllers }

    /// The answers of all other running controllers about clusters, which are named `NAMESPACE/NAME`.
    func trends(of clusters: [String], _ query: TrendQuery) async -> [ClusterTrends] {
        let election = controllers.election
        guard let all = try? await election.controllers().all else {
            return Self.missing(clusters, "the other controllers are unknown, because their etcd does not answer")
        }
        var body: Value = ["clusters": .string(clusters.joined(separator: ",")), "own": "true"]
        for (name, text) in query.parameters { body[name] = .string(text) }
        var found: [ClusterTrends] = []
        for other in all where other.name != election.name {
            let isResting = failures.withLock { $0[other.name] }.map { .now - $0 < Self.rest } ?? false
            var decoding = Decoding.ignoringUnknownFields
            if !isResting,
                let bytes = try? await controllers.post(body, to: "/trends", at: other.url, within: .seconds(5)),
                let items = (try? Value(json: bytes))?["items"], let trends = [ClusterTrends].decode(items, &decoding)
            {
                found += trends
                continue
            }
            if !isResting, !Task.isCancelled { failures.withLock { $0[other.name] = .now } }
            found += Self.missing(clusters, "the controller \(other.name) does not send what it recorded while it led")
        }
        return found
    }

    private static func missing(_ clusters: [String], _ message: String) -> [ClusterTrends] {
        clusters.map { key in
            var trends = ClusterTrends()
            trends.namespace = String(key.prefix { $0 != "/" })
            trends.cluster = String(key.dropFirst(trends.namespace.count + 1))
            trends.message = message
            return trends
        }
    }
}
