public import Model

extension Judgement {
    /// Adds the names of differing keys to the evidence of members that still hold different data, and to the findings
    /// about them.
    ///
    /// - Parameter differences: What is known of each member, by its name.
    public mutating func name(_ differences: [String: DataDifference]) {
        for index in evidence.indices where evidence[index].verdict == .diverged {
            guard let difference = differences[evidence[index].member] else { continue }
            evidence[index].difference = difference
            let sentence = difference.sentence(about: evidence[index].member)
            for place in findings.indices
            where findings[place].severity == .critical && findings[place].members.contains(evidence[index].member)
                && ![.usersDiffer, .leasesDiffer].contains(findings[place].code)
                && !findings[place].message.contains(sentence)
            {
                findings[place].message += "; \(sentence)"
            }
        }
    }
}

extension [MemberEvidence] {
    /// The known differences, by the name of the member.
    public var differences: [String: DataDifference] {
        Dictionary(compactMap { one in one.difference.map { (one.member, $0) } }) { first, _ in first }
    }
}

extension DataDifference {
    /// The number of keys with the names of the first ones.
    func sentence(about member: String) -> String {
        let names = keys.prefix(3).map { "\"\($0.key.inert)\"" } + (count > 3 ? ["\(count - 3) more"] : [])
        guard count > 0 else { return "\(member) and \(comparedWith) have the same data up to revision \(revision)" }
        return "\(count.counted("key differs", "keys differ")) from \(comparedWith): \(names.listed)"
            + (keys.contains { $0.difference == .extra } ? "; \(extraKeys(of: member))" : "")
    }

    /// Whether the member has keys that the other one lacks, which its replacement takes out of the cluster.
    package func extraKeys(of member: String) -> String {
        let extra: [DifferingKey] = keys.filter { $0.difference == .extra }
        guard let first = extra.first else { return "no key was found that only \(member) has" }
        let number: String =
            extra.count == keys.count && count > extra.count ? "at least \(extra.count)" : "\(extra.count)"
        return
            "\(member) has \(number) \(extra.count == 1 ? "key" : "keys") that \(comparedWith) lacks, such as \"\(first.key.inert)\""
    }
}
