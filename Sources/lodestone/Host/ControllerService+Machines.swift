import Services
import Controller
import Nodes
import Store
import Telemetry
import Transport

extension ControllerService {
    /// Creates the authority for machines, and gives its credentials to the connections.
    func machines(_ hosts: RemoteHosts, _ store: RecordStore) async -> HostAccess {
        let access = HostAccess(store: store, hosts: hosts, logger: logger)
        do {
            try await access.load()
        } catch {
            // The component tries again; until then, machines do not answer this controller.
            logger.warning("The certificate for machines cannot be read: \(error)")
        }
        return access
    }
}
