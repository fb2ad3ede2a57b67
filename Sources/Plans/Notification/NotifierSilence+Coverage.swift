import Model

extension NotifierSilence {
    /// Whether the silence applies at a time.
    func isActive(at now: Timestamp) -> Bool {
        if let until { return now < until }
        return window?.start(at: now) != nil
    }

    func concerns(_ problem: Problem.ID) -> Bool {
        let names = [problem.place, "\(problem.namespace)/\(problem.cluster)"]
        return (clusters.isEmpty || clusters.contains { names.contains($0) })
            && (codes.isEmpty || codes.contains(problem.code))
    }
}
