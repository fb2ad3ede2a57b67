/// Where a comparison leaves a member. These facts are figures, because released commands reject unknown fields.
extension MemberEvidence {
    package static let groupFigure: String = "group"
    /// Marks a member that a majority has named.
    package static let outvotedFigure: String = "outvoted"

    /// The number of its group, from 1, if the members differ without a majority; otherwise nil.
    package var group: Int? { figures[Self.groupFigure].flatMap { Int($0) } }

    /// Notes that a majority has named the member.
    package mutating func outvote() { (figures[Self.groupFigure], figures[Self.outvotedFigure]) = (nil, "true") }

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
        // Releases up to 1.1 have stored accusations without that figure, and also without a majority.
        let isBacked: Bool = count(where: { $0.verdict == .consistent }) * 2 > count
        return filter {
            $0.verdict == .diverged && $0.group == nil && (isBacked || $0.figures[MemberEvidence.outvotedFigure] != nil)
        }
    }

    /// Whether a majority is known to agree; only its members get the verdict Consistent.
    package var hasMajority: Bool {
        contains { $0.verdict == .consistent } && count { $0.verdict == .diverged } == outvoted.count
    }
}
