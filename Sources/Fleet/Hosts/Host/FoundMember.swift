public import Etcd

/// A home or process of a member that was found on a machine, and what its files show.
public struct FoundMember: Sendable, Equatable {
    public var home: MemberHome
    /// The IDs in the write-ahead log; nil if it cannot be read.
    public var identity: RaftIdentity?
    /// The URLs of the member, from its process or its marker; nil if both have none.
    public var addresses: MemberAddresses?
    /// The members by its files; nil if the database cannot be read.
    public var stored: StoredMembers?

    public init(
        home: MemberHome, identity: RaftIdentity? = nil, addresses: MemberAddresses? = nil,
        stored: StoredMembers? = nil
    ) {
        self.home = home
        self.identity = identity
        self.addresses = addresses
        self.stored = stored
    }

    /// Reads the files of a member, also while it runs.
    init(_ home: MemberHome, in directory: MemberDirectory) {
        let isRunning = home.pid != nil
        let ofProcess =
            home.clientURL.isEmpty || home.peerURL.isEmpty
            ? nil : MemberAddresses(client: home.clientURL, peer: home.peerURL)
        // A running member changes its file while it is read, so several attempts can be necessary.
        var stored: StoredMembers?
        for _ in 0..<(isRunning ? 5 : 1) where stored == nil {
            stored =
                isRunning
                ? try? DatabaseFile.storedMembers(ofRunningMemberAt: directory.databasePath)
                : try? DatabaseFile(path: directory.databasePath).storedMembers()
        }
        stored = stored?.completed(snapshots: directory.snapshotsPath, logFiles: directory.logFiles)
        self.init(
            home: home, identity: directory.logFile.flatMap { RaftIdentity(logFile: $0) },
            addresses: ofProcess ?? directory.addresses, stored: stored)
    }
}
