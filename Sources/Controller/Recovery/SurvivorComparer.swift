import Etcd
import Members
import Model
import Plans

/// Answers the questions of a survey about shared writes; only the prints of the last writes leave a machine.
struct SurvivorComparer {
    let cluster: EtcdCluster
    let remains: RemainsFinder
    let sources: RestoreSources
    /// The backup among the choices.
    let backup: EtcdBackup?

    /// A question gets no answer if a compaction hides it, or if a copy cannot be read.
    ///
    /// - Throws: `CancellationError`.
    func answers(to questions: [SharedWritesQuestion]) async throws -> [SharedWritesQuestion: Bool] {
        var answers: [SharedWritesQuestion: Bool] = [:]
        var stored: [Int64: [WritePrint]] = [:]
        for question in questions {
            let prints: [WritePrint]
            if let source = question.source {
                prints = await lastWrites(ofMember: source, upTo: question.revision)
            } else if let known = stored[question.revision] {
                prints = known
            } else {
                prints = await lastStoredWrites(upTo: question.revision)
                stored[question.revision] = prints
            }
            answers[question] = await answer(to: question, with: prints)
            try Task.checkCancellation()
        }
        return answers
    }

    private func answer(to question: SharedWritesQuestion, with prints: [WritePrint]) async -> Bool? {
        guard let last = prints.last, let member = member(named: question.survivor),
            let isShared = try? await remains.hasWrites(prints, in: member, of: cluster)
        else { return nil }
        // A shared write proves only the earlier ones.
        return isShared && last.revision < question.revision ? nil : isShared
    }

    private func lastWrites(ofMember name: String, upTo revision: Int64) async -> [WritePrint] {
        guard let member = member(named: name) else { return [] }
        return (try? await remains.lastWrites(of: member, in: cluster, upTo: revision)) ?? []
    }

    private func lastStoredWrites(upTo revision: Int64) async -> [WritePrint] {
        guard let backup else { return [] }
        return (try? await sources.lastWrites(of: backup, for: cluster, upTo: revision)) ?? []
    }

    private func member(named name: String) -> MemberStatus? { cluster.hostedMembers.first { $0.name == name } }
}
