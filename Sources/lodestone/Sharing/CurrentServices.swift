import Controller
import EtcdStore
import Model
import Services
import Synchronization

/// The services with which the API answers questions that concern no single record.
///
/// A controller that is elected replaces them by those of its loops, which know more.
final class CurrentServices: Sendable {
    private struct Content {
        let services: ControllerAssembly
        let logs: MemberLogReader
        let keys: KeyBrowser
        let restorer: KeyRestorer
        /// The findings of the leader, while another controller leads.
        var copied: [Finding] = []
        var backupOfLeader: SelfBackupReport = SelfBackupReport(.unknown)

        init(_ services: ControllerAssembly) {
            (self.services, logs, keys) = (services, services.makeLogReader(), services.makeKeyBrowser())
            restorer = services.makeKeyRestorer(keys)
        }
    }

    private let content: Mutex<Content>
    private let quarantineAge: Duration

    init(_ services: ControllerAssembly, keptFor quarantineAge: Duration) {
        content = Mutex(Content(services))
        self.quarantineAge = quarantineAge
    }

    var services: ControllerAssembly { content.withLock { $0.services } }
    /// The findings that belong to no record.
    var findings: [Finding] { content.withLock { $0.services.findings + $0.copied } }
    var backupOfLeader: SelfBackupReport { content.withLock { $0.backupOfLeader } }
    var logs: MemberLogReader { content.withLock { $0.logs } }
    var keys: KeyBrowser { content.withLock { $0.keys } }
    var restorer: KeyRestorer { content.withLock { $0.restorer } }
    var uploads: SnapshotUploads { services.uploads }
    var deleted: DeletedClusters { services.deletedClusters(keptFor: quarantineAge) }

    func replace(by services: ControllerAssembly) {
        content.withLock { $0 = Content(services) }
    }

    /// Shows the findings and the own backup of another controller, which leads.
    func show(_ findings: [Finding], _ backup: SelfBackupReport) {
        content.withLock { ($0.copied, $0.backupOfLeader) = (findings, backup) }
    }

    /// Why this controller cannot restore a snapshot that it receives; nil if it can.
    func refusal(of election: LeaderElection?) async -> String? {
        guard let election, !election.isLeading else { return nil }
        // Without an answer, the sender tries again.
        let (all, leader) = (try? await election.controllers()) ?? ([], nil)
        let url = all.first { $0.name == leader }?.url ?? "another controller"
        return "this controller does not lead now; send the snapshot to \(url)"
    }
}
