public import Model

/// Decides which controllers should lead: those with the mildest obstacle among the running ones.
///
/// If all have the same obstacle, such as a site whose machines are all off, a change of the leader would not help.
public struct LeaderChoice: Sendable {
    /// How long a leader stays although another controller could do better.
    ///
    /// All controllers notice a common failure within this time.
    public static let patience: Duration = .seconds(15)
    /// How long a controller may be missing without a finding; a restart of its machine takes less.
    static let absence: Duration = .seconds(60)

    private let controllers: [ControllerState]

    public init(among controllers: [ControllerState]) {
        self.controllers = controllers
    }

    private var running: [ControllerState] { controllers.filter { $0.role != .missing } }

    /// The running controller that could work better than this one; nil if there is none.
    public func better(than own: ControllerState) -> ControllerState? {
        running.filter { $0.name != own.name && Self.rank($0) < Self.rank(own) }.min { Self.rank($0) < Self.rank($1) }
    }

    /// Whether a controller takes part in the next election; with old records, it could not even begin to lead.
    public func mayLead(_ own: ControllerState) -> Bool { own.obstacle != .recordsBehind && better(than: own) == nil }

    private static func rank(_ controller: ControllerState) -> Int {
        switch controller.obstacle {
        case nil: 0
        case .machinesUnreachable: 1
        case .diskFull: 2
        case .recordsBehind: 3
        }
    }

    /// A finding for each controller that is missing or cannot work.
    public func findings(at now: Timestamp) -> [Finding] {
        let able = running.count(where: mayLead)
        let reserve =
            "\(able) of \(controllers.count) controllers can lead" + (able == 1 ? ", so none is in reserve" : "")
        return controllers.compactMap { controller in
            if controller.role == .missing {
                guard let since = controller.missingSince, now - since >= Self.absence else { return nil }
                var finding = Finding(
                    .controllerMissing, .warning,
                    "controller \"\(controller.name)\" does not run, or cannot reach the records; \(reserve)",
                    remedy: "Check the machine of \(controller.url), its network and its service lodestone. If it is "
                        + "lost permanently, run `lodestone controller remove \(shell: controller.name)`.")
                finding.since = since
                return finding
            }
            // Machines that no controller reaches have their own findings.
            guard let obstacle = controller.obstacle, obstacle != .machinesUnreachable || !mayLead(controller) else {
                return nil
            }
            let severity: Severity = controller.role == .leader || able == 0 ? .critical : .warning
            if let outdated = OutdatedProgram("controller \"\(controller.name)\"", version: controller.version) {
                return Finding(
                    .controllerUnfit, severity, "\(outdated); \(reserve)",
                    remedy: "Upgrade Lodestone on the machine of \(controller.url).")
            }
            return Finding(
                .controllerUnfit, severity,
                "controller \"\(controller.name)\" cannot work: \(controller.message); \(reserve)",
                remedy: Self.remedy(for: obstacle, at: controller.url))
        }
    }

    private static func remedy(for obstacle: ControllerState.Obstacle, at url: String) -> Remedy {
        switch obstacle {
        case .machinesUnreachable: "Check the network and the firewall between \(url) and the machines."
        case .diskFull: "Free disk space on the machine of \(url)."
        case .recordsBehind:
            "Fix the reported error on the machine of \(url). If a key is missing, copy the key file from the other "
                + "controllers, and run `sudo systemctl restart lodestone` there."
        }
    }
}
