import Glibc
import Model
import System

/// The parts of a member's data that are outside its home: the write-ahead log on another disk, or all data in memory.
///
/// A symbolic link stands where the part would be, so everything that reads a home finds all of its data. The link leads
/// into a directory with a random name, which no later member gets. Parts move only while no process uses the home and
/// its `StartLock` is held. The original is removed after its copy is synced and in place, and `resume` ends an
/// interrupted move.
struct MemberStorage {
    /// The directories below which the parts are; nil for the home.
    struct Layout: Equatable {
        var log: String?
        var data: String?
    }

    private enum Part: String, CaseIterable {
        case data
        case log = "wal"
    }

    /// The file system in memory that every Linux has; systemd's `PrivateDevices=` keeps it.
    static let memory: String = "/dev/shm"
    private static let prefix: String = "lodestone-member-"

    let home: MemberDirectory

    /// Where the parts are now; links that a person has made do not count.
    var layout: Layout {
        func base(_ part: Part) -> String? { place(behind: path(of: part)).map(LocalFiles.parent) }
        return Layout(log: base(.log), data: base(.data))
    }

    /// The directory of a write-ahead log on another disk (`--wal-dir`); etcd would replace the link at its first start.
    var separateLog: String? { place(behind: path(of: .log)).map { "\($0)/\(Part.log.rawValue)" } }

    // MARK: Before a start

    /// Checks that the member has its data, and moves the parts to where a spec wants them.
    ///
    /// - Throws: `dataLost`; `storageUnusable` if a part cannot be reached or moved.
    func prepare(for spec: MemberSpec) throws(NodeError) {
        try resume()
        for part in Part.allCases { try requireReachable(part, of: spec.identity) }
        try? home.markDataHeld()  // A full disk must not prevent the start.
        try home.checkDataKept(by: spec.identity, mustHoldData: spec.mustHoldData)
        for link in Part.allCases.map(path) where place(behind: link) != nil && !LocalFiles.isDirectory(link) {
            try remove(link)  // The member has never had data there.
        }
        do throws(NodeError) {
            try arrange(Layout(of: spec), for: spec.identity.member)
        } catch {
            guard case .storageUnusable = error else {
                throw .storageUnusable(member: spec.identity.member, problem: "its data cannot be moved: \(error)")
            }
            throw error
        }
    }

    private func requireReachable(_ part: Part, of member: MemberIdentity) throws(NodeError) {
        guard let place = place(behind: path(of: part)) else { return }
        let base = LocalFiles.parent(place)
        if !LocalFiles.isDirectory(base), home.hasHeldData {
            throw .storageUnusable(
                member: member.member,
                problem: "\(base), which contains its data, is missing. Mount it. If its disk is lost, create the "
                    + "directory again: the member then counts as one that has lost its data.")
        }
        // Every user may create a directory of this name in memory after a restart of the machine.
        guard !File.isTaken(place) || Self.isOwn(place) else {
            throw .storageUnusable(
                member: member.member,
                problem: "\(place) belongs to another user. If it has the data of the member, change its owner; "
                    + "otherwise remove it.")
        }
    }

    // MARK: Before the home leaves

    /// Moves all parts into the home, so that one directory on the disk has all data.
    ///
    /// A part that cannot be read keeps its link.
    func gather() throws(NodeError) {
        try resume()
        for part in Part.allCases {
            guard let place = place(behind: path(of: part)), Self.isOwn(place), LocalFiles.isDirectory(path(of: part))
            else { continue }
            try move(part, below: nil, for: "")
        }
    }

    /// Deletes the parts outside the home, which is being deleted.
    func deleteParts() throws(NodeError) {
        for part in Part.allCases.reversed() {
            for link in [path(of: part), draft(of: part), former(of: part)] where place(behind: link) != nil {
                try remove(link)
            }
        }
    }

    // MARK: Moves

    private func arrange(_ wanted: Layout, for member: String) throws(NodeError) {
        // The link to the log is inside the data, so the data is in the home while the log moves.
        if layout.data != wanted.data, wanted.data == nil { try move(.data, below: nil, for: member) }
        if layout.log != wanted.log { try move(.log, below: wanted.log, for: member) }
        if layout.data != wanted.data { try move(.data, below: wanted.data, for: member) }
    }

    private func move(_ part: Part, below base: String?, for member: String) throws(NodeError) {
        let (path, draft) = (path(of: part), draft(of: part))
        if let base { try requireUsable(base, for: member) }
        let needed = try LocalFiles.treeSize(path) + (home.holdsData || base == nil ? 0 : FileSystemSpace.firstStart)
        let available = try FileSystemSpace.at(base ?? home.path).available
        guard available >= needed else {
            throw .insufficientSpace(directory: base ?? home.path, available: available, needed: needed)
        }
        do throws(NodeError) {
            let copy = try base.map { base throws(NodeError) in try link(part, below: base, for: member) } ?? draft
            try LocalFiles.makeDirectory(copy)
            try LocalFiles.copyTree(path, to: copy)
            try LocalFiles.syncTree(copy)
            try LocalFiles.makeDirectory(LocalFiles.parent(path))
            if File.isTaken(path) { try LocalFiles.rename(path, to: former(of: part)) }
            try LocalFiles.rename(draft, to: path)
        } catch {
            try? resume()  // Otherwise the next start does.
            throw error
        }
        try resume()
    }

