import Model
import TestSupport
import Testing

/// What scripts and dashboards of earlier releases use is still there: `Tests/Fixtures/Released` has the lists.
@Suite(.timeLimit(.minutes(5)))
struct ReleasedInterfaceTests {
    private static func text(_ path: String) throws -> String {
        try #require(readTextFile("\(Project.root)/\(path)"))
    }

    private static func lines(_ file: String) throws -> [Substring] {
        try text("Tests/Fixtures/Released/\(file)").split(separator: "\n")
    }

    @Test("Released commands still take their options")
    func commands() async throws {
        let released = try Self.lines("commands.txt")
        #expect(released.count > 110)
        for line in released {
            let parts = line.split(separator: ": ", maxSplits: 1)
            let command = parts[0].split(separator: " ").map(String.init)
            let help = try await ChildProcess.run(ControllerFixture.executable, command + ["--help"])
            #expect(help.status == 0, "\(parts[0]): \(help.errors)")
            let words = Set(help.output.split { " ,[\n".contains($0) })
            let missing = parts[1].split(separator: " ").filter { !words.contains($0) }
            #expect(missing.isEmpty, "lodestone \(parts[0])")
        }
    }

    @Test("Released metrics still have their labels")
    func metrics() async throws {
        try await ControllerFixture.run { controller, _ in
            try await controller.apply(
                """
                apiVersion: lodestone.dev/v1alpha1
                kind: EtcdCluster
                metadata: {name: one}
                spec: {size: 1, version: 3.4.23, backup: {interval: 1h}}
                """)
            try await controller.waitForCluster("one")
            try await controller.succeed("backup", "one", "--wait")
            try await eventually("the cluster shows its backup", timeout: .seconds(60)) {
                try await controller.record(EtcdCluster.self, "one")?.status.backup?.kept ?? 0 > 0
            }
            try await eventually("an inspection has run", timeout: .seconds(60)) {
                try await controller.records(EtcdInspection.self).contains { $0.status.lastRunTime != nil }
            }
            let kubeconfig = try #require(readTextFile(controller.data + "/kubeconfig"))
            let server = try #require(kubeconfig.firstMatch(of: /server: "?(https:[^"\s]+)/)?.1)
            let token = try #require(kubeconfig.firstMatch(of: /token: "?([^"\s]+)/)?.1)
            let scrape = try await ChildProcess.run(
                "/usr/bin/curl",
                ["--silent", "--insecure", "--header", "Authorization: Bearer \(token)", "\(server)/metrics"])
            var offered: [String: Set<Substring>] = [:]
            for line in scrape.output.split(separator: "\n") where !line.hasPrefix("#") {
                let labels = line.matches(of: /([a-z_]+)="/).map(\.1)
                offered[String(line.prefix { $0 != "{" && $0 != " " })] = Set(labels)
            }
            // Most of these need more than one plain cluster; ReleasedNameTests looks for all of them in the code.
            for line in try Self.lines("later-metrics.txt") where !line.hasPrefix("#") {
                let parts = line.split { "{},".contains($0) }
                guard let labels = offered[String(parts[0])] else { continue }
                #expect(labels.isSuperset(of: parts.dropFirst()), "\(line) has the labels \(labels)")
            }
            let reference = try Self.text("docs/reference.md")
            for line in try Self.lines("metrics.txt") {
                let parts = line.split { "{},".contains($0) }
                guard let labels = offered[String(parts[0])] else {
                    // Series of what this controller does not have, such as migrations; ReferenceTests compares the list
                    // with the code.
                    let isRare = line.contains(
                        /_(migration|drill|notifier|leader|store_age|member_certificate|finding|clock|defragmentation)/)
                    #expect(isRare && reference.contains("| `\(parts[0])` |"), "\(line) is missing")
                    continue
                }
                #expect(labels.isSuperset(of: parts.dropFirst()), "\(line) has the labels \(labels)")
            }
        }
    }
}
