import Hosts
import Model
import Testing

@testable import Diagnosis

struct EtcdLogTests {
    private static let now = Timestamp(secondsSinceEpoch: 1_800_000_000)
    private static let begin = #"{"level":"info","msg":"Running: ","args":["etcd"]}"#
    private static let full = #"{"level":"fatal","msg":"failed to create WAL","error":"no space left on device"}"#
    private static let stop = #"{"level":"info","msg":"received signal; shutting down"}"#
    private static let slow = #"{"level":"warn","msg":"slow fdatasync"}"#

    private func words(isRunning: Bool = false, _ add: (inout EtcdLog) -> Void) -> MachineFacts.LastWords {
        var log = EtcdLog(command: "journalctl")
        add(&log)
        return log.lastWords(isRunning: isRunning, at: Self.now)
    }

    /// Without a priority, the lines are from standard error.
    private func journal(_ lines: [(age: Int, writer: String, text: String)], priority: Int? = nil) -> String {
        lines.map { line in
            let writer = line.writer.dropLast().split(separator: "[").map(String.init)
            let entry: Value = [
                "__REALTIME_TIMESTAMP": .string("\(1_800_000_000 - line.age)123456"), "MESSAGE": .string(line.text),
                "SYSLOG_IDENTIFIER": .string(writer[0]), "_PID": .string(writer[1]),
                "PRIORITY": .string("\(priority ?? 6)"),
                "_TRANSPORT": .string(priority == nil ? "stdout" : "journal"),
            ]
            return String(decoding: entry.jsonBytes, as: UTF8.self) + "\n"
        }.joined()
    }

    @Test("The levels of etcd 3.4 are only in the journal, where those of standard error mean nothing")
    func priorities() {
        let denied = journal([(2, "etcd[1]", "request with result \"error:auth: permission denied\"")], priority: 4)
        #expect(words { $0.add(journal: denied) }.lines == [])
        #expect(words(isRunning: true) { $0.add(journal: denied) }.warnings.count == 1)
        for (priority, text, isCause) in [(2, "odd", true), (3, "odd", false), (nil, "panic: odd", true)]
            as [(Int?, String, Bool)]
        {
            let last = journal([(1, "etcd[1]", text)], priority: priority)
            #expect(words { $0.add(journal: denied + last) }.lines == (isCause ? [text] : []))
        }
    }

    @Test("The kubelet's failed calls to the API server do not hide why it starts no Pod")
    func kubelet() {
        let pull =
            #"E0115 07:59:50.1 7 pod_workers.go:1] "Error syncing pod" err="ImagePullBackOff" pod="kube-system/etcd-a""#
        let call =
            #"E0115 07:59:51.1 7 event.go:1] "Unable to write event" err="Post https://a:6443/api/v1/events: connection refused" event="etcd-a""#
        let text = journal([(9, "kubelet[7]", pull)] + Array(repeating: (1, "kubelet[7]", call), count: 250))
        #expect(words { $0.add(kubelet: text) }.starterLines.map { $0.hasPrefix("ImagePullBackOff") } == [true])
    }

    @Test("Only the last run of a stopped etcd counts")
    func lastRun() {
        let stopped = words { $0.add(journal: journal([(9, "etcd[1]", Self.full), (8, "etcd[2]", Self.stop)])) }
        #expect(stopped.reason == .terminated)
        let failed = words { $0.add(plain: [Self.begin, Self.stop, Self.begin, Self.full].joined(separator: "\n")) }
        #expect(failed.reason == .diskFull && failed.lines == ["failed to create WAL: no space left on device"])
        let killed = words { $0.add(plain: [Self.full, Self.begin, Self.slow].joined(separator: "\n")) }
        #expect(killed.lines == [])
    }

    @Test("An etcd that has just started again still has the words of its former run")
    func restarted() {
        let found = words(isRunning: true) {
            $0.add(container: "2027-01-15T07:59:50.123456789Z stderr F \(Self.full)\n")
            $0.add(container: "2027-01-15T07:59:59.123456789Z stderr F \(Self.slow)\n")
        }
        #expect(found.reason == .diskFull && found.warnings == ["slow fdatasync"])
        #expect(words(isRunning: true) { $0.add(journal: journal([(900, "etcd[1]", Self.slow)])) }.warnings == [])
    }

    @Test("The stacks of a panic do not hide its message")
    func panic() {
        let lines = ["panic: something new", "goroutine 1 [running]:"] + Array(repeating: "\tserver.go:1", count: 600)
        let found = words { $0.add(plain: lines.joined(separator: "\n")) }
        #expect(found.reason == .panicked && found.lines == ["panic: something new"])
    }

    @Test("Warnings of etcd 3.4 and of the Kubernetes in k3s are no causes")
    func harmless() {
        let old = "2027-01-15 07:59:50.1 W | etcdserver: permission denied\n2027-01-15 07:59:51.1 C | etcdmain: odd\n"
        #expect(words { $0.add(plain: old) }.lines == ["2027-01-15 07:59:51.1 C | etcdmain: odd"])
        let server = journal([(1, "k3s[1]", "E0115 07:59:59 pod_workers.go:1] permission denied")])
        #expect(words { $0.add(journal: server, isOfServer: true) }.lines == [])
    }

    @Test("A kill for lack of memory shows only in the lines of systemd, also after the next start")
    func memory() {
        let kill = "etcd.service: A process of this unit has been killed by the OOM killer."
        let lines = [kill, "etcd.service: Main process exited, code=killed, status=9/KILL", "Started etcd.service."]
        let found = words(isRunning: true) { $0.add(journal: journal(lines.map { (1, "systemd[1]", $0) })) }
        #expect(found.reason == .outOfMemory && found.lines == [kill])
    }

    @Test("An error that etcd has survived proves no damage")
    func survived() {
        let log = "2027-01-15 07:59:50.1 E | snap: crc mismatch\n2027-01-15 07:59:51.1 C | etcdmain: odd\n"
        #expect(words { $0.add(plain: log) }.reason == .unexplained)
    }

    @Test("The value of a variable is never quoted")
    func variables() {
        let line =
            #"{"level":"warn","msg":"unrecognized environment variable","environment-variable":"ETCD_PASSWORD=x"}"#
        #expect(words(isRunning: true) { $0.add(plain: line) }.warnings == [])
    }

    @Test("systemd says why it could not start etcd")
    func systemd() {
        let text = journal([
            (2, "(etcd)[5]", "etcd.service: Failed at step USER spawning /usr/bin/etcd: No such process"),
            (1, "systemd[1]", "etcd.service: Failed with result 'exit-code'."),
        ])
        let found = words { $0.add(journal: text) }
        #expect(found.starterLines == ["etcd.service: Failed at step USER spawning /usr/bin/etcd: No such process"])
    }
}
