import Glibc
import TestSupport
import Testing

/// The docs name only what exists: types, values, files, commands and options.
struct DocumentedNamesTests {
    /// Names of other systems that the docs mention.
    private static let foreign: Set<String> = [
        "CustomResourceDefinition", "ConfigMap", "ConfigMaps", "ExpiredObjectDeleteMarker",
    ]

    @Test("Types and values in the docs are in the code")
    func names() async throws {
        let known = try await ProjectFiles.matches(
            of: "\\b[A-Z][A-Za-z0-9]+\\b", below: ["Sources", "Tests", "Package.swift", "manifests"])
        for file in try await ProjectFiles.docs() {
            for match in file.text.matches(of: /`([A-Z][a-z0-9]+[A-Z][A-Za-z0-9]*)(?:[`.+(])/)
            where !Self.foreign.contains(String(match.1)) {
                let isKnown = known.contains(match.1)
                #expect(isKnown, "\(file.path) names \(match.1), which the code does not have")
            }
        }
    }

    @Test("Files in the docs exist")
    func files() async throws {
        for file in try await ProjectFiles.docs() {
            let folder = file.path.split(separator: "/").dropLast().map { "\($0)/" }.joined()
            let links = file.text.matches(of: /\]\(([A-Za-z0-9_.\/-]+)(?:#[a-z0-9-]+)?\)/).map { "\(folder)\($0.1)" }
            let paths = file.text.matches(of: /`((?:Sources|Tests|scripts|manifests|docs|Benchmarks)\/[\w+.\/-]+)`/).map
            {
                String($0.1)
            }
            for path in links + paths {
                #expect(access("\(Project.root)/\(path)", F_OK) == 0, "\(file.path) names \(path)")
            }
        }
    }

    @Test("Links to headings lead to them")
    func headings() async throws {
        let docs = try await ProjectFiles.docs()
        var targets: Set<String> = []
        for file in docs {
            for line in file.text.split(separator: "\n") where line.hasPrefix("#") {
                let words = line.lowercased().filter { $0.isLetter || $0.isNumber || " -".contains($0) }
                targets.insert("\(file.name)#\(words.split(separator: " ").joined(separator: "-"))")
            }
            targets.formUnion(file.text.matches(of: /<a id="([a-z]+)">/).map { "\(file.name)#\($0.1)" })
        }
        for file in docs {
            for link in file.text.matches(of: /\]\((?:[a-z.]+\/)*([A-Za-z.-]*)#([a-z0-9-]+)\)/) {
                let target = "\(link.1.isEmpty ? file.name : link.1)#\(link.2)"
                let exists = targets.contains(target)
                #expect(exists, "\(file.path) links to \(target)")
            }
        }
    }

    @Test("Pages that the code names exist")
    func pages() async throws {
        let places = ["Sources", "Tests", "Makefile", "manifests", "packaging", "scripts"]
        let pages = try await ProjectFiles.matches(of: "docs/([a-z]+/)?[a-z-]+[.]md", below: places)
        #expect(pages.count > 5)
        #expect(pages.filter { access("\(Project.root)/\($0)", F_OK) != 0 } == [])
    }

    @Test("Options in the docs are in the code")
    func options() async throws {
        let literals = try await ProjectFiles.matches(of: "\"[a-z][a-z0-9-]+\"", below: ["Sources"])
        for file in try await ProjectFiles.docs() {
            // Lines of other programs have options of their own.
            for line in file.text.split(separator: "\n")
            where line.contains(" --") && line.contains(/\blodestone [a-z]/) {
                let command = line.prefix { $0 != "|" && $0 != "#" }
                for option in command.matches(of: /\s--([a-z][a-z0-9-]+)/) where option.1 != "help" {
                    let isKnown = literals.contains("\"\(option.1)\"")
                    #expect(isKnown, "\(file.path) names --\(option.1): \(line)")
                }
            }
        }
    }
}
