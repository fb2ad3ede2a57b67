package import Model

/// What the checklist for production needs to know about the controller and its machine.
package struct ControllerSetup: Sendable {
    private static let networkFileSystems: Set<Substring> = [
        "nfs", "nfs4", "cifs", "smb3", "ceph", "lustre", "fuse.glusterfs", "fuse.sshfs", "fuse.ceph-fuse",
    ]

    package var isQuickBuild: Bool = false
    /// The directory for backups whose settings name none.
    package var backupDirectory: String = ""
    /// The text of `/proc/self/mounts`; unlike the directory itself, it answers while a server hangs.
    package var mounts: String = ""
    package var ownBackup: SelfBackupReport = SelfBackupReport(.off)
    /// The storage of the controller's backup; nil if there is none.
    package var ownStorage: BackupStorageSpec?
    /// The Secret with the keys of that backup; nil if they are in a file.
    package var ownKeys: ObjectMeta?
    /// The key in that Secret which the backup uses.
    package var ownKeyID: String?

    package init() {}

    /// Whether a storage survives the controller's machine, and a clause that says why.
    func distance(of storage: BackupStorageSpec) -> (state: ChecklistItem.State, text: String) {
        if let s3 = storage.s3 {
            return s3.isOnLoopback
                ? (.open, "\(storage.location) is on the controller's machine")
                : (.done, storage.location)
        }
        guard storage.type == .directory else {
            return (.manual, "check that \(storage.location) is on another machine")
        }
        let path: String = storage.path ?? backupDirectory
        if let loss = Self.loss(ofTemporary: path) { return (.open, loss) }
        guard let type = fileSystem(mountedAt: path) else { return (.open, "\(path) is on the controller's machine") }
        return Self.networkFileSystems.contains(type)
            ? (.done, "\(path), a network mount")
            : (.manual, "check that \(path) (\(type)) survives the loss of the controller's machine")
    }

    /// Why a directory keeps no backups, although it takes them; nil if it is not known to be temporary.
    package static func loss(ofTemporary path: String) -> String? {
        guard ["/tmp/", "/var/tmp/", "/dev/shm/"].contains(where: { "\(path)/".hasPrefix($0) }) else { return nil }
        return "\(path) is temporary, so a restart of the service or of the machine can erase the backups"
    }

    /// The type of the innermost mount that contains a path; nil for the root file system.
    private func fileSystem(mountedAt path: String) -> Substring? {
        var found: (length: Int, type: Substring?) = (0, nil)
        for line in mounts.split(separator: "\n") {
            let fields: [Substring] = line.split(separator: " ")
            guard fields.count > 2 else { continue }
            let point: String = String(fields[1]).replacing("\\040", with: " ")
            // A later mount hides an earlier one at the same place.
            if "\(path)/".hasPrefix("\(point)/"), point.count >= found.length { found = (point.count, fields[2]) }
        }
        return found.type
    }
}
