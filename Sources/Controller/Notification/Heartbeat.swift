import ControllerRuntime
import Inspectors
package import Model
package import Store
package import Telemetry
package import Transport

/// Calls a URL every minute while the controller works, so that a service elsewhere notices when it does not.
///
/// The URL is a secret: it lets anyone hide an outage.
package struct Heartbeat: Component {
    package struct Target: Sendable {
        let endpoint: Endpoint
        let path: String

        /// Reads a URL; nil if it is invalid.
        package init?(url: String) {
            let text: Substring = url.drop(while: \.isWhitespace).prefix { !$0.isWhitespace && $0 != "#" }
            let (server, rest): (String, Substring) = Endpoint.split(String(text))
            let tls: TLSOptions? = text.lowercased().hasPrefix("https:") ? TLSOptions() : nil
            guard var found = try? Endpoint(url: server, tls: tls) else { return nil }
            found.proxy = HostName.isLoopback(found.host) ? .never : .ofEnvironment
            (endpoint, path) = (found, rest.hasPrefix("/") ? String(rest) : "/\(rest)")
        }
    }

    package let name: String = "heartbeat"
    private let target: Target
    private let store: RecordStore
    private let engine: HTTPEngine
    private let logger: Logger
    private let findings: @Sendable () async -> [Finding]

    package init(
        _ target: Target, store: RecordStore, engine: HTTPEngine, logger: Logger,
        findings: @escaping @Sendable () async -> [Finding]
    ) {
        (self.target, self.store, self.engine, self.logger, self.findings) = (target, store, engine, logger, findings)
    }

    /// Why the controller does not work; nil if it does, however its clusters are.
    static func obstacle(clusters: [EtcdCluster], findings: [Finding], isStoring: Bool, at now: Timestamp) -> String? {
        guard isStoring, !findings.contains(where: \.code.stopsStoring) else {
            return "the controller cannot store its records"
        }
        // One stale cluster among others is a finding, which the notifiers still send.
        let watched: [EtcdCluster] = clusters.filter { [.running, .standby, .degraded].contains($0.status.phase) }
        return watched.count { $0.isStale(at: now) } * 2 > watched.count
            ? "the controller does not observe most of its clusters" : nil
    }

    package func run() async {
        var (logged, writes, isStoring): (String?, WriteFigures?, Bool) = (nil, nil, true)
        repeat {
            var problem: String?
            do {
                let present: WriteFigures = try await store.figures().writes
                let hasFailed: Bool = present.failedCommits > writes?.failedCommits ?? 0
                isStoring = present.changes > writes?.changes ?? 0 || isStoring && !hasFailed
                writes = present
                problem = Self.obstacle(
                    clusters: try await store.readable(EtcdCluster.self).objects, findings: await findings(),
                    isStoring: isStoring, at: .now)
            } catch {
                problem = "the controller cannot read its records"
            }
            if problem == nil { problem = await call() }
            guard !Task.isCancelled else { return }
            if let problem, problem != logged { logger.warning("No heartbeat is sent: \(problem)") }
            if problem == nil, logged != nil { logger.info("The heartbeat is sent again") }
            logged = problem
        } while (try? await Task.sleep(for: .seconds(logged == nil ? 60 : 15))) != nil
    }

    /// The texts of errors contain the URL, so only their kind is returned.
    private func call() async -> String? {
        do {
            let request: HTTPClientRequest = HTTPClientRequest(path: target.path, timeout: .seconds(10))
            let status: Int = try await HTTPClient(engine: engine, endpoint: target.endpoint).send(request).status
            return (200..<300).contains(status)
                ? nil : "the URL answers with status \(status); check --heartbeat-url-file"
        } catch {
            return
                "the call fails; check the network and --heartbeat-url-file (\(error.isUntrusted ? "untrusted certificate" : "\(error.kind)"))"
        }
    }
}
