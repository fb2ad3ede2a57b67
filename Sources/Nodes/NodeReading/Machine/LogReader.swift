import Diagnosis
import Glibc
import Model
import Programs
// Some builds find the members of `stat` only here.
import SwiftOverlayShims
import System

/// Reads the end of a member's log: from the journal, from the files of its Pod, or from the file that its flags name.
struct LogReader {
    let node: NodeDescription
    let files: NodeFiles
    /// The variables for journalctl.
    let environment: [String: String]

    /// A panic of etcd has some hundred lines.
    private static let lines: Int = 1500
    private static let bytes: Int = 768 << 10
    /// The most that a `Subprocess` may print; each entry has some hundred bytes besides its message.
    private static let journalBytes: Int = ChildProgram.outputLimit

    /// Nil if the member has no log that this command can find.
    func lastWords(of process: MachineFacts.Process?, at time: Timestamp) async -> MachineFacts.LastWords? {
        var log: EtcdLog
        if let file = namedFile {
            log = EtcdLog(command: "tail -n 50 \(file)")
            log.add(plain: Self.end(of: file))
        } else if let newest = podFiles.last {
            log = EtcdLog(command: "tail -n 50 \(newest)")
            for file in podFiles.suffix(2) { log.add(container: Self.end(of: file)) }
        } else if let unit {
            log = EtcdLog(command: "journalctl --unit \(shell: unit) --lines 50 --no-pager")
            log.add(journal: await journal(of: unit), isOfServer: node.server != nil)
        } else if node.starter == .staticPod {
            log = EtcdLog(command: "journalctl --unit kubelet --lines 50 --no-pager")
        } else {
            return nil
        }
        if node.starter == .staticPod, process == nil { log.add(kubelet: await journal(of: "kubelet")) }
        return log.lastWords(isRunning: process != nil, at: time)
    }

    private var unit: String? { node.unit ?? node.server?.service }

    private var namedFile: String? {
        guard case .service = node.starter else { return nil }
        return NodeDescription.list(node.flags["log-outputs"]).first { $0.hasPrefix("/") && !$0.hasPrefix("/dev/") }
            .map(files.path).flatMap { File.exists($0) ? $0 : nil }
    }

    /// The kubelet writes a file for each start of a container, and a directory for each version of a manifest.
    private var podFiles: [String] {
        guard node.starter == .staticPod || node.server?.program == "rke2" else { return [] }
        func entries(_ directory: String) -> [String] {
            ((try? File.entries(of: directory)) ?? []).map { "\(directory)/\($0)" }
        }
        func changed(_ file: String) -> Double {
            var status: stat = stat()
            return stat(file, &status) == 0 ? Double(status.st_mtim.tv_sec) + Double(status.st_mtim.tv_nsec) / 1e9 : 0
        }
        // A directory is named NAMESPACE_POD-NODE_UID, and the name of one Pod can begin with that of another.
        func prefix(_ file: String) -> String? {
            guard let document = try? files.document(file), let name = document[path: "metadata", "name"]?.string else {
                return nil
            }
            return "_\(name)-"
        }
        let own: String = (node.starter == .staticPod ? prefix(node.file) : nil) ?? "/kube-system_etcd-"
        let longer: [String] = ((try? KubeadmReader(files: files).otherManifests()) ?? []).compactMap(prefix).filter {
            $0.count > own.count
        }
        let pods: [String] = entries(files.path("/var/log/pods")).filter {
            $0.contains(own) && !longer.contains(where: $0.contains)
        }
        return pods.flatMap { entries("\($0)/etcd") }.filter { $0.hasSuffix(".log") }
            .map { (file: $0, time: changed($0)) }.sorted { $0.time < $1.time }.map(\.file)
    }

    /// Empty on a machine without a journal.
    private func journal(of unit: String) async -> String {
        let whole: ShellCommand =
            "journalctl --unit \(unit) --lines \(Self.lines) --no-pager --quiet --all --output json"
        // systemd has this option since version 236.
        let short: ShellCommand = ShellCommand(
            arguments: whole.arguments + ["--output-fields", JournalEntry.fields.joined(separator: ",")])
        let program: Subprocess = Subprocess(
            "/bin/sh", ["-c", "{ \(short.line) || \(whole.line); } 2>/dev/null | tail -c \(Self.journalBytes)"],
            environment: environment,
            directory: "/")
        return String(
            decoding: (try? await program.output(input: .nothing, limit: .seconds(10)))?.output ?? [], as: UTF8.self)
    }

    private static func end(of file: String) -> String {
        guard let descriptor = try? File.open(file, O_RDONLY | O_NONBLOCK) else { return "" }
        defer { close(descriptor) }
        let start: Int = max(0, (File.size(file) ?? 0) - bytes)
        guard lseek(descriptor, off_t(start), SEEK_SET) >= 0, let read = try? File.read(descriptor, file, upTo: bytes)
        else { return "" }
        return String(decoding: start == 0 ? read[...] : read.drop { $0 != UInt8(ascii: "\n") }, as: UTF8.self)
    }
}
