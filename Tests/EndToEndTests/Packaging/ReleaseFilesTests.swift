import Glibc
import TestSupport
import Testing

struct ReleaseFilesTests {
    @Test(
        "The manual of a release has a README and no dead links",
        arguments: [["share/doc", "share", "share/samples"], [".", "examples", "examples"]])
    func links(places: [String]) async throws {
        try await withTemporaryDirectory { directory in
            let pages = try await shell(
                #"""
                cd "$1" && "$0/scripts/copy-manual" --readme README.md --pages "$2" --manifests "$3" --samples "$4"
                find . -name '*.md'
                """#, [directory] + places)
            #expect(pages.contains("./README.md"))
            let links = try await shell(#"grep -roE --include='*.md' '\]\([^:#) ]+[#)]' "$1" | sort -u"#, [directory])
            #expect(links.count > 100)
            let dead = links.filter { access(String($0.dropLast()).replacing(/[^\/]+:\]\(/, with: ""), F_OK) != 0 }
            #expect(dead == [])
        }
    }

    @Test("The bill of materials has each library of the archive with its digest, and Debian's version of OpenSSL")
    func billOfMaterials() async throws {
        try await withTemporaryDirectory { directory in
            let verified = try await shell(
                #"""
                cd "$1" && "$0/scripts/portable" "$2" archive && "$0/scripts/bill-of-materials" archive >bill
                cd archive
                jq -r '.. | select(.type? == "file") | .hashes[0].content + "  " + .name' ../bill | sha256sum --check
                """#, [directory, ControllerFixture.executable])
            let files = try await shell(#"cd "$1/archive" && find bin lib -type f"#, [directory])
            // Only a debug build has the Swift runtime in libraries.
            let swift = try await shell(
                #"ldd "$1" | awk '/\/lib\/swift\// { print "lib/" $1 }'"#, [ControllerFixture.executable])
            #expect(Set(verified) == Set(Set(files).subtracting(swift).map { "\($0): OK" }))
            let stated = try await shell(
                #"jq -r '.components[] | select(.name == "openssl").version' "$1/bill""#, [directory])
            #expect(try await shell("dpkg-query -W -f '${source:Version}' libssl-dev", []) == stated)
        }
    }

    /// The lines of a script, whose `$0` is the project.
    private func shell(_ script: String, _ arguments: [String]) async throws -> [String] {
        let path = "PATH=\(getenv("PATH").map { String(cString: $0) } ?? "")"
        let run = try await ChildProcess.run(
            "/usr/bin/env", [path, "LC_ALL=C", "bash", "-eo", "pipefail", "-c", script, Project.root] + arguments,
            timeout: .seconds(300))
        try #require(run.status == 0, "\(run.errors)")
        return run.output.split(separator: "\n").map(String.init)
    }
}
