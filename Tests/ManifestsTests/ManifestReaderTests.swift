import Manifests
import Model
import TestSupport
import Testing

struct ManifestReaderTests {
    private func read(_ text: String, file: String = "orders.yaml") throws(ManifestError) -> [Manifest] {
        try ManifestReader.read([ManifestSource(file: file, bytes: Array(text.utf8))])
    }

    /// The problems of a manifest as text; `accepted` if there are none.
    private func problems(_ text: String) -> String {
        do throws(ManifestError) {
            _ = try read(text)
            return "accepted"
        } catch {
            return error.description
        }
    }

    /// A cluster with the given text in line 6, the first line of its spec.
    private func cluster(_ line: String, name: String = "orders") -> String {
        """
        apiVersion: lodestone.dev/v1alpha1
        kind: EtcdCluster
        metadata:
          name: \(name)
        spec:
          \(line)
          provider: Local

        """
    }

    @Test("A record is read with its defaults, namespace and line numbers")
    func valid() throws {
        let manifest = try #require(try read("# first\n" + cluster("version: 3.4.23")).first)
        #expect(manifest.kind.kind.name == "EtcdCluster")
        #expect(manifest.name == "orders")
        #expect(manifest.namespace == "default")
        #expect(manifest.line == 2)
        #expect(manifest.displayName == "EtcdCluster \"orders\"")
        #expect(manifest.document[path: "spec", "size"] == nil)
        #expect(manifest.normalised[path: "spec", "size"] == 3)
        #expect(manifest.line(of: "spec.version") == 7)
        #expect(manifest.line(of: "spec.backup.interval") == 6)
        #expect(
            manifest.problem(at: "spec.version", "cannot be changed").description
                == "orders.yaml:7: EtcdCluster \"orders\": spec.version: cannot be changed")
    }

    @Test(
        "The error for an invalid field names file, line, record and field",
        arguments: [
            ("version: 3.4.23\n  sise: 3", "7: E: spec.sise: unknown field \"sise\"; did you mean \"size\"?"),
            ("version: 3.10", "6: E: spec.version: must be a string, not a number; put it in quotes"),
            ("size: 3", "5: E: spec.version: must be given: the etcd version to run, such as \"3.4.23\""),
            ("version: three", "6: E: spec.version: \"three\" is not a version; write it like \"3.5.30\""),
            ("version: 3.4.23\n  size: 4", "7: E: spec.size: 4 is not supported; use 1, 3, 5 or 7"),
            ("version: 3.4.23\n  size: \"3\"", "7: E: spec.size: must be a whole number, not a string"),
            (
                "version: 3.4.23\n  size: 1e999",
                "7: spec.size: the number 1e999 is too large; for text, put it in quotes"
            ),
            (
                "version: 3.4.23\n  size: .inf",
                "7: spec.size: the number .inf is not supported; for text, put it in quotes"
            ),
            (
                "version: 3.4.23\n  size: 03",
                "7: spec.size: the number 03 begins with 0 and is ambiguous in YAML; remove the 0, or for text, put it in quotes"
            ),
            ("version: 3.4.23\n  paused: yes", "7: E: spec.paused: must be true or false, not a string"),
            ("version: 3.4.23\n  args: [a]", "7: E: spec.args: must be an object, not a list"),
            (
                "version: 3.4.23\n  args: {snapshot-count: 5}",
                "7: E: spec.args.snapshot-count: must be a string, not a number; put it in quotes"
            ),
            (
                "version: 3.4.23\n  version: 3.4.24",
                "7: spec.version: the field is a duplicate of line 6; remove one of them"
            ),
            (
                "version: 3.4.23\n  storage:\n    quota: 8 GB",
                "8: E: spec.storage.quota: \"8 GB\" is not a size; did you mean \"8Gi\"?"
            ),
            (
                "version: 3.4.23\n  backup: {jitter: 2h}",
                "7: E: spec.backup.jitter: must not be longer than the interval, 1h"
            ),
            (
                "version: 3.4.23\n  backup:\n    interval: 30",
                "8: E: spec.backup.interval: must be a duration with a unit; write it like \"30s\""
            ),
            (
                "version: 3.4.23\n  endpoints:\n  - http://127.0.0.1:1",
                "7: E: spec.endpoints: does not apply to provider Local; for an existing cluster set \"provider: Imported\", or remove it"
            ),
            (
                "version: 3.4.23\n  deletionPolicy: Keep",
                "7: E: spec.deletionPolicy: \"Keep\" is not supported; use one of \"Retain\", \"Delete\""
            ),
            ("version: !secret x", "6: spec.version: the tag !secret is not supported; remove it"),
            (
                "version: !!int x",
                "6: spec.version: \"x\" does not match its tag !!int; remove the tag or correct the value"
            ),
            ("version: !!set {a}", "6: spec.version: the tag tag:yaml.org,2002:set is not supported; remove it"),
        ])
    func wrongField(line: String, expected: String) {
        let expected = "orders.yaml:" + expected.replacing(" E: ", with: " EtcdCluster \"orders\": ")
        #expect(problems(cluster(line)) == expected)
    }

    @Test(
        "The error for invalid YAML names the line and the remedy",
        arguments: [
            (
                "a: b: c\n",
                "1: a field is not allowed here; check the indentation, and put text that contains \": \" in quotes"
            ),
            ("a: 1\n\tb: 2\n", "2: the indentation contains a tab; use spaces"),
            ("a:\n\t- 2\n", "2: the indentation contains a tab; use spaces"),
            ("a: @home\n", "1: text cannot begin with '@'; put it in quotes"),
            (
                "```yaml\na: 1\n",
                "1: text cannot begin with '`'; remove the line if it is a Markdown fence, or put the text in quotes"
            ),
            (
                "x: 1\na:\u{A0}1\nb: 2\n",
                "3: line 2 contains a non-breaking space, often copied from a web page; replace it with a space"
            ),
            // A non-breaking space in a comment or a text is not the cause.
            ("a: 1\nb # x\u{A0}y\nc: 2\n", "3: a ':' is missing after the field name in line 2"),
            (
                "a: x\u{A0}y\n- b\n",
                "2: a field name is expected here; check the indentation of this line and the lines before"
            ),
            ("a: 1\nb\nc: 2\n", "3: a ':' is missing after the field name in line 2"),
            ("a: \"one\nb: 2\n", "3: the closing quote of the text in line 1 is missing"),
            ("a: [1, 2\nb: 3\n", "2: a ',' or ']' is missing in the list that begins in line 1"),
            ("a: {b: 2\nc: 3\n", "2: a ',' or '}' is missing in the object that begins in line 1"),
            ("- a\nb: 1\n", "2: a list element (\"- ...\") is expected here; check the indentation"),
            (
                "a: 1\n  b: 2\n",
                "2: a field is not allowed here; check the indentation, and put text that contains \": \" in quotes"
            ),
            ("a: - b\n", "1: a list element (\"- ...\") is not allowed here; start the list on a new line"),
            (
                "a:\n    b: 1\n  c: 2\n",
                "3: a field name is expected here; check the indentation of this line and the lines before"
            ),
            (
                "a: \"\\q\"\n",
                "1: the escape sequence is invalid; for a backslash in double quotes, write \"\\\\\""
            ),
            (
                "~\n...\nx: 1\n",
                "3: there is text after the end of the document; put a line \"---\" before the next document"
            ),
            ("a: 1\nb: \u{1}\n", "2: the control character U+0001 is not allowed; check that this is a text file"),
            ("a\0:\0 \01\0", "1: the text is not valid UTF-8; save the file as UTF-8"),
            ("a: *b\n", "1: the alias *b has no anchor: add &b to an earlier value"),
            ("a: &b\n- *b\n", "2: the alias *b refers to a value that contains it"),
            ("a: &b {c: 1}\nd:\n  <<: *b\n", "3: the merge key << is not supported; write the fields without it"),
            ("? [a, b]\n: 1\n", "1: a field name must be text, not a list or an object"),
            ("? \n: 1\n", "1: a field name is missing before ':'"),
        ])
    func notYAML(text: String, expected: String) {
        #expect(problems(text) == "orders.yaml:" + expected)
    }

    @Test("The error for bytes that are not UTF-8 names the line")
    func notUTF8() {
        let source = ManifestSource(file: "x.yaml", bytes: Array("a: 1\nb: ".utf8) + [0xC3, 0x28, 0x0A])
        #expect(
            throws: ManifestError([
                ManifestProblem(
                    file: "x.yaml", line: 2, message: "the text is not valid UTF-8; save the file as UTF-8")
            ])
        ) { try ManifestReader.read([source]) }
    }

    @Test(
        "The error for a document that is not a record names the missing field or the known kinds",
        arguments: [
            ("- 1\n", "1: a record must be an object with apiVersion and kind, not a list"),
            ("text\n", "1: a record must be an object with apiVersion and kind, not a string"),
            ("kind: EtcdCluster\n", "1: apiVersion: must be given, such as \"lodestone.dev/v1alpha1\""),
            ("apiVersion: v1\n", "1: kind: must be given, such as \"EtcdCluster\""),
            (
                "resources: [a.yaml]\n",
                "1: this is a file of Kustomize; apply the output of \"kubectl kustomize\" instead"
            ),
            (
                "kind: Kustomization\n",
                "1: this is a file of Kustomize; apply the output of \"kubectl kustomize\" instead"
            ),
            ("apiVersion: v1\nkind: 3\n", "2: kind: must be given, such as \"EtcdCluster\""),
            (
                "apiVersion: v1\nkind: EtcdCluster\n",
                "1: apiVersion: \"v1\" has no kind EtcdCluster; write \"lodestone.dev/v1alpha1\""
            ),
            (
                "apiVersion: lodestone.dev/v1alpha1\nkind: EtcdCluser\n",
                "2: kind: unknown kind \"EtcdCluser\"; did you mean \"EtcdCluster\"?"
            ),
            (
                "apiVersion: v1\nkind: Deployment\n",
                "2: kind: unknown kind \"Deployment\"; use one of Namespace, Secret, EtcdHost, EtcdHostPool, EtcdDisruptionBudget, EtcdRelease, EtcdCluster, EtcdInspection, EtcdBackup, EtcdMigration, EtcdGateway, EtcdTrafficPolicy, EtcdRollout, EtcdNotifier, Role, RoleBinding, AccessToken, Event"
            ),
            ("apiVersion: v1\nkind: List\nitems: 3\n", "3: items: must be a list of records"),
            ("apiVersion: v1\nkind: Secret\n", "1: Secret: metadata.name: must be given"),
            (
                "apiVersion: v1\nkind: Secret\nmetadata:\n  name: A_b\n",
                "4: Secret \"A_b\": metadata.name: \"A_b\" is not a valid name: use at most 253 lower-case letters, digits, '-' and '.', and begin and end with a letter or digit"
            ),
        ])
    func noRecord(text: String, expected: String) {
        #expect(problems(text) == "orders.yaml:" + expected)
    }

    @Test("The problems of all documents are reported together")
    func allProblems() {
        let text = cluster("sise: 3") + "---\n" + cluster("version: 3.10", name: "b") + "---\nkind: [\n"
        #expect(
            problems(text).split(separator: "\n").map { $0.split(separator: " ", maxSplits: 1)[0] } == [
                "orders.yaml:6:", "orders.yaml:14:", "orders.yaml:18:",
            ])
    }

    @Test("The error for a duplicate record names both positions, also in different files")
    func duplicates() {
        let second = cluster("version: 3.4.23").replacing("name: orders", with: "name: orders\n  namespace: default")
        #expect(
            throws: ManifestError([
                ManifestProblem(
                    file: "b.yaml", line: 4, record: "EtcdCluster \"orders\"", path: "metadata.name",
                    message: "is a duplicate of the record in a.yaml:4; remove one of them")
            ])
        ) {
            try ManifestReader.read([
                ManifestSource(file: "a.yaml", bytes: Array(cluster("version: 3.4.23").utf8)),
                ManifestSource(file: "b.yaml", bytes: Array(second.utf8)),
            ])
        }
    }

    @Test("Empty documents are skipped, lists are flattened, JSON is read")
    func documents() throws {
        let json = try read(cluster("version: 3.4.23", name: "json")).first?.document.prettyJSON ?? ""
        let list = """
            ---
            # only a comment
            ---
            apiVersion: v1
            kind: List
            items:
            - apiVersion: v1
              kind: Namespace
              metadata: {name: team-a}
            - apiVersion: v1
              kind: Secret
              metadata: {name: s, namespace: team-a}
              stringData: {password: "on"}
            ---
            \(json)
            ---

            """
        let manifests = try read(list)
        #expect(manifests.map(\.name) == ["team-a", "s", "json"])
        #expect(manifests.map(\.namespace) == ["", "team-a", "default"])
        #expect(manifests[1].normalised[path: "data", "password"] == "b24=")
        #expect(manifests[1].line == 10)
    }

    @Test("A list may be longer than a record, but none of its items", .timeLimit(.minutes(5)))
    func longLists() throws {
        func list(_ count: Int, _ length: Int) -> String {
            "apiVersion: v1\nkind: List\nitems:\n"
                + (0..<count).map { number in
                    """
                    - apiVersion: v1
                      kind: Secret
                      metadata: {name: s\(number)}
                      stringData: {a: \(String(repeating: "x", count: length))}

                    """
                }.joined()
        }
        let count = Soak.rounds(11, long: 20)
        #expect(try read(list(count, 100_000)).count == count)
        #expect(problems(list(2, 1_100_000)).contains("longer than 1 MiB"))
    }

    @Test("JSON with surrogate pairs is read, although YAML does not allow them")
    func jsonSurrogates() throws {
        let text = """
            {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "s", "annotations": {"a": "\\ud83d\\ude00"}}}
            """
        #expect(try read(text).first?.document[path: "metadata", "annotations", "a"] == "\u{1F600}")
    }

    @Test("Aliases are replaced by the value of their anchor")
    func aliases() throws {
        let text = """
            apiVersion: v1
            kind: List
            items:
            - &first
              apiVersion: v1
              kind: Secret
              metadata: {name: a, labels: &labels {team: x}}
            - apiVersion: v1
              kind: Secret
              metadata: {name: b, labels: *labels}
            """
        #expect(try read(text).map { $0.document[path: "metadata", "labels", "team"] } == ["x", "x"])
    }
}
