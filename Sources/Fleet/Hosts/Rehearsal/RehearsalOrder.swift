/// What a controller asks a machine to rehearse; see `UpgradeRehearsal` for the fields.
public struct RehearsalOrder: Sendable {
    var member: MemberIdentity
    var current: String
    var next: String
    package var writesSnapshot: Bool = false
    package var v2Deprecation: String?

    package init(_ member: MemberIdentity, from current: String, to next: String) {
        (self.member, self.current, self.next) = (member, current, next)
    }

    /// Why the new version does not serve the same data; nil if it does.
    func obstacle(on host: LocalHost) async throws -> String? {
        var rehearsal: UpgradeRehearsal = UpgradeRehearsal(
            of: MemberFiles(in: try host.home(of: member).dataPath), from: try await host.binaries.find(current),
            to: try await host.binaries.find(next), in: host.root.path)
        (rehearsal.writesSnapshot, rehearsal.v2Deprecation) = (writesSnapshot, v2Deprecation)
        return try await rehearsal.run().obstacle?.message
    }
}

extension RehearsalOrder: WireRecord {
    static let blank: RehearsalOrder = RehearsalOrder(.blank, from: "", to: "")
    static let fields: [WireField<Self>] = [
        .init("member", \.member), .init("current", \.current), .init("next", \.next),
        .init("writesSnapshot", \.writesSnapshot), .init("v2Deprecation", \.v2Deprecation),
    ]
}
