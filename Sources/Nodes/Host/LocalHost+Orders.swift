import Model
import System

/// The last order to run each member, kept in its home while the controller is away.
///
/// The file is part of the home: a member whose home is gone or in quarantine is never started from it.
extension LocalHost {
    private static func orderPath(in home: MemberDirectory) -> String { "\(home.path)/order.json" }

    /// Stores the order to run a member, if this machine keeps orders.
    ///
    /// The certificates are not part of it, because their files stay in the home.
    func keepOrder(_ member: MemberSpec) throws {
        guard keepsOrders else { return }
        let path = Self.orderPath(in: try home(of: member.identity))
        let bytes = member.withoutCertificates.written.jsonBytes
        if try LocalFiles.read(path) != bytes { try LocalFiles.replace(path, with: bytes) }
    }

    /// Deletes the order to run a member.
    func dropOrder(of member: MemberIdentity) throws {
        guard keepsOrders else { return }
        try LocalFiles.removeTree(Self.orderPath(in: try home(of: member)))
    }

    /// Supervises the members that run, so that they are restarted after a crash, without starting any.
    ///
    /// The ports of all members stay reserved, also of those that are stopped on request.
    func adoptMembers() async {
        reservePorts((try? await markedPorts()) ?? [])  // Controllers reserve those of running members again.
        for order in await orders() where (try? await isRunning(order.identity)) == true {
            _ = try? await ensureRunning(order)  // The next order of a controller reports the problem.
        }
    }

    /// Starts the members and gateways that should run and do not.
    ///
    /// - Returns: the started members, for the log.
    func startOrderedMembers() async -> [String] {
        instances.wantAll()
        var started: [String] = []
        for order in await orders() where order.mustHoldData {
            guard (try? await isRunning(order.identity)) == false else { continue }
            let state = try? await ensureRunning(order)
            if state?.isRunning == true { started.append(order.identity.description) }
        }
        return started
    }

    /// The orders in all homes; only a member that has run before must hold data.
    private func orders() async -> [MemberSpec] {
        // A home that cannot be read has no order that could be followed.
        let homes = (try? await homes()) ?? []
        return homes.compactMap { home in
            guard let owner = home.owner, let directory = try? self.home(of: owner),
                let bytes = try? LocalFiles.read(Self.orderPath(in: directory)),
                var order = try? MemberSpec.read(Value(json: bytes)), order.identity == owner
            else { return nil }
            order.mustHoldData = directory.hasHeldData
            return order
        }
    }
}
