/// Where a comparison leaves a member. These facts are figures, because released commands reject unknown fields.
extension MemberEvidence {
    package static let groupFigure: String = "group"

    /// The number of its group, from 1, if the members differ without a majority; otherwise nil.
    package var group: Int? { figures[Self.groupFigure].flatMap { Int($0) } }

    /// The last comparison in which the member agreed with a majority; nil if none is known.
    package var agreement: (revision: Int64, time: Timestamp)? {
        get {
            let prefix: String = verdict == .consistent ? "compared" : "agreed"
            guard let revision = figures["\(prefix)Revision"].flatMap({ Int64($0) }),
                let time = figures["\(prefix)At"].flatMap({ Timestamp($0) })
            else { return nil }
            return (revision, time)
        }
        set {
            (figures["agreedRevision"], figures["agreedAt"]) = (
                newValue?.revision.description, newValue?.time.description
            )
        }
    }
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
