import API
import Build
import Client
import Manifests
import Model
import Store
import TestSupport
import Testing

/// The commands that write and read records, against the real API.
@Suite(.timeLimit(.minutes(5)))
struct RecordCommandTests {
    @Test("Apply creates, changes and keeps records")
    func apply() async throws {
        let controller = try await ControllerFixture()
        try await controller.serving { _ in
            let text =
                Sample.cluster("orders")
                + "---\napiVersion: v1\nkind: Secret\nmetadata: {name: s}\nstringData: {a: b}\n"
            #expect(
                try await controller.run("apply -f - --dry-run", input: text)
                    .hasSuffix("\nsecret/s created (dry run)\netcdcluster/orders created (dry run)\n"))
            #expect(
                try await controller.run("apply -f -", input: text) == "secret/s created\netcdcluster/orders created\n")
            #expect(
                try await controller.run("apply -f -", input: text)
                    == "secret/s unchanged\netcdcluster/orders unchanged\n")
            let changed = Sample.cluster("orders", spec: "version: 3.4.23\n  paused: true")
            #expect(
                try await controller.run("apply -f - --dry-run", input: changed)
                    .hasSuffix("\netcdcluster/orders configured (dry run)\n"))
            #expect(
                try await controller.store.get(EtcdCluster.self, named: "orders", in: "default").spec.paused == false)
            #expect(try await controller.run("apply -f -", input: changed) == "etcdcluster/orders configured\n")
            #expect(try await controller.store.get(EtcdCluster.self, named: "orders", in: "default").spec.paused)
            // Taken out of the manifest, the field goes back to its default.
            #expect(
                try await controller.run("apply -f -", input: Sample.cluster("orders"))
                    == "etcdcluster/orders configured\n")
            let stored = try await controller.store.get(EtcdCluster.self, named: "orders", in: "default")
            #expect(!stored.spec.paused && stored.spec.size == 3 && stored.metadata.generation == 3)
            // What a get shows can be applied as it is.
            let shown = try await controller.run("get ec orders -o yaml")
            #expect(try await controller.run("apply -f -", input: shown) == "etcdcluster/orders unchanged\n")
        }
    }

    @Test("A refused record is reported with its line, and no record is applied")
    func refused() async throws {
        let controller = try await ControllerFixture {
            $0.admission = Admission { new, _, kind in
                guard kind == EtcdCluster.kind, new[path: "spec", "size"] == 5 else { return [] }
                return [FieldProblem("spec.size", .forbidden, "cannot be 5 today")]
            }
        }
        try await controller.serving { _ in
            let text = Sample.cluster("a", spec: "version: 3.4.23\n  size: 5") + "---\n" + Sample.cluster("b")
            let session = controller.session()
            #expect(await session.run("apply -f -", input: text) == .failure)
            let end = "error: nothing was changed, because of 1 mistake\n"
            let stored = try await controller.store.list(EtcdCluster.self)
            #expect(stored.isEmpty)
            #expect(session.output.isEmpty)
            #expect(session.errors == "error: stdin:7: EtcdCluster \"a\": spec.size: cannot be 5 today\n" + end)
            let elsewhere = controller.session()
            #expect(await elsewhere.run("apply -n nowhere -f -", input: Sample.cluster("c")) == .failure)
            #expect(
                elsewhere.errors == "error: stdin:1: EtcdCluster \"c\": Namespace \"nowhere\" does not exist; add a "
                    + "manifest of it, or correct metadata.namespace\n" + end)
        }
    }

    @Test("Get shows tables, names, JSON and YAML")
    func get() async throws {
        let controller = try await ControllerFixture()
        try await controller.serving { _ in
            #expect(try await controller.run("get ec") == "")
            _ = try await controller.run(
                "apply -f -", input: Sample.cluster("orders") + "---\n" + Sample.cluster("invoices"))
            #expect(try await controller.run("get ec -o name") == "etcdcluster/invoices\netcdcluster/orders\n")
            #expect(try await controller.run("get ec/orders -o name") == "etcdcluster/orders\n")
            let table = try await controller.run("get ec").split(separator: "\n")
            #expect(table.count == 3)
            #expect(table[0].hasPrefix("NAME       PHASE     READY"))
            #expect(table[1].hasPrefix("invoices   Pending   0/0"))
            #expect(try await controller.run("get ec -A").hasPrefix("NAMESPACE   NAME"))
            let wide = try await controller.run("get ec -o wide")
            #expect(wide.contains("PROVIDER") && wide.contains("ENDPOINTS"))
            #expect(
                try await controller.run("get ec orders invoices -o name")
                    == "etcdcluster/orders\netcdcluster/invoices\n")
            let document = try Value(json: try await controller.run("get ec orders -o json"))
            #expect(document[path: "metadata", "name"] == "orders" && document["kind"] == "EtcdCluster")
            let list = try YAML.documents(Array(try await controller.run("get ec -o yaml").utf8))[0]
            #expect(list["kind"] == "List" && list["items"]?.array?.count == 2)
            #expect(list["items"]?.array?.allSatisfy { $0["kind"] == "EtcdCluster" } == true)
            #expect(try await controller.run("get all -o name") == "etcdcluster/invoices\netcdcluster/orders\n")
            #expect(try await controller.run("get ns -o name").contains("namespace/default"))
            let missing = controller.session()
            #expect(await missing.run("get ec nope") == .failure)
            #expect(missing.errors == "error: etcdclusters.lodestone.dev \"nope\" not found\n")
        }
    }

    @Test("A selector selects records by labels")
    func labels() async throws {
        let controller = try await ControllerFixture()
        try await controller.serving { _ in
            let red = Sample.cluster("red").replacing("name: red", with: "name: red\n  labels: {team: red}")
            _ = try await controller.run("apply -f -", input: red + "---\n" + Sample.cluster("blue"))
            #expect(try await controller.run("get ec -l team=red -o name") == "etcdcluster/red\n")
            #expect(try await controller.run("get ec -l !team -o name") == "etcdcluster/blue\n")
            let none = controller.session()
            #expect(await none.run("get ec -l team=green") == .success)
            #expect(none.errors == "no etcdclusters in namespace default with the labels team=green\n")
        }
    }

    @Test(
        "An option that a name makes useless causes a warning",
        arguments: [
            ("get ec red -o name", ""), ("get ns default -A", ""),
            ("get ec red -o name -A", "-A has no effect on etcdcluster/red, which is read from namespace default"),
            ("describe ec red -A", "-A has no effect on etcdcluster/red, which is read from namespace default"),
            ("get ec red -o name -l team=blue", "-l team=blue has no effect on etcdcluster/red, because "),
        ])
    func unusedOptions(line: String, warning: String) async throws {
        let controller = try await ControllerFixture()
        try await controller.serving { _ in
            _ = try await controller.run("apply -f -", input: Sample.cluster("red"))
            let session = controller.session()
            #expect(await session.run(line) == .success, "\(session.errors)")
            #expect(warning.isEmpty ? session.errors.isEmpty : session.errors.contains("warning: \(warning)"))
        }
    }

    @Test("Delete accepts names and manifests, and waits for finalizers")
    func delete() async throws {
        let controller = try await ControllerFixture()
        try await controller.serving { _ in
            let text = Sample.cluster("a") + "---\n" + Sample.cluster("b")
            _ = try await controller.run("apply -f -", input: text)
            #expect(try await controller.run("delete ec a --dry-run") == "etcdcluster/a deleted (dry run)\n")
            #expect(try await controller.run("delete ec a") == "etcdcluster/a deleted\n")
            let again = controller.session()
            #expect(await again.run("delete ec a") == .failure)
            #expect(again.errors == "error: etcdclusters.lodestone.dev \"a\" not found\n")
            #expect(try await controller.run("delete ec a --ignore-not-found") == "")
            var held = try await controller.store.get(EtcdCluster.self, named: "b", in: "default")
            held.metadata.finalizers = ["lodestone.dev/test"]
            _ = try await controller.store.update(held)
            let late = controller.session()
            #expect(await late.run("delete ec b --timeout 100ms") == .timedOut)
            #expect(late.errors == "error: etcdcluster/b is not deleted after 100ms. The deletion continues\n")
            let tooEarly = controller.session()
            #expect(await tooEarly.run("apply -f -", input: Sample.cluster("b")) == .failure)
            #expect(
                tooEarly.errors.contains(
                    "EtcdCluster \"b\": is being deleted; run `lodestone wait etcdcluster/b --for delete`"))
            let waiting = controller.session()
            async let code = waiting.run("delete -f - --ignore-not-found", input: text)
            try await eventually("the removal was asked for") { waiting.output.contains("deleted") }
            var going = try await controller.store.get(EtcdCluster.self, named: "b", in: "default")
            going.metadata.finalizers = []
            _ = try await controller.store.update(going)
            let ended = await code
            #expect(ended == .success && waiting.output == "etcdcluster/b deleted\n")
        }
    }

    @Test("Delete never takes a missing name for all records, and deletes the others if one is refused")
    func deleteByMistake() async throws {
        let controller = try await ControllerFixture()
        try await controller.serving { _ in
            let text = ["a", "b", "c"].map { Sample.cluster($0) }.joined(separator: "---\n")
            _ = try await controller.run("apply -f -", input: text)
            let generated = Sample.cluster("x").replacing("name: x", with: "generateName: x-")
            for (arguments, input, part) in [
                (["delete", "ec", ""], "", "an argument (KIND[/NAME] [NAME]) is empty"),
                (["delete", "ec", "a", ""], "", "perhaps a variable in the command has no value"),
                (["delete", "-f", "-"], generated, "does not say which record to delete"),
            ] {
                let session = controller.session()
                #expect(await session.run(arguments, input: input) != .success)
                #expect(session.errors.contains(part), "\(session.errors)")
            }
            #expect(try await controller.store.list(EtcdCluster.self).count == 3)

            let spaces = ["a", "default", "c"].map { "apiVersion: v1\nkind: Namespace\nmetadata: {name: \($0)}\n" }
            _ = try await controller.run("apply -f -", input: spaces.joined(separator: "---\n"))
            let session = controller.session()
            #expect(await session.run("delete ns a default c") == .failure)
            #expect(session.output == "namespace/a deleted\nnamespace/c deleted\n", "\(session.output)")
            #expect(session.errors.contains("\"default\""), "\(session.errors)")
        }
    }

    @Test("The deletion of a protected cluster prints no warnings about its spec")
    func unprotect() async throws {
        let controller = try await ControllerFixture { $0.admission.warnings = { _, _ in ["take care"] } }
        try await controller.serving { _ in
            let (creation, deletion) = (controller.session(), controller.session())
            let manifest = Sample.cluster("orders", spec: "{version: 3.4.23, deletionProtection: true}")
            #expect(await creation.run("apply -f -", input: manifest) == .success)
            #expect(creation.errors.contains("take care"))
            #expect(await deletion.run("delete ec orders --unprotect") == .success)
            #expect(deletion.output == "etcdcluster/orders deleted\n")
            #expect(!deletion.errors.contains("warning"), "\(deletion.errors)")
        }
    }

    @Test("Describe shows all details and events, but no values of Secrets")
    func describe() async throws {
        let controller = try await ControllerFixture()
        try await controller.serving { _ in
            let secret = "---\napiVersion: v1\nkind: Secret\nmetadata: {name: s}\nstringData: {password: hunter2}\n"
            _ = try await controller.run("apply -f -", input: Sample.cluster("orders") + secret)
            var cluster = try await controller.store.get(EtcdCluster.self, named: "orders", in: "default")
            cluster.status.phase = .creating
            cluster.status.conditions.set(
                Condition(.ready, .false, reason: "Starting", message: "1 of 3 members serve"), at: .now, generation: 1)
            cluster = try await controller.store.updateStatus(cluster)
            var event = Event()
            event.metadata = ObjectMeta(name: "e1")
            event.involvedObject = ObjectReference(to: cluster)
            event.reason = "MemberStarted"
            event.message = "member orders-0 was started"
            event.lastTimestamp = .now
            _ = try await controller.store.create(event)
            let text = try await controller.run("describe ec orders")
            for part in [
                "Name          orders", "Phase         Creating: 1 of 3 members serve", "no members yet", "Conditions",
                "Starting",
                "Findings      none", "Spec", "version: \"3.4.23\"", "MemberStarted", "member orders-0 was started",
            ] {
                #expect(text.contains(part), "\(part) is missing in:\n\(text)")
            }
            let hidden = try await controller.run("describe secret s")
            #expect(hidden.contains("password: 7 bytes"))
            #expect(!hidden.contains("hunter2") && !hidden.contains("aHVudGVyMg"))
            #expect(try await controller.run("describe ns default").contains("Active"))
            // The events of a record without a namespace are in "default", wherever the user works.
            _ = try await controller.run(
                "apply -f -", input: "apiVersion: v1\nkind: Namespace\nmetadata: {name: shop}\n")
            event.metadata = ObjectMeta(name: "e2")
            event.involvedObject = ObjectReference(
                to: try await controller.store.get(Namespace.self, named: "shop"))
            event.message = "the quota is nearly used"
            _ = try await controller.store.create(event)
            #expect(try await controller.run("describe ns shop -n shop").contains("the quota is nearly used"))
        }
    }

    @Test("No answer, a wrong certificate and a wrong token have different errors")
    func unreachable() async throws {
        let controller = try await ControllerFixture()
        try await controller.serving { _ in }
        let gone = controller.session()
        #expect(await gone.run("get ec") == .unreachable)
        #expect(gone.errors.hasPrefix("error: cannot reach the controller: https://127.0.0.1:"))
        #expect(gone.errors.contains("lodestone controller"))
        let other = try await ControllerFixture()
        try await controller.serving { server in
            try await other.serving { _ in
                // The address of one controller with the trust and the token of another.
                let text = try #require(readTextFile(other.kubeconfig))
                let wrong = try #require(text.firstMatch(of: /server: .*/)?.output).description
                try writeTextFile(other.directory.file("wrong"), text.replacing(wrong, with: "server: \(server.url)"))
                let untrusted = TestSession(in: other.directory.path)
                #expect(await untrusted.run("get ec --kubeconfig wrong") == .unreachable)
                #expect(untrusted.errors.contains("certificate"))
                let insecure = text.replacing(wrong, with: "server: \(server.url)\n    insecure-skip-tls-verify: true")
                try writeTextFile(other.directory.file("insecure"), insecure)
                let unknown = TestSession(in: other.directory.path)
                #expect(await unknown.run("get ec --kubeconfig insecure") == .failure)
                #expect(unknown.errors.contains("the controller rejected the credentials"))
            }
        }
    }

    @Test("The version of the controller is shown if one runs")
    func version() async throws {
        let controller = try await ControllerFixture()
        let own = "lodestone \(Version.current)\n"
        let commit = "commit \(Version.commit)\n"
        let expected: Value = ["client": .string(Version.current), "clientCommit": .string(Version.commit)]
        let alone = try await controller.serving { _ in
            let text = try await controller.run("version")
            #expect(text == own + "controller 9.8.7\n" + commit + "commit 0a1b (controller)\n")
            return try await controller.run("version --client -o json")
        }
        #expect(try Value(json: alone) == expected)
        #expect(try await controller.run("version") == own + commit)
    }

    @Test(
        "Without a usable kubeconfig the version of this program is shown with a warning",
        arguments: ["version", "--version"])
    func versionAlone(line: String) async {
        let session = TestSession(environment: ["LODESTONE_KUBECONFIG": "/nope"])
        #expect(await session.run(line) == .success)
        #expect(session.output == "lodestone \(Version.current)\ncommit \(Version.commit)\n")
        #expect(session.errors.hasPrefix("warning: the version of the controller is unknown: the kubeconfig /nope "))
    }
}
