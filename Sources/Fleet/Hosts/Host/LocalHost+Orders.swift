/// What a machine does with the orders in its members' homes.
extension LocalHost {
    /// The stored order of a member; nil if this machine keeps none.
    func order(of member: MemberIdentity) throws -> MemberOrder? {
        keepsOrders ? MemberOrder(home: try home(of: member)) : nil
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

    /// The orders in all homes; one that cannot be read has none that could be followed.
    private func orders() async -> [MemberSpec] {
        ((try? await homes()) ?? []).compactMap(\.owner).compactMap { try? order(of: $0)?.read(for: $0) }
    }
}
