import Model
import Nodes
import Plans

extension LocalProvider {
    /// The free space on the disk of a member.
    func freeSpace(of member: MemberStatus) async throws -> ByteCount {
        ByteCount(Int64(try await host(of: member).space().available))
    }
}
