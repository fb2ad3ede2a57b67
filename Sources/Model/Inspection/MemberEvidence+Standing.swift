/// Where a comparison leaves a member. These facts are figures, because released commands reject unknown fields.
extension MemberEvidence {
    package static let groupFigure: String = "group"

    /// The number of its group, from 1, if the members differ without a majority; otherwise nil.
    package var group: Int? { figures[Self.groupFigure].flatMap { Int($0) } }
}

extension [MemberEvidence] {
    /// The members that a majority has named as wrong.
    package var outvoted: [MemberEvidence] {
        let named: [MemberEvidence] = filter { $0.verdict == .diverged && $0.group == nil }
        // Releases up to 1.1 have stored accusations of a majority.
        return named.count * 2 > count ? [] : named
    }

    /// Whether a majority is known to agree; only its members get the verdict Consistent.
    package var hasMajority: Bool {
        contains { $0.verdict == .consistent } && count { $0.verdict == .diverged } == outvoted.count
    }
}
