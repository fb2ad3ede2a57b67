import Etcd
import TestSupport

/// One kind of gRPC call, which `h2load` sends many times.
struct CallLoad {
    static let h2load: String = "/usr/bin/h2load"

    let name: String
    let method: String
    let count: Int
    let connections: Int
    /// The number of calls that each connection has under way.
    let depth: Int
    /// The least size of a good answer; an error has no body, but the HTTP status 200.
    let answerBytes: Int
    let request: (inout ProtobufWriter) -> Void

    /// Sends the calls, and returns their median time in microseconds.
    func run(at url: String, in directory: String) async throws -> Double {
        var writer = ProtobufWriter()
        request(&writer)
        let (body, log) = ("\(directory)/request", "\(directory)/times")
        try writeFile([0] + withUnsafeBytes(of: UInt32(writer.count).bigEndian, Array.init) + writer.bytes, to: body)
        removeTree(log)
        let result = try await ChildProcess.run(
            Self.h2load,
            [
                "--requests=\(count)", "--clients=\(connections)", "--max-concurrent-streams=\(depth)",
                "--data=\(body)",
                "--header=content-type: application/grpc", "--header=te: trailers", "--log-file=\(log)",
                "\(url)/etcdserverpb.KV/\(method)",
            ], timeout: .seconds(600))
        let received = Self.receivedBytes(in: result.output)
        guard result.output.contains(" \(count) succeeded"), received >= count * answerBytes else {
            throw BenchError("\(name) at \(url) failed: \(result.output) \(result.errors)")
        }
        let times = (readTextFile(log) ?? "").split(separator: "\n").compactMap {
            $0.split(separator: "\t").last.flatMap { Double($0) }
        }
        return Spread(times).median
    }

    /// The bytes of all answers, from the line of `h2load` that ends with "2.5MB (2630000) data".
    static func receivedBytes(in output: String) -> Int {
        let traffic = output.split(separator: "\n").first { $0.hasPrefix("traffic:") }
        return traffic?.split(separator: "(").last.flatMap { Int($0.prefix { $0.isNumber }) } ?? 0
    }
}
