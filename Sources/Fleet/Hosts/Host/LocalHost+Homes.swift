import Glibc
import System
internal import Threads

extension LocalHost {
    /// The homes and processes of all members on the machine, with or without a record.
    public func homes() async throws -> [MemberHome] {
        let root = root
        return try await BlockingTask.run { try MemberHome.all(below: root).map(\.home) }
    }

    /// The members of a cluster, in all its incarnations, with what their files show.
    public func examine(_ cluster: String) async throws -> [FoundMember] {
        let root = root
        return try await BlockingTask.run {
            // Without this directory, the slower search for processes is not needed.
            guard LocalFiles.isDirectory("\(root.path)/\(cluster)") else { return [] }
            return try MemberHome.all(below: root).filter { $0.directory.path.hasPrefix("\(root.path)/\(cluster)/") }
                .map { FoundMember($0.home, in: $0.directory) }
        }
    }

    /// Whether no process runs for the member and it has never had data.
    public func isUntouched(_ member: MemberIdentity) async throws -> Bool {
        let directory = try home(of: member)
        return await !supervisor.observe(directory).state.isRunning && !directory.hasHeldData
    }

    /// Makes a member of a new record the owner of the home with its name and incarnation.
    public func handOver(to member: MemberIdentity) throws { try home(of: member).handOver(to: member) }

    /// Moves the home of a stopped member into quarantine.
    @discardableResult
    public func quarantine(
        _ member: MemberIdentity, reason: String, copy: Quarantine.Copy?, record: String?
    ) async throws -> Quarantine.Entry? {
        let (directory, quarantine) = (try home(of: member), quarantine)
        // A copy that the new one replaces is deleted, which can take seconds.
        let entry = try await BlockingTask.run {
            try quarantine.take(
                directory, reason: reason, actor: "lodestone controller", copy: copy, record: record)
        }
        removeEmptyParents(of: directory)
        supervisor.groups.remove(member)
        return try entry.map(Self.measured)
    }

    /// Deletes the home of a stopped member permanently.
    public func destroy(_ member: MemberIdentity) async throws {
        let (directory, quarantine) = (try home(of: member), quarantine)
        try await BlockingTask.run { try quarantine.destroy(directory) }
        removeEmptyParents(of: directory)
        supervisor.groups.remove(member)
    }

    /// The homes in quarantine, the oldest first.
    public func quarantined() throws -> [Quarantine.Entry] { try quarantine.entries().map(Self.measured) }

    /// Adds what only the files of an entry show.
    private static func measured(_ entry: Quarantine.Entry) throws -> Quarantine.Entry {
        var entry = entry
        entry.size = Int64(try LocalFiles.treeSize(entry.path))
        entry.lastWrite = try MemberDirectory(entry.path).lastWrite
        return entry
    }

    /// Moves a home out of quarantine, so that its member can run again.
    public func takeBack(_ entry: String, for member: MemberIdentity) throws {
        let directory = try home(of: member)
        guard let found = try quarantine.entries().first(where: { $0.name == entry }) else {
            // An interrupted call may have moved it already.
            if directory.hasHeldData { return }
            throw NodeError.notInQuarantine(entry: entry, quarantine: quarantine.path)
        }
        // The record can have another name than the deleted one.
        if let owner = found.owner, (owner.incarnation, owner.member) != (member.incarnation, member.member) {
            throw NodeError.foreignData(directory: found.path, wanted: member, found: owner)
        }
        try quarantine.giveBack(found, to: directory, as: member)
    }

    /// Deletes homes that were quarantined longer than `age` ago, and forgets the ports of deleted members.
    ///
    /// The ports are not allocated again within a day.
    public func purgeQuarantine(olderThan age: Duration) async throws -> [Quarantine.Entry] {
        let (quarantine, root) = (quarantine, root)
        let purged = try await BlockingTask.run {
            RehearsalRoom.sweep(root.path)
            return try quarantine.purge(olderThan: age)
        }
        // The list of ports may need the space that is free now. After an error, the next call writes it.
        try? forgetPorts(retiredBefore: max(age, .seconds(86400)))
        return purged
    }

    /// The ports in the markers of all homes, also of members that do not run.
    func markedPorts() async throws -> [Int] {
        let (root, instances) = (root, instances)
        return try await BlockingTask.run {
            try MemberHome.all(below: root).flatMap { $0.directory.addresses?.ports ?? [] } + instances.ports
        }
    }

    /// Removes the directories of the incarnation, the cluster and the namespace if they are empty.
    private func removeEmptyParents(of home: MemberDirectory) {
        var path = LocalFiles.parent(home.path)
        // A directory that is not empty must stay.
        while path != root.path, rmdir(path) == 0 { path = LocalFiles.parent(path) }
    }
}
