public import Model

/// What object lock does for one object, or for several that are needed together.
public struct ObjectProtection: Sendable, Equatable {
    /// The end of the lock; nil without one, or if the storage does not show it to this user.
    public var lockedUntil: Timestamp?
    /// Whether another client has deleted or overwritten the object, so that only the lock keeps it.
    public var isHidden: Bool = false

    /// The protection of the weakest of some objects.
    static func of(_ keys: [ObjectKey], in storage: any BackupStorage, and known: [ObjectProtection] = []) async throws
        -> ObjectProtection
    {
        var all: [ObjectProtection] = known
        for key in keys { all.append(try await storage.protection(of: key)) }
        let ends: [Timestamp] = all.compactMap(\.lockedUntil)
        return ObjectProtection(
            lockedUntil: ends.count == all.count ? ends.min() : nil, isHidden: all.contains { $0.isHidden })
    }
}
