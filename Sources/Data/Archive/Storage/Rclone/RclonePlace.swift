import Glibc
import Model

/// A path in a remote of rclone, with all that is needed to run rclone on this machine.
public struct RclonePlace: Sendable, CustomReflectable {
    let remote: String
    let path: String
    let program: String
    /// The configuration file; nil for the one that rclone finds itself.
    let configuration: String?
    let environment: [String: String]

    /// Describes a place.
    ///
    /// - Throws: `ArchiveError` with the code `misconfigured` if `remote` is no name, rclone is not on the `PATH` of
    ///   `environment`, or the configuration cannot be read.
    package init(remote: String, path: String, configuration: String?, environment: [String: String])
        throws(ArchiveError)
    {
        guard RcloneStorageSpec.isName(remote) else {
            throw ArchiveError(
                .misconfigured, "rclone", "the remote is not a name",
                remedy: "name a remote of the configuration file, without options")
        }
        let candidates: [String] = (environment["PATH"] ?? "/usr/local/bin:/usr/bin").split(separator: ":").map {
            "\($0)/rclone"
        }
        guard let found = candidates.first(where: { access($0, X_OK) == 0 }) else {
            throw ArchiveError(
                .misconfigured, "rclone:\(remote):\(path)", "rclone is not on the PATH",
                remedy: "run `apt install rclone`")
        }
        if let configuration, access(configuration, R_OK) != 0 {
            throw ArchiveError(
                .misconfigured, configuration, "it cannot be read: \(String(cString: strerror(errno)))",
                remedy: "name a file in --rclone-config that this user may read")
        }
        (self.remote, self.path, self.configuration, program) = (remote, path, configuration, found)
        // Every option of rclone has a variable, and some would change what a call does, such as RCLONE_DRY_RUN.
        self.environment = environment.filter { name, _ in
            name.hasPrefix("RCLONE_")
                ? name.hasPrefix("RCLONE_CONFIG") || Self.settings.contains(name) : !name.hasPrefix("LODESTONE_")
        }
    }

    private static let settings: Set<String> = [
        "RCLONE_PASSWORD_COMMAND", "RCLONE_CA_CERT", "RCLONE_CLIENT_CERT", "RCLONE_CLIENT_KEY", "RCLONE_BWLIMIT",
    ]

    /// A mirror without the environment, which may contain passwords.
    public var customMirror: Mirror { Mirror(self, children: ["remote": remote, "path": path]) }

    /// A file or a directory as rclone names it.
    func target(_ names: [String]) -> String {
        let start: [String] = path.isEmpty ? [] : [path == "/" && !names.isEmpty ? "" : path]
        return "\(remote):" + (start + names).joined(separator: "/")
    }
}
