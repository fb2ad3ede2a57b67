import Inspectors
import Model

/// The result of `lodestone check disk`.
struct DiskReport {
    let directory: String
    let figures: DiskFigures

    /// A figure that was not measured is null.
    var document: Value {
        func number(_ figure: Double?) -> Value { figure.map { .double($0) } ?? .null }
        let judge: DiskJudge = DiskJudge(figures)
        let log: Value = [
            "syncs": .integer(Int64(figures.syncs.count)),
            "writesPerSecond": number(figures.writesPerSecond?.rounded()),
            "medianSeconds": number(figures.sync(percentile: 50)?.seconds),
            "p99Seconds": number(figures.sync(percentile: 99)?.seconds),
            "maxSeconds": number(figures.syncs.last?.seconds),
        ]
        let throughput: Value = [
            "bytes": .integer(Int64(figures.bulkBytes)), "bytesPerSecond": number(figures.bytesPerSecond?.rounded()),
        ]
        let fileSystem: Value = figures.fileSystem.map { .string($0) } ?? .null
        return [
            "directory": .string(directory), "fileSystem": fileSystem, "verdict": .string(judge.verdict.rawValue),
            "checks": .array(judge.checks.map(\.encoded)), "log": log, "throughput": throughput,
        ]
    }

    func lines(_ paint: Paint) -> [String] {
        let judge: DiskJudge = DiskJudge(figures)
        let place: String = "\(directory) (\(figures.fileSystem ?? "unknown file system"))".printable
        let head: String = "\(paint(.bold, place))  \(paint(judge.verdict.style, judge.verdict.rawValue))"
        let remedy: [String] =
            judge.verdict == .degraded ? ["Move other writers off this disk, or give etcd a faster one."] : []
        return [head] + (CheckedInspection.table(judge.checks, paint) + remedy).map { "  \($0)" }
    }
}
