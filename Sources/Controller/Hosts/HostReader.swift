import System
import Hosts
import Members
import Model
import Plans
import Store

/// Asks a host what it has.
struct HostReader: Sendable {
    /// How long a host may take to answer.
    private static let patience: Duration = .seconds(5)

    let store: RecordStore
    let hosts: HostBoard
    let pools: PoolBoard

    /// The facts of a pass; a host that cannot be connected or asked is silent.
    func facts(of record: EtcdHost, through connection: Result<any MemberHost, any Error>) async throws -> HostFacts {
        let answer: HostFacts.Answer
        let needsClusters: Bool
        do {
            let host = try connection.get()
            let mayAnswer = pools.sighting(of: record)?.mayAnswer(record) ?? true
            (answer, needsClusters) = (
                mayAnswer ? try await ask(host) : .silence("its Pod does not run"), record.spec.drained
            )
        } catch  where !(error is CancellationError) {
            (answer, needsClusters) = (.silence("\(error)".withoutFullStop), true)
        }
        var facts = HostFacts(
            answer: answer, isOwn: record.metadata.name == hosts.own.name, hasChoice: hosts.hasOthers)
        facts.releases = try await store.readable(EtcdRelease.self).objects.map(\.spec)
        facts.pod = pools.sighting(of: record)
        facts.isFirstCall = hosts.awaitsFirstCall(record.metadata.name)
        if let pod = record.spec.pod {
            let cluster = try await store.find(EtcdCluster.self, named: pod.name, in: pod.namespace)
            facts.clusters = [cluster].compactMap(\.self)
        } else if needsClusters || !facts.removedReleases.isEmpty {
            facts.clusters = try await store.list(EtcdCluster.self)
        }
        facts.reserved = hosts.reserved(on: record.metadata.name)
        return facts
    }

    /// Asks a host for its facts and for its clock, as milliseconds ahead of this one.
    private func ask(_ host: any MemberHost) async throws -> HostFacts.Answer {
        let facts = try await withTimeLimit(Self.patience) { try await host.facts() }
        guard let facts else { throw AnswerMissing(limit: Self.patience) }
        // A host reads its clock last, so the time that its disk takes is no difference of the clocks.
        return .status(facts, clockOffset: facts.observedTime.map { Int64(($0 - Timestamp.now).seconds * 1000) })
    }
}

/// A host that gave no answer in time.
private struct AnswerMissing: Error, CustomStringConvertible {
    let limit: Duration

    var description: String { "it did not answer within \(limit.goText)" }
}
