public import Store
public import Telemetry

public enum StoreMetrics {
    /// A collector that reads the figures of the store at each scrape; empty while the store is closed.
    public static func collector(of store: RecordStore) -> MetricsRegistry.Collector {
        {
            do {
                return families(of: try await store.figures())
            } catch {
                return []  // The store is closed while the controller stops.
            }
        }
    }

    /// The age of records that several controllers share; infinite if etcd has not confirmed them since the start.
    ///
    /// - Parameter standing: The standing of the store; nil for the store of a single controller.
    /// - Returns: The metric, or none for a single controller.
    public static func age(of standing: (age: Duration?, trouble: String?)?) -> [MetricFamily] {
        guard let standing else { return [] }
        let age: Double = standing.age.map { $0 / .seconds(1) } ?? .infinity
        return [
            MetricFamily(
                "lodestone_store_age_seconds", "Time since etcd confirmed the records of this controller.",
                samples: [MetricSample(age)])
        ]
    }

    private static func families(of figures: StoreFigures) -> [MetricFamily] {
        func family(_ name: String, _ help: String, _ kind: MetricFamily.Kind, _ value: Double) -> MetricFamily {
            MetricFamily(name, help, kind: kind, samples: [MetricSample(value)])
        }
        let writes = figures.writes
        return [
            MetricFamily(
                "lodestone_store_records", "Records in the store, by kind.",
                samples: figures.records.sorted { $0.key < $1.key }.map {
                    MetricSample(Double($0.value), ["kind": $0.key])
                }
            ),
            family("lodestone_store_revision", "Newest revision of the store.", .gauge, Double(figures.revision)),
            family(
                "lodestone_store_compacted_revision", "Revision up to which the history is compacted.", .gauge,
                Double(figures.compactedRevision)),
            family("lodestone_store_watches", "Watches that wait for a change.", .gauge, Double(figures.watchers)),
            family("lodestone_store_file_bytes", "Size of the store's file.", .gauge, Double(figures.fileBytes)),
            family(
                "lodestone_store_wal_bytes", "Size of the store's write-ahead log.", .gauge, Double(figures.logBytes)),
            family(
                "lodestone_store_writes_total",
                "Requested writes, including rejected and empty ones.", .counter, Double(writes.writes)),
            family(
                "lodestone_store_changes_total", "Records added, modified or deleted.", .counter, Double(writes.changes)
            ),
            family("lodestone_store_commits_total", "Commits that reached the disk.", .counter, Double(writes.commits)),
            family(
                "lodestone_store_commit_failures_total", "Commits that failed.", .counter, Double(writes.failedCommits)),
            family(
                "lodestone_store_commit_seconds_total", "Time spent waiting for commits to reach the disk.", .counter,
                writes.commitTime / .seconds(1)),
        ]
    }
}
