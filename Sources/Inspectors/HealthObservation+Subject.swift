package import Model

extension HealthObservation {
    /// What an inspection that begins after this probe is about.
    package var subject: InspectionSubject {
        let id: ClusterID? = clusterID
        let serving: [MemberHealth] = members.filter {
            !$0.isLearner && $0.isServing && $0.status.answer?.answer.clusterID ?? id == id
        }
        var subject: InspectionSubject = InspectionSubject()
        subject.clusterID = id?.text ?? ""
        subject.members = members.compactMap { $0.id?.text }.sorted()
        subject.serving = serving.compactMap { $0.id?.text }.sorted()
        return subject
    }
}
