import Glibc
package import Model
package import System

/// What the process of a gateway is asked at its socket: one line of JSON on each connection.
package enum GatewayRequest: Sendable {
    case order(GatewayOrder)
    /// Asks for the listening socket, which comes with the answer; the process then finishes its calls and ends.
    case handOver

    package init(_ line: [UInt8]) throws {
        let document = try Value(json: line)
        self = document["handOver"]?.bool == true ? .handOver : .order(try GatewayOrder.read(document["order"]))
    }

    /// Sends the request and reads the answer; the thread blocks meanwhile.
    package func send(over socket: UnixSocket) throws -> (answer: GatewayAnswer, listener: Int32?) {
        let document: Value =
            switch self {
            case .order(let order): ["order": order.written]
            case .handOver: ["handOver": .bool(true)]
            }
        try socket.write(document.jsonBytes)
        guard let (line, listener) = try socket.read() else { throw GatewayFailure("its process has ended") }
        return (try GatewayAnswer(Value(json: line)), listener)
    }
}

package struct GatewayAnswer: Sendable {
    package let report: GatewayReport
    let pid: Int32
    /// The file that the process runs; see ``identity(of:)``.
    let program: String

    package init(_ report: GatewayReport) {
        (self.report, pid, program) = (report, getpid(), Self.identity(of: "/proc/self/exe"))
    }

    fileprivate init(_ document: Value) throws {
        (pid, program) = (try Int32.read(document["pid"]), try String.read(document["program"]))
        var report = try GatewayReport.read(document["report"])
        report.pid = Int64(pid)
        self.report = report
    }

    package var line: [UInt8] {
        Value.object(["report": report.written, "pid": pid.written, "program": program.written]).jsonBytes
    }

    /// The device and inode of a file, which an upgrade changes; empty if there is no file.
    static func identity(of path: String) -> String {
        File.identity(of: path).map { "\($0.device):\($0.inode)" } ?? ""
    }
}
