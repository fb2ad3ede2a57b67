package import Model

/// Says which quota, memory, CPU, size and tuning suit a cluster, and what to split off: a pure function of evidence.
package struct Advisor: Sendable {
    /// What follows from the evidence for one subject.
    package enum Opinion: Sendable, Equatable {
        /// Nothing should change, by these figures.
        case fits(String)
        /// The evidence does not suffice, for this reason.
        case unknown(String)
        /// A value should change.
        case resize(Sizing)
        /// Something else should change.
        case change([Advice])
    }

    private let evidence: AdviceEvidence

    package init(_ evidence: AdviceEvidence) { self.evidence = evidence }

    package func opinion(on subject: Advice.Subject) -> Opinion {
        switch subject {
        case .quota: QuotaAdvisor(evidence: evidence).opinion
        case .memory: ResourceAdvisor(evidence: evidence).memory
        case .cpu: ResourceAdvisor(evidence: evidence).cpu
        case .size: ShapeAdvisor(evidence: evidence).size
        case .tuning: TuningAdvisor(evidence: evidence).opinion
        case .split: ShapeAdvisor(evidence: evidence).split
        }
    }

    /// The values that should change.
    package var sizings: [Sizing] {
        Sizing.Dimension.allCases.compactMap { dimension in
            guard case .resize(let sizing) = opinion(on: dimension.subject) else { return nil }
            return sizing
        }
    }

    package func advice(in opinion: Opinion) -> [Advice] {
        switch opinion {
        case .fits, .unknown: []
        case .resize(let sizing): [sizing.advice(evidence)]
        case .change(let advice): advice
        }
    }

    package var advice: [Advice] { Advice.Subject.allCases.flatMap { advice(in: opinion(on: $0)) } }
}
