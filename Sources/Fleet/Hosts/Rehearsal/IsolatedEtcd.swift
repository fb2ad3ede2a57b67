import Glibc
import Model
import System

/// An etcd process on the copy of a member, without a network; all calls block their thread.
///
/// It is asked through the pages for peers and for metrics, which need neither a quorum nor a user.
final class IsolatedEtcd {
    enum Socket: String, CaseIterable {
        // etcd wants a port in every URL, and makes it a part of the file's name.
        case client = "client:0"
        case peer = "peer:0"
        case metrics = "metrics:0"
    }

    /// etcd has ended by itself.
    struct Ended: Error {
        /// The line of its log that shows why.
        let evidence: String
    }

    private let pid: Int32
    /// The program, as messages name it.
    private let title: String
    private let room: RehearsalRoom
    /// The directory with the sockets.
    private let sockets: String
    /// Whether the user and the flags are those of a member, so that an end because of them says something about it.
    private let hasOwnSettings: Bool
    private let timeout: Duration
    private let start: ContinuousClock.Instant = .now
    private var ending: ChildProgram.Ending?

    /// Starts etcd; it is killed when the calling thread ends.
    init(
        _ binary: EtcdBinary, on files: MemberFiles, flags: [String], in room: RehearsalRoom,
        timeout: Duration
    ) throws {
        title = "etcd \(binary.version)"
        self.room = room
        self.timeout = timeout
        sockets = room.path
        hasOwnSettings = false
        for name in Socket.allCases.map(\.rawValue) + ["log"] { try LocalFiles.removeTree("\(room.path)/\(name)") }
        let own: [String] = [
            "--name=rehearsal", "--data-dir=\(files.directory)", "--advertise-client-urls=http://127.0.0.1:2379",
            "--listen-client-urls=unix://\(Socket.client.rawValue)",
            "--listen-peer-urls=unix://\(Socket.peer.rawValue)",
            "--listen-metrics-urls=unix://\(Socket.metrics.rawValue)", "--enable-grpc-gateway=false",
            "--quota-backend-bytes=-1", "--logger=zap", "--log-outputs=stderr",
        ]
        pid = try Spawn.start(
            OwnProgram.current.lastingPath, Isolation.arguments(for: binary.path) + own + flags, directory: room.path,
            variables: ["GOMAXPROCS=2"], log: "\(room.path)/log")
    }

    /// Starts etcd as a member would; it is killed when the calling thread ends.
    init(
        _ program: String, _ settings: TrialSettings, as account: Isolation.Account?, in room: RehearsalRoom,
        sockets: String, timeout: Duration
    ) throws {
        title = program
        self.room = room
        self.timeout = timeout
        self.sockets = sockets
        hasOwnSettings = true
        pid = try Spawn.start(
            OwnProgram.current.lastingPath, Isolation.arguments(for: program, as: account) + settings.arguments,
            directory: sockets, variables: ["GOMAXPROCS=2"] + settings.variables, log: "\(room.path)/log")
    }

    func stop() {
        guard ending == nil else { return }
        kill(pid, SIGKILL)  // The process is not reaped yet, so its ID cannot have been reused.
        ending = ChildProgram.reap(pid, 0)
    }

    /// The end of what etcd has logged.
    func log() throws -> String {
        let path: String = "\(room.path)/log"
        let bytes: [UInt8]? = try LocalFiles.read(path, from: max(0, (LocalFiles.size(path) ?? 0) - (256 << 10)))
        return String(decoding: bytes ?? [], as: UTF8.self)
    }

    /// Asks until a condition holds.
    ///
    /// - Throws: ``Ended``; `RehearsalError` at the time limit, or if the machine is the cause.
    func wait(until holds: () throws -> Bool) throws {
        while try !holds() {
            try check()
            usleep(50_000)
        }
    }

    /// The content of a page, as soon as etcd serves it.
    ///
    /// - Throws: the errors of ``wait(until:)``; `RehearsalError` if etcd refuses the request.
    func page(_ path: String, at socket: Socket, sending body: String = "") throws -> String {
        try answer(to: path, at: socket, sending: body).content
    }

    /// The ID of the cluster, from a header of the page with the members.
    func cluster() throws -> ClusterID? {
        let name: String = "x-etcd-cluster-id: "
        let lines: [Substring] = try answer(to: "/members", at: .peer, sending: "").head.lowercased()
            .split(whereSeparator: \.isNewline)
        return lines.first { $0.hasPrefix(name) }.flatMap { ClusterID(text: String($0.dropFirst(name.count))) }
    }

    private func answer(to path: String, at socket: Socket, sending body: String) throws -> (
        head: String, content: String
    ) {
        // The socket adds a line break to the body.
        let request: String = "GET \(path) HTTP/1.0\r\nContent-Length: \(body.utf8.count + 1)\r\n\r\n\(body)"
        var answer: [UInt8] = []
        try wait {
            answer = try exchange(Array(request.utf8), at: socket)
            return !answer.isEmpty
        }
        try check()
        let start: Int = answer.firstRange(of: "\r\n\r\n".utf8)?.upperBound ?? 0
        let content: String = String(decoding: answer[start...], as: UTF8.self)
        guard answer.dropFirst(9).starts(with: "200".utf8) else {
            throw RehearsalError("\(title) does not serve \(path) (\(content.prefix { $0 != "\n" }))")
        }
        return (String(decoding: answer[..<start], as: UTF8.self), content)
    }

    /// The whole answer to a request; empty if etcd does not listen yet, or has closed the connection.
    private func exchange(_ request: [UInt8], at socket: Socket) throws -> [UInt8] {
        do {
            let connection: UnixSocket = try .connected(
                to: "\(sockets)/\(socket.rawValue)", timeout: .milliseconds(100))
            try connection.write(request)
            var answer: [UInt8] = []
            while let piece = try connection.readPiece() {
                answer += piece
                if piece.isEmpty { try check() }
            }
            return answer
        } catch is SystemError {
            return []
        }
    }

    private func check() throws {
        try room.check()
        ending = ending ?? ChildProgram.reap(pid, WNOHANG)
        guard let ending else {
            guard .now - start > timeout else { return }
            throw RehearsalError("\(title) did not serve the copy within \(timeout.goText)")
        }
        let log: String = try log()
        guard ending != .code(Isolation.refusal) else { throw RehearsalError(String(log.prefix { $0 != "\n" })) }
        let status: ProcessExitStatus = if case .signal(let number) = ending { .signal(number) } else { .unknown }
        let (reason, lines) = ExitClassifier.classify(status, log: log.split(separator: "\n"))
        let evidence: String = lines.last?.inert ?? "it logged no cause"
        switch reason {
        case .killed, .terminated:
            throw RehearsalError("\(title) was killed on the copy, perhaps for lack of memory")
        case .permissionDenied where hasOwnSettings, .invalidFlag where hasOwnSettings: throw Ended(evidence: evidence)
        case .diskFull, .diskFailure, .fileTooLarge, .outOfMemory, .tooManyOpenFiles, .permissionDenied, .invalidFlag:
            throw RehearsalError("\(title) cannot run here (\(evidence))")
        default: throw Ended(evidence: evidence)
        }
    }
}
