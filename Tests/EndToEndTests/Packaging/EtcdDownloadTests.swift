import TestSupport
import Testing

/// The tests get their releases of etcd also after Debian has moved on, and never under a false version.
struct EtcdDownloadTests {
    /// Runs the two scripts beside a package source whose etcd only prints its version; etcd's own releases are missing.
    private static let trial = #"""
        cd "$1" && mkdir scripts && cp "$0"/scripts/{fetch,find}-etcd scripts/ || exit
        cat >scripts/unpack-packages <<'END'
        #!/bin/bash
        [ -n "${!1}" ] && mkdir -p "$2/usr/bin" || exit 1
        printf '#!/bin/sh\necho "etcd Version: %s"\n' "${!1}" >"$2/usr/bin/etcd"
        chmod +x "$2/usr/bin/etcd"
        END
        chmod +x scripts/unpack-packages
        trixie=$2 forky=$3 LODESTONE_ETCD_RELEASES=file://$1/none scripts/fetch-etcd || exit
        for folder in "$(scripts/find-etcd 3.5.16)" "$(scripts/find-etcd 3.5.30)" .build-companions/etcd-3.6; do
            [ ! -e "$folder" ] || echo "${folder##*/} is $("$folder/etcd" | cut -d ' ' -f 3)"
        done
        """#

    @Test(
        "A release keeps its version, and stands only for one that it behaves like",
        arguments: [
            (["3.5.16", "3.5.30"], ["etcd-3.5.16 is 3.5.16", "etcd-3.5.30 is 3.5.30"], []),
            (["3.5.17", "3.5.33"], ["etcd-3.5.17 is 3.5.17", "etcd-3.5.33 is 3.5.33"], []),
            (["3.5.16", "3.6.14"], ["etcd-3.5.16 is 3.5.16", "etcd-3.6 is 3.6.14"], ["3.5.30"]),
            (["3.5.31", ""], ["etcd-3.5.31 is 3.5.31"], ["3.5.16"]),
            (["3.5.21", ""], [], ["3.5.16", "3.5.30"]),
        ] as [([String], [String], [String])])
    func movedOn(debian: [String], taken: [String], skipped: [String]) async throws {
        try await withTemporaryDirectory { directory in
            let result = try await ChildProcess.run("/bin/bash", ["-c", Self.trial, Project.root, directory] + debian)
            #expect(result.status == 0, "\(result.errors)")
            #expect(result.output.split(separator: "\n").map { String($0) } == taken)
            #expect(result.errors.matches(of: /need etcd (3\.5\S+) will be skipped/).map { String($0.1) } == skipped)
        }
    }
}
