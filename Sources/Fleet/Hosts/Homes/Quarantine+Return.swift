import Model
import System

extension Quarantine {
    /// Moves a home out of quarantine, and makes a member its owner.
    ///
    /// If an interrupted call has moved it already, nothing happens.
    ///
    /// - Throws: `unmarkedData` if the target exists and belongs to another member.
    public func giveBack(_ entry: Entry, to directory: MemberDirectory, as identity: MemberIdentity) throws(NodeError) {
        guard LocalFiles.isDirectory(entry.path) else { return }
        guard !LocalFiles.isDirectory(directory.path) else { throw .unmarkedData(directory: directory.path) }
        let home = try MemberDirectory(entry.path)
        var marker = MemberMarker(identity: identity, path: directory.path, addresses: home.addresses)
        marker.hasHeldData = true
        try marker.write(to: home)
        try LocalFiles.makeDirectory(LocalFiles.parent(directory.path))
        try LocalFiles.rename(entry.path, to: directory.path)
        try LocalFiles.removeTree("\(directory.path)/\(Self.noteName)")
    }
}
