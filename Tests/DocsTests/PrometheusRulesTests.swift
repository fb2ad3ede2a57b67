import Glibc
import TestSupport
import Testing

/// The files in `manifests/prometheus` work with Prometheus' own tool and name metrics that exist.
struct PrometheusRulesTests {
    private static let directory = "\(Project.root)/manifests/prometheus"
    private static let tool = "\(Project.root)/.build-companions/prometheus/promtool"

    @Test(
        "Each alert fires for its cause and is silent for a healthy cluster",
        .enabled(if: access(tool, X_OK) == 0, "promtool is missing: run scripts/fetch-companions"),
        arguments: [["test", "rules", "rules.test.yaml"], ["check", "config", "--syntax-only", "prometheus.yaml"]])
    func promtool(arguments: [String]) async throws {
        let output = try await ChildProcess.run(
            Self.tool, arguments.dropLast() + ["\(Self.directory)/\(arguments.last ?? "")"], timeout: .seconds(60))
        #expect(output.status == 0, "\(output.output)\(output.errors)")
    }

    @Test(
        "Rules and board name only metrics of the reference",
        arguments: ["prometheus/rules.yaml", "grafana/fleet.json"])
    func names(file: String) throws {
        let rules = try #require(readTextFile("\(Project.root)/manifests/\(file)"))
        let reference = try #require(readTextFile("\(Project.root)/docs/reference.md"))
        let names = Set(rules.matches(of: /lodestone_[a-z_]+/).map { String($0.0) })
        #expect(names.count > 10)
        for name in names { #expect(reference.contains("| `\(name)` |"), "\(name) is no metric") }
    }

    @Test("Each alert has a test, and the rules name only findings of the reference")
    func coverage() throws {
        let rules = try #require(readTextFile("\(Self.directory)/rules.yaml"))
        let tests = try #require(readTextFile("\(Self.directory)/rules.test.yaml"))
        let reference = try #require(readTextFile("\(Project.root)/docs/reference.md"))
        let alerts = rules.matches(of: /alert: ([A-Za-z]+)/).map { String($0.1) }
        #expect(alerts.count > 10)
        for alert in alerts { #expect(tests.contains("{alertname=\"\(alert)\""), "\(alert) has no test") }
        let codes = rules.matches(of: /code[=!~]+"([A-Za-z|]+)"/).flatMap { $0.1.split(separator: "|") }
        #expect(codes.count > 10)
        for code in Set(codes) { #expect(reference.contains("| `\(code)` |"), "\(code) is no finding") }
    }

    @Test("Each alert links to an entry of the manual")
    func links() throws {
        let rules = try #require(readTextFile("\(Self.directory)/rules.yaml"))
        let links = rules.matches(of: /runbook_url: "([^"#]+)#?([^"]*)"/)
        #expect(links.count == rules.ranges(of: "- alert: ").count)
        for link in links {
            let page = try #require(readTextFile("\(Project.root)/\(link.1)"), "\(link.0)")
            let anchor = link.2.replacing("{{ $labels.code | toLower }}", with: "alarmnospace")
            let hasAnchor = anchor.isEmpty || page.contains("<a id=\"\(anchor)\">")
            #expect(hasAnchor, "\(link.0)")
        }
        for alert in rules.split(separator: "- alert: ") where alert.contains("severity: critical") {
            let hasSteps = alert.contains("docs/troubleshooting.md#")
            #expect(hasSteps, "\(alert.prefix { $0 != "\n" })")
        }
    }

    @Test("The board shows each cluster once, although every controller has the metrics of the whole fleet")
    func board() throws {
        let board = try #require(readTextFile("\(Project.root)/manifests/grafana/fleet.json"))
        let expressions = board.split(separator: "\n").filter { $0.contains("\"expr\": ") }
        #expect(!expressions.isEmpty)
        for expression in expressions { #expect(expression.contains("max by (namespace, cluster"), "\(expression)") }
    }
}
