import Model

@testable import Plans

extension MigrationFacts {
    /// Notes that the source has no v2 keys, and that no client renews a lease there.
    mutating func surveyHarmlessSource() {
        survey.renewedLeases = 0
        survey.v2Nodes = []
    }
}