    /// Creates the directory for a part outside the home, and before it the draft of the link, by which it is found.
    private func link(_ part: Part, below base: String, for member: String) throws(NodeError) -> String {
        let place = "\(base)/\(Self.prefix)\(member)-\(String(UInt64.random(in: 0 ... .max), radix: 36))"
        let target = "\(place)/\(part.rawValue)"
        guard LinkGuard.symlink(target, draft(of: part)) == 0 else { throw .failed("symlink", draft(of: part)) }
        try LocalFiles.sync(home.path)
        guard LinkGuard.mkdir(place, 0o700) == 0 else { throw .failed("mkdir", place) }
        try LocalFiles.sync(base)
        var note = KeyValueText()
        note["version"] = "1"
        note["home"] = home.path
        let comment = "The home of the member whose data is here. Written by Lodestone; do not edit."
        try LocalFiles.replace("\(place)/owner", with: note.bytes(comment: comment))
        return target
    }

    private func requireUsable(_ base: String, for member: String) throws(NodeError) {
        func refuse(_ problem: String) -> NodeError { .storageUnusable(member: member, problem: problem) }
        // A directory that is created here could be on the wrong disk, below a mount point without its disk.
        guard LocalFiles.isDirectory(base), access(base, W_OK | X_OK) == 0 else {
            throw refuse(
                "\(base) is missing, or the user of the service cannot write to it. Create the directory for this user "
                    + "on every machine of the cluster, or correct spec.storage.")
        }
        guard base == Self.memory || !Self.isMountPoint(base) else {
            throw refuse(
                "\(base) is a mount point, which would look like lost data while its disk is not mounted. Create a "
                    + "directory in it, and set spec.storage.walPath to that.")
        }
        for above in sequence(first: base, next: { $0 == "/" ? nil : LocalFiles.parent($0) })
        where (try? MemberDirectory(above).owner()) != nil {
            throw refuse(
                "\(base) is in the home of a member, and would be moved with it. Correct spec.storage.walPath.")
        }
    }

    /// Keeps the copy of a move if it is in place, and otherwise the original.
    private func resume() throws(NodeError) {
        for part in Part.allCases {
            let (path, draft, former) = (path(of: part), draft(of: part), former(of: part))
            try remove(draft)
            guard File.isTaken(former) else { continue }
            if LocalFiles.isDirectory(path) {
                // A directory that is half deleted must never be taken for the original.
                try LocalFiles.rename(former, to: draft)
                try remove(draft)
            } else {
                try remove(path)
                try LocalFiles.rename(former, to: path)
            }
        }
    }

    /// Removes a directory, or a link with the directory behind it.
    private func remove(_ path: String) throws(NodeError) {
        if let place = place(behind: path), Self.isOwn(place), !isShared(place) { try LocalFiles.removeTree(place) }
        try LocalFiles.removeTree(path)
    }

    /// Whether this home is only a copy of the one to which a directory belongs.
    private func isShared(_ place: String) -> Bool {
        guard let bytes = (try? LocalFiles.read("\(place)/owner")) ?? nil, let path = KeyValueText(bytes)["home"],
            path != home.path, let other = try? MemberStorage(home: MemberDirectory(path))
        else { return false }
        return Part.allCases.contains { other.place(behind: other.path(of: $0)) == place }
    }

    // MARK: Paths

    private func path(of part: Part) -> String { part == .data ? home.dataPath : "\(home.dataPath)/member/wal" }

    private func draft(of part: Part) -> String { "\(home.path)/moving-\(part.rawValue)" }

    private func former(of part: Part) -> String { "\(home.path)/former-\(part.rawValue)" }

    /// The directory outside the home into which a link of Lodestone leads; nil for everything else.
    private func place(behind link: String) -> String? {
        guard let target = LocalFiles.target(ofLink: link), target.hasPrefix("/") else { return nil }
        let place = LocalFiles.parent(target)
        return place.split(separator: "/").last?.hasPrefix(Self.prefix) == true ? place : nil
    }

    private static func isMountPoint(_ directory: String) -> Bool {
        var (own, above) = (stat(), stat())
        return stat(directory, &own) == 0 && stat(directory + "/..", &above) == 0 && own.st_dev != above.st_dev
    }

    private static func isOwn(_ place: String) -> Bool {
        var status = stat()
        return lstat(place, &status) == 0 && status.st_mode & S_IFMT == S_IFDIR && status.st_uid == geteuid()
    }
}

extension MemberStorage.Layout {
    /// The layout that a spec asks for.
    init(of spec: MemberSpec) {
        self.init(
            log: spec.medium == .memory
                ? nil : spec.walPath.map { "/" + $0.split(separator: "/").joined(separator: "/") },
            data: spec.medium == .memory ? MemberStorage.memory : nil)
    }
}
