public import Model
import Hosts
import Plans
import Synchronization
import System

/// The release archives that the controller has for its hosts.
public protocol ReleaseSource: Sendable {
    func releases() async throws -> [EtcdReleaseSpec]

    /// Checks that this controller has the intact archive of a release, if necessary from another controller.
    ///
    /// - Throws: `ReleaseProblem` if no controller has it.
    func require(_ release: EtcdReleaseSpec) async throws

    /// A piece of that archive; empty at its end.
    func piece(of release: EtcdReleaseSpec, from offset: Int64) async throws -> [UInt8]
}

/// Brings a release of etcd to a host at the moment when a member there needs it.
///
/// Hosts do not call the controller, so the controller sends the archive. An interrupted transfer is continued.
final class ReleaseCourier: Sendable {
    /// How long a failure is repeated without another transfer, because all clusters on a host may ask.
    private static let pause: Duration = .seconds(10)

    let source: (any ReleaseSource)?
    /// One transfer to a host at a time, and a few in all.
    private let turns: Limiter = Limiter(limit: 8)
    private let failures: Mutex<[String: (time: ContinuousClock.Instant, problem: AccessProblem)]> = Mutex([:])

    init(_ source: (any ReleaseSource)?) { self.source = source }

    /// Installs a version on a host if it was added.
    ///
    /// - Returns: Whether the host has it now; false if no such release was added.
    /// - Throws: `AccessProblem` if the host cannot get it; `HostError` if it does not answer.
    func bring(_ version: String, to host: any MemberHost) async throws -> Bool {
        guard let source else { return false }
        let releases = try await source.releases().filter { $0.version == version }
        guard !releases.isEmpty else { return false }
        let key = "\(host.name) \(releases.map(\.sha256))"
        try await turns.run(host.name) {
            if let failure = failures.withLock({ $0[key] }), .now - failure.time < Self.pause { throw failure.problem }
            do {
                try await send(oneOf: releases, from: source, to: host)
                failures.withLock { $0[key] = nil }
            } catch  where !(error is CancellationError) && (error as? HostError)?.code != .unreachable {
                let cause = (error as? HostError)?.detail ?? "\(error)".withoutFullStop
                let problem = AccessProblem(
                    reason: "VersionMissing",
                    description: "machine \"\(host.name)\" cannot fetch etcd \(version): \(cause)")
                failures.withLock { $0[key] = (.now, problem) }
                throw problem
            }
        }
        return true
    }

    private func send(
        oneOf releases: [EtcdReleaseSpec], from source: any ReleaseSource, to host: any MemberHost
    ) async throws {
        let facts = try await host.facts()
        // Another cluster may have had its turn meanwhile.
        guard !releases.contains(where: { facts.etcdVersions.contains($0.version) }) else { return }
        guard let release = releases.first(where: { $0.architecture == facts.architecture }) else {
            throw ReleaseProblem(HostVersions.remedy(forArchitecture: facts.architecture))
        }
        try await source.require(release)
        var position = try await host.releases.receive([], at: 0, named: release.sha256)
        while case let piece = try await source.piece(of: release, from: position), !piece.isEmpty {
            try Task.checkCancellation()
            position = try await host.releases.receive(piece, at: position, named: release.sha256)
        }
        try await host.releases.install(release)
    }
}
