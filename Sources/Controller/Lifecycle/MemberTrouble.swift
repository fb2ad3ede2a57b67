import Nodes
import Plans

extension MemberTrouble {
    /// The trouble of a member in this state; nil if it has none.
    init?(_ state: MemberState) {
        switch state {
        case .running, .stopping, .stopped: return nil
        case .blocked(.dataLost): self = .dataLost
        case .blocked: self = .environment
        case .exited(let exit): self.init(exit.reason, failures: 1)
        case .backingOff(_, let failures, let exit): self.init(exit.reason, failures: failures)
        }
    }

    private init(_ reason: ExitReason, failures: Int) {
        self =
            switch reason {
            case .databaseCorrupt, .logCorrupt, .inconsistentData: .dataDamaged
            case .alreadyBootstrapped: .dataLost
            case .removedFromCluster: .removed
            case .invalidFlag, .invalidDowngrade: .settingsRefused
            case .panicked, .unexplained: .crashing(failures)
            default: .environment
            }
    }
}
