import Glibc
import Model
import Synchronization
import TestSupport
import Testing

/// Runs the independent client beside a test: it writes, reads, watches and keeps a lease.
final class Verifier: Sendable {
    static let isInstalled = system("/usr/bin/python3 -c 'import h2' 2>/dev/null") == 0

    private let directory: TemporaryDirectory
    private let process = Mutex<ChildProcess?>(nil)
    private let settings: Mutex<(access: ClientAccess, writes: Bool)>
    /// Whether calls and streams last long, so that a gateway must hold and move them.
    private let isPatient: Bool

    /// Starts the client, and waits until it works.
    init(_ access: ClientAccess, isPatient: Bool = false) async throws {
        self.isPatient = isPatient
        directory = try TemporaryDirectory("verifier", holdsMembers: false)
        settings = Mutex((access, true))
        try change { _ in }
        let script = "\(Project.root)/Tests/Rigs/Verifier/client.py"
        let started = try await ChildProcess.start(
            "/usr/bin/python3", [script, directory.file("settings")], output: directory.file("history"),
            errors: directory.file("errors"))
        process.withLock { $0 = started }
        try await waitForProgress()
    }

    deinit {
        process.withLock { $0?.signal(SIGKILL) }
    }

    var history: ClientHistory { ClientHistory(readTextFile(directory.file("history")) ?? "") }
    var access: ClientAccess { settings.withLock { $0.access } }

    /// The calls that failed, except for an expired login, after which clientv3 logs in and repeats by itself.
    var errors: [String] {
        let logins = ["invalid auth token", "revision of auth store is old", "does not accept the login"]
        return (readTextFile(directory.file("errors")) ?? "").split(separator: "\n").map { String($0) }
            .filter { line in !logins.contains { line.contains($0) } }
    }

    /// Gives the client other endpoints or credentials.
    func update(_ edit: (inout ClientAccess) -> Void) throws { try change { edit(&$0.access) } }

    /// Stops the writes, and waits until the watch has delivered them all.
    func pause() async throws {
        try change { $0.writes = false }
        try await wait("the client has stopped writing") { $0.isIdle && $0.watched >= $0.revision }
    }

    /// Lets the client write, and waits for new writes, reads and renewals, and until the watch delivers the writes.
    func waitForProgress() async throws {
        try change { $0.writes = true }
        let before = history
        let after = try await wait("the client writes, reads and renews its lease") {
            $0.writes.count >= before.writes.count + 3 && $0.reads > before.reads && $0.renewals > before.renewals
        }
        try await wait("the watch delivers the revision \(after.revision)") { $0.watched >= after.revision }
    }

    /// Expects no violation, and every acknowledged write in the cluster, except those of revisions that were lost.
    func expectContent(lost: ClosedRange<Int64>?, mayBeCompacted: Bool) async throws {
        let history = history
        #expect(history.violations.isEmpty, "\(history.violations.prefix(5))")
        #expect(mayBeCompacted || history.compactions == 0, "the watch had to begin again")
        let listing = try await ClientAccess.succeed("the keys are read") {
            try await access.etcdctl("get", "verifier/", "--prefix", "--write-out=json")
        }
        var stored: [String: Int64] = [:]
        for pair in try Value(json: listing)["kvs"]?.array ?? [] {
            stored[pair["key"]?.string ?? ""] = pair["mod_revision"]?.integer
        }
        let wrong = history.writes.filter { key, revision in
            stored[Base64.encode(Array(key.utf8))] != (lost?.contains(revision) == true ? nil : revision)
        }
        #expect(wrong.isEmpty, "acknowledged writes differ in the cluster")
    }

    @discardableResult
    private func wait(_ what: String, _ isDone: (ClientHistory) -> Bool) async throws -> ClientHistory {
        try await eventually(what, timeout: .seconds(30), poll: .milliseconds(200)) { () -> ClientHistory? in
            let history = history
            guard isDone(history) else {
                let errors = readTextFile(directory.file("errors")) ?? ""
                let counts = "\(history.writes.count) writes, \(history.reads) reads, \(history.renewals) renewals"
                throw TestSupportError("\(counts), \(history.violations.prefix(3)); errors: \(errors.suffix(600))")
            }
            return history
        }
    }

    private func change(_ edit: (inout (access: ClientAccess, writes: Bool)) -> Void) throws {
        try settings.withLock { settings in
            edit(&settings)
            let access = settings.access
            let document: Value = [
                "endpoints": .array(access.endpoints.map { .string($0) }), "ca": .string(access.authority),
                "cert": .string(access.certificate), "key": .string(access.key), "password": .string(access.password),
                "user": access.password.isEmpty ? "" : "root", "writes": settings.writes ? true : false,
                "seconds": isPatient ? 25 : 0, "pause": isPatient || Soak.isLong ? 100 : 250,
            ]
            try writeTextFile(directory.file("settings.new"), document.json, mode: 0o600)
            rename(directory.file("settings.new"), directory.file("settings"))
        }
    }
}
