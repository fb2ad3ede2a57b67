import Glibc
import Model
import NodeReading
import Programs
import Report
import System

/// The units of systemd that run `lodestone node sync`.
struct SyncTimer {
    static let name: String = "lodestone-node-sync"
    static let optionSummary: String =
        "Let the timer \(name).timer of systemd sync this node; with --timer=false, schedule \"node sync\" yourself"
    static let variable: String = "LODESTONE_NODE_TIMER"

    private let link: NodeLink
    private let session: Session
    var program: String = OwnProgram.current.path

    init(for link: NodeLink, in session: Session) { (self.link, self.session) = (link, session) }

    /// Installs and starts the timer, or says what to schedule; a failure is only a warning.
    ///
    /// With `keepingProgram`, an installed service stays as it is while its program exists.
    func provide(keepingProgram: Bool = false) async throws {
        let command: ShellCommand = "\(program) node sync \(link.root.isEmpty ? [] : ["--root", link.root])"
        let advice: String =
            "to keep this node's certificate and files current, run \(command) as root every 5 minutes, for example with cron"
        // The systemd of this machine does not run a mounted node.
        guard link.wantsTimer, session.machine?.root == link.root, File.isDirectory("\(link.root)/run/systemd/system")
        else {
            return try session.console.note(advice)
        }
        do {
            try await install(keepingProgram: keepingProgram)
        } catch  where !Task.isCancelled {
            return try session.warnOnce("\(Self.name).timer was not set up (\(error)); \(advice)")
        }
        try session.console.note("\(Self.name).timer keeps this node's certificate and files current")
    }

    private func install(keepingProgram: Bool) async throws {
        let stem: String = "\(link.root)/etc/systemd/system/\(Self.name)"
        let present: [Substring] = String(decoding: (try? File.read("\(stem).service")) ?? [], as: UTF8.self).split(
            separator: "\"")
        if !keepingProgram || present.count < 2 || !File.exists(String(present[1])) {
            try Files<FileError>.replace("\(stem).service", with: Array(service.utf8), mode: 0o644)
            var status: stat = stat()
            if ControllerSetup.loss(ofTemporary: program) != nil || stat(program, &status) == 0 && status.st_uid != 0 {
                try session.warnOnce(
                    "the timer runs \(program) as root, which is temporary or belongs to another user; put Lodestone into a "
                        + "directory of root, such as /opt/lodestone, and correct ExecStart in \(stem).service")
            }
        }
        try Files<FileError>.replace("\(stem).timer", with: Array(Self.timer.utf8), mode: 0o644)
        for words in [["daemon-reload"], ["enable", "--now", "--quiet", "\(Self.name).timer"]] {
            let call: Subprocess = Subprocess("systemctl", words, environment: session.environment, directory: "/")
            guard (try? await call.output(input: .nothing, limit: .seconds(120)).code) == 0 else {
                throw CommandFailure("systemctl \(shell: words[0]) failed")
            }
        }
    }

    private var service: String {
        """
        [Unit]
        Description=Send the certificate and the files of this node to Lodestone
        After=network-online.target

        [Service]
        Type=oneshot
        ExecStart="\(program.replacing("%", with: "%%"))" node sync
        TimeoutStartSec=15min
        Nice=10
        NoNewPrivileges=true

        """
    }

    private static let timer: String = """
        [Unit]
        Description=Keep Lodestone's copy of this node current

        [Timer]
        OnCalendar=*:0/5
        AccuracySec=5s

        [Install]
        WantedBy=timers.target

        """
}
