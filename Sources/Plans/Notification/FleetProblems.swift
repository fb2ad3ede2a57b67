package import Model

/// All open problems of the fleet at one time.
package struct FleetProblems: Sendable, Equatable {
    package struct Cluster: Hashable, Sendable {
        let namespace: String
        let name: String

        package init(namespace: String, name: String) { (self.namespace, self.name) = (namespace, name) }
    }

    /// What the journal needs of a cluster besides its problems.
    package struct Standing: Sendable, Equatable {
        package let observedTime: Timestamp?
        package let loss: PossibleLoss
        /// Whether the cluster's own passes know its state, although no health inspection has a verdict.
        package var isObservedAlone: Bool = false

        package init(observedTime: Timestamp?, loss: PossibleLoss) {
            self.observedTime = observedTime
            self.loss = loss
        }
    }

    /// When the records were read.
    package var time: Timestamp
    package var problems: [Problem] = []
    /// The clusters whose present state is unknown: a problem that is missing there may still exist.
    package var uncertain: Set<Cluster> = []
    /// Single problems that may still exist although they are missing.
    ///
    /// An entry without a machine or migration is for all of them.
    package var unknown: Set<Problem.ID> = []
    /// Open problems that others explain: they get no message, but they have not ended.
    package var explained: Set<Problem.ID> = []
    /// The problems that the specs of their clusters accept; they are not among ``problems``.
    package var accepted: [Problem] = []
    /// Each cluster's standing; empty without an inventory.
    package var standings: [JournalSubject: Standing] = [:]
    /// What exists; nil if that is unknown.
    package var inventory: FleetInventory?
    /// The problems whose cause has ended and whose inspection has not run since, each with the time of that end.
    private var leftOver: [Problem.ID: Timestamp] = [:]

    /// Creates a fleet without problems.
    package init(at time: Timestamp) { self.time = time }

    /// Marks problems as unconfirmed that another one or declared work explained, until their inspection runs again.
    ///
    /// Inspections run at different times, so a symptom is often still listed after the repair of its cause.
    package mutating func follow(_ former: FleetProblems) {
        let hidden = former.explained.union(former.problems.filter { $0.work != nil }.map(\.id))
        for (index, problem) in problems.enumerated() where problem.work == nil {
            guard let end = hidden.contains(problem.id) ? time.wholeSeconds : former.leftOver[problem.id],
                let runTime = problem.runTime, runTime <= end
            else { continue }
            leftOver[problem.id] = min(end, time)
            problems[index].finding.isUnconfirmed = true
        }
    }

    /// Whether a problem that is missing may still exist, because its state is unknown.
    func isUncertain(_ id: Problem.ID) -> Bool {
        var all = id
        all.object = ""
        if unknown.contains(id) || unknown.contains(all) { return true }
        // The state of a migration does not depend on that of its source.
        return id.object.isEmpty && uncertain.contains(Cluster(namespace: id.namespace, name: id.cluster))
    }
}
