import Model
import TestSupport
import Testing

/// A printed command names the change of the manifest exactly if the next apply would undo the command.
@Suite(.timeLimit(.minutes(5)))
struct ManifestStepTests {
    /// The metadata of a record that kubectl has applied.
    private static func applied(_ manifest: Value) -> ObjectMeta {
        var metadata = ObjectMeta(name: "a")
        metadata.annotations[ObjectMeta.lastAppliedKey] = manifest.json
        return metadata
    }

    /// A manifest that names the fields of all kinds that commands change.
    private static let whole: Value = [
        "metadata": ["labels": ["team": "x"], "annotations": ["note": "x"]],
        "spec": [
            "goal": "Migrated", "cutover": ["approved": false, "source": "Frozen"], "paused": false, "aborted": false,
            "revert": false, "approved": [], "skip": [],
        ],
    ]

    /// Each command that changes a field of a manifest, with its operands and its step.
    private static let changing: [(verb: String, operands: String, step: String)] = [
        (
            "patch", #"ec a -p {"spec":{"repair":"Manual","args":null}}"#,
            #"set spec.repair: "Manual" and remove spec.args"#
        ),
        ("edit", "etcdcluster/a", "change the manifest"),
        ("scale", "a --size 5", "set spec.size: 5"),
        ("upgrade", "a --to 3.5.30", #"set spec.version: "3.5.30""#),
        ("label", "ec a team=y --overwrite", #"set metadata.labels.team: "y""#),
        ("annotate", "ec a note-", "remove metadata.annotations.note"),
        ("expose", "b --name a --switch", #"set spec.clusterRef.name: "b""#),
        ("migrate approve", "a", "set spec.cutover.approved: true"),
        ("migrate cancel", "a", #"set spec.goal: "Cancelled""#),
        ("migrate rollback", "a --yes", #"set spec.goal: "RolledBack""#),
        ("migrate failover", "a", #"set spec.goal: "FailedOver""#),
        ("migrate remove", "a", #"set spec.cutover.source: "Removed""#),
        ("rollout pause", "a", "set spec.paused: true"),
        ("rollout resume", "a", "set spec.paused: false"),
        ("rollout abort", "a", "set spec.aborted: true"),
        ("rollout revert", "a", "set spec.revert: true"),
        ("rollout approve", "a", "add the entry to spec.approved"),
        ("rollout skip", "a default/b", "add the entry to spec.skip"),
    ]

    /// The commands that only read, set an annotation for one request, or create or delete a record.
    private static let harmless: Set<String> = [
        "accept", "adopt", "advisories", "alarm", "apply", "backup", "changes", "check", "compact", "controller", "crd",
        "defrag", "delete", "describe", "diagnose", "diff", "endpoints", "etcd", "events", "gateway", "get", "host",
        "host invite", "host list", "host remove", "import", "inspect", "logs", "migrate", "migrate watch", "node",
        "notifier test", "recover", "remove-member", "report", "restart", "restore", "rollout", "rollout status",
        "secrets-key", "snapshot", "store", "top", "ui", "undelete", "wait",
    ]

    /// These change another record than the one that a message is about; the answer to their write names the field.
    private static let forOtherRecords: Set<String> = ["budget set", "host drain", "host uncordon"]

    private static func verbs(after start: String, in folders: [String]) async throws -> Set<String> {
        let pattern = start + #"\K(?:(?:migrate|rollout|host|budget|notifier|token) )?[a-z][a-z-]*"#
        let script = #"LC_ALL=C grep -rohzP --include='*.swift' "$0" "$@" | tr '\0' '\n'"#
        let found = try await ChildProcess.run(
            "/bin/sh", ["-c", script, pattern] + folders.map { "\(Project.root)/Sources/\($0)" },
            timeout: .seconds(120))
        try #require(found.errors.isEmpty, "\(found.errors)")
        return Set(found.output.split(separator: "\n").map { String($0) })
    }

    @Test("Each command that a message prints either names its field, or is known to change no manifest")
    func everyCommand() async throws {
        let folders = ["Controller", "Fleet", "Inspectors", "Plans", "Server"]
        let made = try await Self.verbs(
            after: #"(?:\.command|onCluster|onMembers)\(\s*""#, in: folders + ["Client", "Model"])
        #expect(made.isSuperset(of: ["patch", "upgrade", "describe"]))
        #expect(made.subtracting(Self.changing.map(\.verb)).subtracting(Self.harmless) == [])
        // A literal does not know its record, so it cannot name a field.
        let literal = try await Self.verbs(after: #"(?m)^[^/\n]*(?:`|ShellCommand =\s*")lodestone "#, in: folders)
        #expect(literal.contains("host drain"))
        #expect(literal.subtracting(Self.harmless).subtracting(Self.forOtherRecords) == [])
    }

    @Test("A command for an applied record names the field and its value, and stays the same command")
    func steps() {
        for (verb, operands, step) in Self.changing {
            let words = ShellCommand(stringLiteral: "\(verb) \(operands)")
            let command = Self.applied(Self.whole).command(words)
            let plain = ObjectMeta(name: "a").command(words)
            #expect(command.manifestStep == "also \(step)\(verb == "edit" ? "" : " in the manifest")")
            #expect(plain.manifestStep == nil && plain.line == command.line, "\(verb)")
        }
    }

    @Test("The step reaches messages and remedies, and survives their storage")
    func texts() {
        let command = Self.applied([:]).command("scale a --size 5")
        let text = "Run `lodestone scale a --size 5` (also set spec.size: 5 in the manifest)."
        let remedy: Remedy = "Run \(command)."
        let message: String = "Run \(command)."
        #expect(remedy.description == text && message == text && Remedy(stored: text) == remedy)
        #expect(remedy.commands.map(\.line) == ["lodestone scale a --size 5"])
        #expect(Remedy(inOrder: [command]).description == command.description)
    }

    @Test(
        "A command whose effect an apply keeps has no step",
        arguments: [
            "accept a --lost-revision 7", "recover a", "upgrade a --retry", "upgrade a --to 3.5.30 --dry-run",
            "annotate ec a lodestone.dev/held-", "label ec a own=1", "migrate approve a", "migrate rollback a",
            "rollout approve a", "rollout pause a", "edit secret a", "scale b --size 5",
            #"patch ec a -p {"spec":{"tls":{"automatic":true}}}"#,
            #"patch ec a -p {"spec":{"backup":{"copiedKey":"k"}}}"#,
            #"patch ec a -p {"spec":{"storage":{"quota":"4Gi"}}}"#,
        ])
    func kept(words: String) {
        let metadata = Self.applied(["spec": ["version": "3.5.16", "backup": ["interval": "1h"]]])
        #expect(metadata.command(ShellCommand(stringLiteral: words)).manifestStep == nil)
    }

    @Test("A field that an apply would keep is named if the manifest sets it, or if it gives access")
    func named() {
        var own = ObjectMeta(name: "a")
        let note: Value = [
            "f:spec": ["f:storage": ["f:quota": [:]], "f:tls": ["f:enabled": [:]], "f:backup": ["f:copiedKey": [:]]]
        ]
        own.managedFields = [
            ["manager": .string(ObjectMeta.applyManager), "fieldsV1": ["f:\(ObjectMeta.applyNote)": note]]
        ]
        let cases: [(Value, String)] = [
            (["storage": ["quota": "4Gi"]], #"set spec.storage.quota: "4Gi""#),
            (["backup": ["copiedKey": "k"]], #"set spec.backup.copiedKey: "k""#),
            (["tls": ["enabled": true, "automatic": true]], "set spec.tls.enabled: true, spec.tls.automatic: true"),
            (["auth": ["roles": [["name": .string(String(repeating: "r", count: 200))]]]], "change spec.auth.roles"),
        ]
        for (spec, step) in cases {
            #expect(own.patchCommand(["spec": spec]).manifestStep == "also \(step) in the manifest")
        }
    }

    @Test("A manifest keeps the decisions that neither it nor the former one names")
    func decisions() throws {
        let cases: [(kind: String, given: Value, decided: Value)] = [
            ("em", ["cutover": ["maxLag": 5]], ["goal": "RolledBack", "cutover": ["approved": true]]),
            ("em", [:], ["goal": "FailedOver", "failoverLosesWrites": true, "cutover": ["freeze": "None"]]),
            ("em", [:], ["paused": true, "acceptedRisks": ["NoWayBack"], "cutover": ["source": "Removed"]]),
            ("etcdrollout", [:], ["approved": ["one"], "skip": ["b"], "acceptedStop": 1, "aborted": true]),
            ("etcdrollout", [:], ["paused": true, "revert": true]),
            ("etcdhost", ["zone": "z"], ["drained": true, "unschedulable": true]),
            ("accesstoken", ["user": "u"], ["revoked": true]),
            ("ec", ["version": "3.5.30"], ["storage": ["quota": "4Gi"]]),
        ]
        for (name, given, decided) in cases {
            let kind = try #require(RegisteredKind.named(name))
            let spec = given.merging(patch: decided)
            func resolved(after former: Value) -> Value? {
                let stored: Value = ["metadata": Self.applied(["spec": former]).encoded, "spec": spec]
                return kind.resolved(manifest: ["spec": given], replacing: stored).document["spec"]
            }
            #expect(resolved(after: given) == spec, "\(decided)")
            // A line that leaves the manifest is meant to go.
            #expect(resolved(after: spec) == given, "\(decided)")
        }
    }
}
