import EtcdStore
import Model
import Synchronization

/// Asks the other controllers for the trends that they recorded while they led.
final class OtherTrends: Sendable {
    /// A controller that did not answer is not asked for this time, so that it delays few readers.
    private static let rest: Duration = .seconds(30)

    private let controllers: FormerLeaders
    /// When each controller last failed, by its name; the empty name is their etcd.
    private let failures: Mutex<[String: ContinuousClock.Instant]> = Mutex([:])

    init(_ controllers: FormerLeaders) { self.controllers = controllers }

    /// The answers of all other running controllers about clusters, which are named `NAMESPACE/NAME`.
    func trends(of clusters: [String], _ query: TrendQuery) async -> [ClusterTrends] {
        let election = controllers.election
        guard let all = await attempt("", { try await election.controllers().all }) else {
            return Self.missing(clusters, "the other controllers are unknown, because their etcd does not answer")
        }
        var body: Value = ["clusters": .string(clusters.joined(separator: ",")), "own": "true"]
        for (name, text) in query.parameters { body[name] = .string(text) }
        var found: [ClusterTrends] = []
        for other in all where other.name != election.name {
            let trends: [ClusterTrends]? = await attempt(other.name) {
                let bytes = try await controllers.post(body, to: "/trends", at: other.url, within: .seconds(5))
                var decoding = Decoding.ignoringUnknownFields
                return [ClusterTrends].decode(try Value(json: bytes)["items"] ?? [], &decoding)
            }
            found +=
                trends
                ?? Self.missing(clusters, "the controller \(other.name) does not send what it recorded while it led")
        }
        return found
    }

    /// The answer to a question; nil if it fails, or has failed a moment ago.
    private func attempt<Answer>(_ name: String, _ ask: () async throws -> Answer?) async -> Answer? {
        if let failure = failures.withLock({ $0[name] }), .now - failure < Self.rest { return nil }
        if let answer = try? await ask() { return answer }
        if !Task.isCancelled { failures.withLock { $0[name] = .now } }
        return nil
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
