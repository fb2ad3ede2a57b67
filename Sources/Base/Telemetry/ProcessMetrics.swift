import Glibc
import System

/// Metrics of the process itself, with the standard names of Prometheus clients.
public enum ProcessMetrics {
    /// A collector that reads `/proc/self` at each scrape.
    ///
    /// Values that cannot be read are left out.
    public static let collector: MetricsRegistry.Collector = { families() }

    static func families() -> [MetricFamily] {
        var families: [MetricFamily] = []
        if let usage = ProcessUsage.read() {
            families.append(
                MetricFamily(
                    "process_resident_memory_bytes", "Resident memory size in bytes.",
                    samples: [MetricSample(usage.residentBytes)]))
            families.append(
                MetricFamily(
                    "process_cpu_seconds_total", "Total user and system CPU time spent in seconds.", kind: .counter,
                    samples: [MetricSample(usage.cpuSeconds)]))
            families.append(
                MetricFamily(
                    "process_threads", "Number of operating-system threads.", samples: [MetricSample(usage.threads)]))
            families.append(
                MetricFamily(
                    "process_start_time_seconds", "Start time of the process since the Unix epoch in seconds.",
                    samples: [MetricSample(usage.startSeconds)]))
        }
        if let count = openDescriptors() {
            families.append(
                MetricFamily(
                    "process_open_fds", "Number of open file descriptors.", samples: [MetricSample(Double(count))]))
        }
        return families
    }

    private static func openDescriptors() -> Int? {
        // The descriptor of this directory does not count.
        (try? File.entries(of: "/proc/self/fd")).map { max(0, $0.count - 1) }
    }
}

/// The values of `/proc/self/stat`, see proc(5).
struct ProcessUsage {
    let residentBytes: Double
    let cpuSeconds: Double
    let threads: Double
    let startSeconds: Double

    static func read() -> ProcessUsage? {
        guard let stat = text(of: "/proc/self/stat"), let bootTime = bootTime() else { return nil }
        // The second field is the name of the program in parentheses. It can contain spaces, so fields are counted from
        // its end.
        guard let end = stat.lastIndex(of: ")") else { return nil }
        let fields = stat[end...].split(separator: " ").dropFirst().map { Double($0) ?? 0 }
        guard fields.count > 21 else { return nil }
        let ticks = Double(sysconf(Int32(_SC_CLK_TCK)))
        return ProcessUsage(
            residentBytes: fields[21] * Double(sysconf(Int32(_SC_PAGESIZE))),
            cpuSeconds: (fields[11] + fields[12]) / ticks, threads: fields[17],
            startSeconds: bootTime + fields[19] / ticks)
    }

    private static func bootTime() -> Double? {
        text(of: "/proc/stat")?.split(separator: "\n").first { $0.hasPrefix("btime ") }
            .flatMap { Double($0.dropFirst("btime ".count)) }
    }

    private static func text(of path: String) -> String? {
        (try? File.read(path)).map { String(decoding: $0, as: UTF8.self) }
    }
}
