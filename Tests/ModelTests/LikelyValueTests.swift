import Model
import Testing

struct LikelyValueTests {
    @Test(
        "A size in another spelling gets its binary unit",
        arguments: [
            ("8GB", "8Gi"), ("8 GiB", "8Gi"), ("512m", "512Mi"), ("1.5gi", "1.5Gi"), ("8\u{A0}G ", "8Gi"), ("GB", nil),
            ("8 Gbit", nil), ("-1G", nil), ("1,5G", nil), ("", nil),
        ] as [(String, String?)])
    func sizes(text: String, likely: String?) { #expect(LikelyValue.size(text) == likely) }

    @Test(
        "A duration in another spelling gets the unit of Go, and a month is never taken for a minute",
        arguments: [
            ("30", "30s"), ("5min", "5m"), ("7 days", "7d"), ("2w", "14d"), ("1H", "1h"), ("100 ms", "100ms"),
            ("1M", nil), ("1 month", nil), ("daily", nil), ("99999999999999999999w", nil), ("", nil),
        ] as [(String, String?)])
    func durations(text: String, likely: String?) { #expect(LikelyValue.duration(text) == likely) }

    @Test(
        "The name of a release gives its version",
        arguments: [("v3.6.14", "3.6.14"), ("etcd-v3.5.30-linux-amd64", "3.5.30"), ("3.5", nil), ("latest", nil)]
            as [(String, String?)])
    func versions(text: String, likely: String?) { #expect(LikelyValue.version(text) == likely) }
}
