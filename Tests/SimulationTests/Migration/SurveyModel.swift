import Model

@testable import Plans

/// Makes the calls of the real ``LeaseWatch`` in the world, like `SurveyJob`; no simulated cluster has a v2 store.
final class SurveyModel {
    private let work: MigrationWork
    private var watch = LeaseWatch()

    init(_ work: MigrationWork) { self.work = work }

    var job: MigrationJob { MigrationJob(proceed: proceed) { self.work.jobs.survey = SourceSurvey() } }

    private func proceed() throws -> MigrationResult? {
        let term = try work.source().raft.term
        let name = work.migration.spec.sourceRef.name
        let ends = work.model.lessors[name]?.ends ?? [:]
        let now = work.life.now
        watch.takeList(Set(ends.keys).subtracting(work.model.carriedLeases(at: name)), at: now)
        let readings = ends.mapValues {
            LeaseReading(granted: Lessor.timeToLive, remaining: .seconds(($0 - now).components.seconds), term: term)
        }
        watch.takeLooks(at: watch.dueLooks(at: now), readings, during: now...now)
        watch.noteGateway(renewing: Array(work.model.gatewayLeases))
        work.jobs.survey.renewedLeases = watch.renewed(at: now)
        work.jobs.survey.v2Nodes = []
        return nil
    }
}
