import Model
import System

/// The last order to run a member, kept in its home for the time when the controller is away.
///
/// The file is part of the home: a member whose home is gone or in quarantine is never started from it.
struct MemberOrder {
    let home: MemberDirectory

    private var path: String { "\(home.path)/order.json" }

    /// Stores the order; the certificates are not part of it, because their files stay in the home.
    func keep(_ member: MemberSpec) throws {
        let bytes = member.withoutCertificates.written.jsonBytes
        if try LocalFiles.read(path) != bytes { try LocalFiles.replace(path, with: bytes) }
    }

    func drop() throws { try LocalFiles.removeTree(path) }

    /// The order for the owner of the home; nil if none can be read.
    ///
    /// Only a member that has run before must hold data.
    func read(for owner: MemberIdentity) -> MemberSpec? {
        guard let bytes = try? LocalFiles.read(path), var order = try? MemberSpec.read(Value(json: bytes)),
            order.identity == owner
        else { return nil }
        order.mustHoldData = home.hasHeldData
        return order
    }
}
