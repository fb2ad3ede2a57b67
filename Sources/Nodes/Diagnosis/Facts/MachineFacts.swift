package import Model

/// What the machine of a member shows about it.
package struct MachineFacts: Sendable {
    /// What starts etcd.
    package enum Starter: Sendable, Equatable {
        /// The kubelet, while the manifest is in its directory.
        case staticPod(manifest: String, isParked: Bool)
        case service(String)
        /// The service of k3s or RKE2, which also writes the settings of etcd.
        case server(String)
        case unknown
    }

    /// The running etcd of the member.
    package struct Process: Sendable {
        package let id: Int
        package var age: Duration = .seconds(3600)
        package var isSuspended: Bool = false
        /// Its limit of open files, if it has reached that limit.
        package var reachedFileLimit: Int?
        /// The name of a variable that gives it a proxy; the value can contain a password.
        package var proxyVariable: String?
        /// The flags of its command line, which every member shows to its clients.
        package var arguments: [String: String] = [:]
        /// The database that it has open, if that is not the file which the next start uses.
        ///
        /// The path is the usual one if a mount or a restore has put another file in its place.
        package var otherDatabase: String?

        package init(id: Int) { self.id = id }
    }

    /// The file system of a directory with data.
    package struct Volume: Sendable {
        package let directory: String
        package let mountPoint: String
        /// The free space for the user of etcd.
        package var available: ByteCount
        package var hasFreeInodes: Bool = true
        package var isReadOnly: Bool = false

        package init(directory: String, mountPoint: String, available: ByteCount) {
            self.directory = directory
            self.mountPoint = mountPoint
            self.available = available
        }
    }

    /// Something that etcd needs, and that no backup contains.
    package enum Lack: Sendable, Equatable {
        /// A file system of `/etc/fstab` above the data.
        case mount(String)
        case program(String)
        /// The program exists, but may not be executed.
        case rightToExecute(String)
        case user(String)
    }

    /// A file or directory whose permissions keep the user of the service out.
    package struct ClosedPath: Sendable, Equatable {
        package enum Role: Sendable {
            case data
            case file
            /// A directory above the others.
            case passage
        }

        package let path: String
        package let role: Role
        package let user: String

        package init(_ path: String, _ role: Role, user: String) {
            self.path = path
            self.role = role
            self.user = user
        }
    }

    /// A listening socket of another process at a port of the member.
    package struct Listener: Sendable {
        package let address: String
        package let port: Int
        /// Nil if no visible process has the socket.
        package var process: Int?
        package var program: String = ""
        /// The service that keeps the process running.
        package var unit: String?

        package init(address: String, port: Int) {
            self.address = address
            self.port = port
        }
    }

    /// A file with a certificate, as etcd or this command uses it.
    package struct CertificateFile: Sendable {
        package enum Flaw: Sendable, Equatable {
            case missing(String)
            case unreadable(String)
            /// The key in this file belongs to another certificate.
            case wrongKey(String)
            /// The authority in this file has not signed it.
            case otherAuthority(String)
            case otherHost(String)
            /// A member uses its peer certificate as a client too.
            case onlyForServers
        }

        package enum Role: Sendable {
            case server
            case peer
            case authority
            /// The certificate with which this command asks.
            case client
        }

        package let path: String
        package let role: Role
        package var validity: ClosedRange<Timestamp>?
        package var flaw: Flaw?

        package init(_ path: String, _ role: Role) {
            self.path = path
            self.role = role
        }
    }

    /// The end of etcd's log.
    package struct LastWords: Sendable {
        /// The command that shows the log.
        package let command: ShellCommand
        /// Why etcd has ended the last time.
        package var reason: ExitReason = .unexplained
        /// The lines that show it; empty if the log has none.
        package var lines: [String] = []
        /// The last errors of systemd or the kubelet.
        package var starterLines: [String] = []
        /// The different warnings of the last minutes, the newest last.
        package var warnings: [String] = []

        package init(command: ShellCommand) { self.command = command }
    }

    /// What fills a database that is close to its quota.
    package struct DatabaseUse: Sendable {
        package let quota: ByteCount
        package let fileSize: ByteCount
        /// The size that a compaction and a defragmentation leave at least.
        package let liveSize: ByteCount
        package let largestPrefix: String
        /// The share of that prefix in the live keys, in percent.
        package let largestShare: Int

        package init(
            quota: ByteCount, fileSize: ByteCount, liveSize: ByteCount, largestPrefix: String, largestShare: Int
        ) {
            self.quota = quota
            self.fileSize = fileSize
            self.liveSize = liveSize
            self.largestPrefix = largestPrefix
            self.largestShare = largestShare
        }
    }

    package let time: Timestamp
    package let dataDirectory: String
    package var starter: Starter = .unknown
    /// The settings as etcd will get them at its next start, without their dashes.
    package var flags: [String: String] = [:]
    package var settingsFiles: [String] = []
    /// The version of etcd that has written the backups, if they were read.
    package var etcdVersion: String?
    /// Whether some files are still those of a plan, and not on the disk.
    package var isPlanned: Bool = false
    /// Further manifests of the same Pod that the kubelet reads.
    package var manifestCopies: [String] = []

    package var process: Process?
    /// Another process that has locked the database, with its program.
    package var lockHolder: (process: Int, program: String)?
    package var lastWords: LastWords?
    /// Nil unless systemd waits for a notice of etcd's start.
    package var serviceStart: ServiceStart?
    package var lacks: [Lack] = []
    package var closedPaths: [ClosedPath] = []
    package var misplaced: [MisplacedPath] = []
    package var volumes: [Volume] = []
    /// Directories near the data directory that have keys, with their revisions.
    package var otherData: [String: Int64] = [:]
    package var databaseUse: DatabaseUse?

    package var listeners: [Listener] = []
    /// The addresses of the interfaces.
    package var addresses: [String] = []
    /// The addresses of each host in the URLs of the members; empty for a name that does not resolve.
    package var resolved: [String: [String]] = [:]
    /// The address from which this machine would reach each of its former ones.
    package var routes: [String: String] = [:]
    package var certificates: [CertificateFile] = []

    package init(time: Timestamp, dataDirectory: String) {
        self.time = time
        self.dataDirectory = dataDirectory
    }
}
