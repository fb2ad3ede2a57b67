package import Archive
package import Diagnosis
import Glibc
package import Model
package import NodeReading
// A build of the whole module finds the members of `timespec` only here.
import SwiftOverlayShims
import System

/// Compares the files of one node with this machine, and writes them.
package struct NodeFileWriter: Sendable {
    package let set: NodeFileSet
    /// Whether the files are those of this node; of another node, only the shared ones are written.
    package let isOwn: Bool
    package let plan: NodeFilePlan
    /// The paths of the files that are written, and the targets of the links that are made for them.
    let places: [String]
    private let layout: NodeLayout
    /// The missing directories and links above the files.
    private let folders: [NodeFileSet.Entry]

    /// Plans the files, and changes nothing; those of `replacing` are written also if they differ.
    ///
    /// - Throws: `NodeFailure` if a file cannot be read, or would be written to a place that is not allowed; `FileError`
    ///   for a link that another user controls.
    package init(
        _ set: NodeFileSet, isOwn: Bool, _ layout: NodeLayout, _ options: NodeFileWish, startsPods: Bool,
        replacing: Set<String> = []
    ) throws {
        (self.set, self.isOwn, self.layout) = (set, isOwn, layout)
        var compared: [(entry: NodeFileSet.Entry, state: NodeFilePlan.State)] = []
        for entry in set.files where isOwn || entry.isShared {
            let place: String = layout.place(of: entry.path)
            let isSame: Bool = try layout.files.bytes(place) == entry.bytes
            compared.append(
                (
                    entry,
                    isSame ? .same : File.isTaken(place) && !replacing.contains(entry.path) ? .different : .missing
                ))
        }
        plan = NodeFilePlan(compared, replaces: options.mode == .replace, startsPods: startsPods)
        let paths: [String] = plan.writes.map(\.path)
        folders = set.folders.filter { folder in
            paths.contains { $0.hasPrefix(folder.path + "/") } && !File.isTaken(layout.files.path(folder.path))
        }
        let targets: [String] = folders.filter { !$0.content.isEmpty }.map { String(decoding: $0.bytes, as: UTF8.self) }
        places = paths + targets
        let unusual: [String] = layout.unusual(among: places, allowed: options.allowed)
        guard unusual.isEmpty else {
            throw NodeFailure(
                "the backup has node files outside the directories of \(layout.distribution); nothing was restored; "
                    + "if you expect them there, add \(NodeFileWish.allowing(unusual))")
        }
        for entry in plan.writes {
            try Self.requireInRoot(NodeFiles.directory(of: entry.path), of: layout)
            try LinkGuard.require(File.parent(layout.place(of: entry.path)))
        }
    }

    /// An absolute link on a mounted node leads to this machine's own files.
    package static func requireInRoot(_ directory: String, of layout: NodeLayout) throws(NodeFailure) {
        func resolved(_ path: String) -> [Substring] {
            File.resolved(path)?.split(separator: "/") ?? resolved(File.parent(path))
        }
        let (root, place): (String, String) = (layout.files.root, layout.files.path(directory))
        guard !root.isEmpty, !resolved(place).starts(with: resolved(root)) else { return }
        throw NodeFailure(
            "a link leads from \(place.inert) out of \(root); nothing was restored; run the command on the node itself")
    }

    /// Writes the files, and returns the new paths of those that they replace.
    package func write(at now: Timestamp) throws(NodeFailure) -> [String] {
        var former: [String] = []
        for entry in plan.writes {
            do throws(FileError) {
                for folder in folders where entry.path.hasPrefix(folder.path + "/") { try create(folder) }
                if let kept = try write(entry, at: now) { former.append(kept) }
            } catch {
                throw NodeFailure(
                    "not all node files were written (\(error)); remove the cause, and run the command again")
            }
        }
        return former
    }

    private func create(_ folder: NodeFileSet.Entry) throws(FileError) {
        let place: String = layout.files.path(folder.path)
        guard !File.isTaken(place) else { return }
        // On a mounted node, a link would lead to this machine's own files.
        let target: String =
            folder.content.isEmpty || !layout.files.root.isEmpty ? place : String(decoding: folder.bytes, as: UTF8.self)
        if !File.isDirectory(target) {
            try Files<FileError>.makeDirectory(target)
            let descriptor: Int32 = try Files<FileError>.open(target, O_RDONLY | O_DIRECTORY | O_NOFOLLOW)
            defer { close(descriptor) }
            try Self.giveAttributes(of: folder, to: descriptor, target)
        }
        guard target == place || LinkGuard.symlink(target, place) == 0 else { throw FileError(place, errno: errno) }
    }

    /// A file whose owner this machine does not have stays with the user of the command.
    private static func giveAttributes(of entry: NodeFileSet.Entry, to descriptor: Int32, _ path: String)
        throws(FileError)
    {
        if geteuid() == 0, let owner = entry.owner.flatMap(FileOwner.init(argument:)) {
            guard fchown(descriptor, owner.user, owner.group) == 0 else { throw FileError(path, errno: errno) }
        }
        guard fchmod(descriptor, mode_t(entry.mode & 0o777)) == 0 else { throw FileError(path, errno: errno) }
    }

    private func write(_ entry: NodeFileSet.Entry, at now: Timestamp) throws(FileError) -> String? {
        let place: String = layout.place(of: entry.path)
        // Through a link, a file has two paths.
        guard (try? layout.files.bytes(place)) != entry.bytes else { return nil }
        let draft: String = FormerFile.hidden(place) + ".restoring"
        try Files<FileError>.makeDirectory(File.parent(place))
        LinkGuard.unlink(draft)
        defer { LinkGuard.unlink(draft) }
        let descriptor: Int32 = try Files<FileError>.open(draft, O_WRONLY | O_CREAT | O_EXCL)
        defer { close(descriptor) }
        try Files<FileError>.write(entry.bytes, to: descriptor, draft)
        // k3s does not start if a file differs from its copy in etcd and is newer.
        let time: timespec = timespec(tv_sec: entry.modified, tv_nsec: 0)
        do throws(SystemError) {
            // A backup has owner and mode, but neither an access control list nor an SELinux label.
            try FileAttributes(of: place)?.giveExtended(to: descriptor, draft)
        } catch {
            throw FileError(place, errno: error.code)
        }
        try Self.giveAttributes(of: entry, to: descriptor, draft)
        guard futimens(descriptor, [time, time]) == 0 else {
            throw FileError(draft, errno: errno)
        }
        try Files<FileError>.sync(descriptor, draft)
        let kept: String? = try FormerFile.setAside(place, at: now, isHidden: NodeLayout.isManifest(entry.path))
        try Files<FileError>.rename(draft, to: place)
        return kept
    }
}
