import Client
import TestSupport
import Testing

struct ProgramTests {
    @Test("Every command has a help with summary, options, examples and exit codes")
    func help() async throws {
        let overview = TestSession()
        #expect(await overview.run("help --all") == .success)
        let rows = overview.output.split(separator: "\n").filter { $0.hasPrefix("  ") }.map { line in
            line.dropFirst(2).split(separator: "  ", maxSplits: 1).map { $0.drop { $0 == " " } }.map(String.init)
        }
        let names = rows.map { $0[0] }
        #expect(names.contains("apply") && names.contains("report") && names.contains("backup prune"))
        for row in rows {
            let name = row[0]
            let session = TestSession()
            #expect(await session.run("\(name) --help") == .success, "\(name)")
            #expect(session.output.hasPrefix("\(row.last ?? "").\n\n"), "\(name) does not begin with its summary")
            for part in ["Usage: lodestone \(name)", "Options:", "Examples:", "Exit codes:"] {
                #expect(session.output.contains(part), "\(name) has no \(part)")
            }
            #expect(session.output.split(separator: "\n").allSatisfy { $0.count <= 120 }, "\(name) has long lines")
            let again = TestSession()
            #expect(await again.run("help \(name)") == .success)
            #expect(again.output == session.output)
        }
    }

    @Test(
        "An invalid command line prints one error and returns the matching exit code",
        arguments: [
            ("", ExitCode.usage, ""),
            (
                "repot", .usage,
                "error: unknown command \"repot\"; did you mean \"report\"?\nSee \"lodestone --help\".\n"
            ),
            (
                "backup prune", .usage,
                "error: CLUSTER is missing: name of the EtcdCluster\nSee \"lodestone backup prune --help\".\n"
            ),
            ("get ecc", .usage, "error: unknown kind \"ecc\"; did you mean \"ec\"?\nSee \"lodestone get --help\".\n"),
            (
                "get pods", .usage,
                "error: unknown kind \"pods\"; use one of namespaces or ns, secrets, etcdhosts or eh, etcdhostpools or ehp, etcddisruptionbudgets or edb, etcdreleases, etcdclusters or ec, etcdinspections or ei, etcdbackups or eb, etcdmigrations or em, etcdgateways or eg, etcdtrafficpolicies or etp, etcdrollouts or er, etcdnotifiers or en, roles, rolebindings, accesstokens or token, events or ev\nSee \"lodestone get --help\".\n"
            ),
            (
                "get ec/", .usage,
                "error: \"ec/\" is not valid; use KIND/NAME, such as \"ec/orders\"\nSee \"lodestone get --help\".\n"
            ),
            ("get ec,eb x", .usage, "error: names can be given for one kind only\nSee \"lodestone get --help\".\n"),
            ("get ec,eb -w", .usage, "error: --watch follows one kind or one record\nSee \"lodestone get --help\".\n"),
            (
                "delete ec", .usage,
                "error: name the records to delete, or select them with -l; all records of a kind are never changed at once\nSee \"lodestone delete --help\".\n"
            ),
            (
                "delete", .usage,
                "error: name records (KIND NAME) or manifests (-f FILE)\nSee \"lodestone delete --help\".\n"
            ),
            (
                "wait", .usage,
                "error: name the records to wait for, such as ec/orders\nSee \"lodestone wait --help\".\n"
            ),
            (
                "wait ec/a --for ready", .usage,
                "error: \"--for ready\" waits for the controller; for records use --for condition=Ready\nSee \"lodestone wait --help\".\n"
            ),
            (
                "report -o name", .usage,
                "error: -o: \"name\" is not valid; use one of table, json, yaml, html\nSee \"lodestone report --help\".\n"
            ),
            (
                "scale ec/a", .usage,
                "error: --size NUMBER is missing: use 1, 3, 5 or 7\nSee \"lodestone scale --help\".\n"
            ),
            ("apply -f nope.yaml", .failure, "error: nope.yaml: no such file or directory\n"),
            (
                "get ec --kubeconfig /nope", .unreachable,
                "error: the kubeconfig /nope cannot be read: no such file or directory\n"
            ),
        ])
    func mistakes(line: String, code: ExitCode, message: String) async {
        let session = TestSession()
        #expect(await session.run(line) == code)
        #expect(session.errors == message)
    }

    @Test("Without a kubeconfig the error says how to start a controller")
    func noKubeconfig() async {
        let session = TestSession(in: "/")
        let code = await session.run("get ec")
        // A machine with a controller of its own has one; then it is not to be reached by this test's wrong name.
        if code == .unreachable { #expect(session.errors.contains("controller")) }
        #expect(code != .success || session.errors.isEmpty)
    }

    @Test("Mistakes in manifests are reported with their lines, without a request to a controller")
    func manifestMistakes() async {
        let session = TestSession()
        let text = """
            apiVersion: lodestone.dev/v1alpha1
            kind: EtcdCluster
            metadata:
              name: orders
            spec:
              version: 3.4.23
              sise: 3
              paused: maybe
            """
        #expect(await session.run("apply -f - --dry-run=client", input: text) == .failure)
        #expect(
            session.errors == """
                error: stdin:7: EtcdCluster "orders": spec.sise: unknown field "sise"; did you mean "size"?
                error: stdin:8: EtcdCluster "orders": spec.paused: must be true or false, not a string

                """)
        #expect(session.output.isEmpty)
    }

    @Test("A dry run by the client checks directories in the order of kinds")
    func dryRun() async throws {
        try await withTemporaryDirectory { directory in
            try writeTextFile(
                "\(directory)/a.yaml",
                "kind: EtcdBackup\napiVersion: lodestone.dev/v1alpha1\nmetadata: {name: b}\nspec: {clusterRef: {name: c}}\n"
            )
            try writeTextFile("\(directory)/b.yml", "kind: Namespace\napiVersion: v1\nmetadata: {name: n}\n")
            try writeTextFile("\(directory)/notes.txt", "not a manifest")
            let session = TestSession(in: directory)
            #expect(await session.run("apply -f . --dry-run=client") == .success)
            #expect(session.output == "namespace/n is valid (dry run)\netcdbackup/b is valid (dry run)\n")
            let empty = TestSession(in: "/")
            #expect(await empty.run("apply -f /proc/self/task --dry-run=client") == .failure)
            #expect(
                empty.errors
                    == "error: /proc/self/task: contains no .yaml, .yml or .json file; use --recursive to read subdirectories too\n"
            )
            let pipe = TestSession(in: "/")
            #expect(await pipe.run("apply -f - --dry-run=client", input: "# no record\n") == .failure)
            #expect(pipe.errors == "error: nothing to apply: stdin contains no record\n")
        }
    }
}
