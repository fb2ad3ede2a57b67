/// How many members serve, in words that do not count a member as down if it only cannot be observed.
package struct ServingCount: Sendable, CustomStringConvertible {
    private let serving: Int
    private let total: Int
    private let hidden: Int
    private let noun: String

    /// Creates a count, in which `hidden` members have a URL that leads to another member.
    package init(_ serving: Int, of total: Int, hidden: Int, noun: String = "member") {
        (self.serving, self.total, self.hidden, self.noun) = (serving, total, hidden, noun)
    }

    package init(_ health: HealthObservation) {
        self.init(
            health.servingMembers.count, of: health.members.count,
            hidden: health.members.count { $0.status.failure?.failureClass == .otherMember })
    }

    package var description: String {
        guard hidden > 0 else { return "\(serving) of \(total.counted("\(noun) serves", "\(noun)s serve"))" }
        let down: Int = total - serving - hidden
        let failing: String = down > 0 ? ", \(down) \(down == 1 ? "does" : "do") not" : ""
        return "\(serving.counted("\(noun) serves", "\(noun)s serve"))\(failing), \(hidden) cannot be observed"
    }
}
