import Diagnosis
import Etcd
import Glibc
import Model
// Some builds find the members of `stat` only here.
import SwiftOverlayShims
import System

/// Reads the file systems of a member, and whether its service has what it needs from them.
struct StorageReader {
    let node: NodeDescription
    let files: NodeFiles

    private var data: String { node.dataDirectory ?? "" }
    private var disk: MemberDisk { MemberDisk(data, logDirectory: node.logDirectory) }

    /// The user of the service; nil for root.
    private var user: String? { if case .service(_, _, let user) = node.starter { user } else { nil } }

    var lacks: [MachineFacts.Lack] {
        var lacks: [MachineFacts.Lack] = unmounted.map(MachineFacts.Lack.mount)
        guard case .service(_, let program, _) = node.starter else { return lacks }
        if program.hasPrefix("/"), access(files.path(program), X_OK) != 0 {
            lacks.append(File.exists(files.path(program)) ? .rightToExecute(program) : .program(program))
        }
        if let user, FileOwner(argument: user) == nil { lacks.append(.user(user)) }
        return lacks
    }

    var volumes: [MachineFacts.Volume] {
        let mounted: [String] = mountPoints(in: "/proc/self/mounts")
        let all: [MachineFacts.Volume] = ([data] + [node.logDirectory].compactMap(\.self)).compactMap { directory in
            let existing: String? = sequence(first: directory, next: File.parent).prefix(64).first(
                where: File.isDirectory)
            var figures: statvfs = statvfs()
            guard let place = existing.flatMap(File.resolved), statvfs(place, &figures) == 0, figures.f_blocks > 0
            else { return nil }
            // A file system keeps some blocks for root.
            let blocks: UInt = user == nil || user == "root" ? figures.f_bfree : figures.f_bavail
            var volume: MachineFacts.Volume = MachineFacts.Volume(
                directory: directory,
                mountPoint: mounted.filter { Self.isBelow(place, $0) }.max { $0.count < $1.count } ?? "/",
                available: ByteCount(Int64(clamping: blocks * figures.f_frsize)))
            volume.hasFreeInodes = figures.f_files == 0 || figures.f_ffree > 0
            volume.isReadOnly = figures.f_flag & UInt(ST_RDONLY) != 0
            return volume
        }
        return all.count == 2 && all[0].mountPoint == all[1].mountPoint ? [all[0]] : all
    }

    var closedPaths: [MachineFacts.ClosedPath] {
        let settings: [String: [String]] = node.unitSettings
        guard let user,
            let rights = FileAccess(
                account: user, group: settings["Group"]?.last, further: settings["SupplementaryGroups"] ?? [])
        else { return [] }
        var closed: [MachineFacts.ClosedPath] = []
        func add(_ path: String, _ role: MachineFacts.ClosedPath.Role) {
            let entry: MachineFacts.ClosedPath = MachineFacts.ClosedPath(path, role, user: user)
            if !closed.contains(entry) { closed.append(entry) }
        }
        let named: [String] = (node.namedFiles.values.filter { !node.credentialFiles.contains($0) }.sorted() + [data])
            .compactMap(File.resolved)
        // At each start, systemd gives a state directory of another user to that of the service, with all its content.
        let given: [String] = settings["StateDirectory", default: []].compactMap {
            File.resolved(files.path("/var/lib/\($0)"))
        }
        .filter { FileOwner(of: $0).map { Int($0.user) } != rights.user }
        for path in named.flatMap({ rights.closedDirectories(above: $0, below: files.root) }) { add(path, .passage) }
        for path in named where !File.isDirectory(path) && !rights.allows(S_IROTH, at: path) { add(path, .file) }
        // A recovery gives an empty directory to the user.
        let used: [String] = [data, "\(data)/member", File.parent(disk.database), disk.database] + disk.logFiles
        if File.exists(disk.database), !used.allSatisfy({ rights.allows(S_IROTH | S_IWOTH, at: $0) }) {
            for directory in [data, node.logDirectory].compactMap({ $0.flatMap(File.resolved) }) {
                add(directory, .data)
            }
        }
        return closed.filter { entry in !given.contains { Self.isBelow(entry.path, $0) } }
    }

    /// The data that etcd has had before its directory was changed, or that a restore has written beside it.
    var otherData: [String: Int64] {
        func children(of directory: String) -> [String] {
            ((try? File.entries(of: directory)) ?? []).filter { !$0.contains(FormerFile.mark) }.map {
                "\(directory)/\($0)"
            }
        }
        let siblings: [String] = children(of: File.parent(data)).filter {
            $0.dropFirst(File.parent(data).count).contains("etcd")
        }
        let near: [String] =
            DataDirectorySearch.usual.map(files.path) + [File.parent(data)] + children(of: data) + siblings
        // The data of another member of this machine must never be offered as that of this one.
        let taken: [String] = [data] + NodeMembers(on: files).all.compactMap(\.node.dataDirectory)
        var found: [String: Int64] = [:]
        for directory in near.distinct
        where DataDirectorySearch.hasData(directory) && !taken.contains(where: { File.isSame($0, directory) }) {
            found[directory] = DataDirectorySearch.revision(in: directory)
        }
        return found
    }

    /// This reads the whole file, so it does so only close to the quota; a write of etcd meanwhile gives nil.
    var databaseUse: MachineFacts.DatabaseUse? {
        guard let quota = DatabaseQuota(flags: node.flags)?.size, let size = File.size(disk.database),
            size >= quota.bytes / 10 * 9,
            let (summary, profile) = try? DatabaseFile(path: disk.database, isLockIgnored: true)
                .profile(ProfileRequest(grouping: .kubernetes, keyCount: 1)),
            let largest = profile.prefixes.max(by: { $0.bytes < $1.bytes }), profile.total.bytes > 0
        else { return nil }
        let share: Double = Double(profile.total.bytes) / Double(max(profile.total.bytes, profile.total.recordBytes))
        return MachineFacts.DatabaseUse(
            quota: quota, fileSize: ByteCount(Int64(size)),
            liveSize: ByteCount(Int64(Double(summary.bytesInUse) * share)),
            largestPrefix: String(decoding: largest.name, as: UTF8.self),
            largestShare: largest.bytes * 100 / profile.total.bytes)
    }

    /// The file systems of `/etc/fstab` above the data that are not mounted.
    private var unmounted: [String] {
        let mounted: [[Substring]] = mountPoints(in: "/proc/self/mounts").map { $0.split(separator: "/") }
        return mountPoints(in: "/etc/fstab").filter { point in
            let names: [Substring] = point.split(separator: "/")
            return !mounted.isEmpty && !names.isEmpty && Self.isBelow(data, point) && !mounted.contains(names)
                && File.target(ofLink: point) == nil
        }
    }

    private func mountPoints(in table: String) -> [String] {
        let text: String = String(decoding: (try? files.bytes(files.path(table))) ?? [], as: UTF8.self)
        return text.split(whereSeparator: \.isNewline).filter { !String($0).trimmed.hasPrefix("#") }
            .compactMap { $0.split(whereSeparator: \.isWhitespace).dropFirst().first.map(String.init) }
    }

    private static func isBelow(_ path: String, _ directory: String) -> Bool {
        path.split(separator: "/").starts(with: directory.split(separator: "/"))
    }
}
