import Model
import Synchronization

/// Plans that may not be stored yet, by the record's uid: if a pass fails to store its result, the next one reuses them.
final class PendingPlans: Sendable {
    typealias Plan = (incarnation: String, members: [MemberStatus])

    private let plans: Mutex<[String: Plan]> = Mutex([:])

    subscript(uid: String) -> Plan? {
        get { plans.withLock { $0[uid] } }
        set { plans.withLock { $0[uid] = newValue } }
    }

    func take(_ uid: String) -> Plan? { plans.withLock { $0.removeValue(forKey: uid) } }
}
