import Model
import TestSupport
import Testing

@testable import Client

/// The spellings that people try first, and the released ones beside them.
struct FirstWordsTests {
    private func with(clusters: [String], _ body: (ControllerFixture) async throws -> Void) async throws {
        let fixture = try await ControllerFixture()
        try await fixture.serving { _ in
            for name in clusters { _ = try await fixture.run("apply -f -", input: Sample.cluster(name)) }
            try await body(fixture)
        }
    }

    @Test("Commands for all kinds take the name of a cluster, and kinds without \"etcd\"")
    func names() async throws {
        try await with(clusters: ["orders", "bills"]) { fixture in
            for words in ["orders", "ec/orders", "ec orders", "cluster orders", "clusters/orders"] {
                #expect(try await fixture.run("get \(words) -o name") == "etcdcluster/orders\n")
                #expect(try await fixture.run("scale \(words) --size 5") == "etcdcluster/orders scaled\n")
                #expect(try await fixture.run("wait \(words) --for create").hasPrefix("etcdcluster/orders "))
                #expect(try await fixture.run("describe \(words) -o jsonpath={.spec.size}") == "5")
            }
            let rows = try await fixture.run("get clusters --no-headers").split(separator: "\n")
            #expect(rows.map { $0.prefix { $0 != " " } } == ["bills", "orders"])
            _ = try await fixture.run("delete secrte orders", .usage)
            _ = try await fixture.run("delete clusters", .usage)
            #expect(try await fixture.run("get ec -o jsonpath={.items[*].metadata.name}") == "bills orders")
        }
    }

    @Test("status and report take names, and refuse a namespace or a cluster that does not exist")
    func status() async throws {
        try await with(clusters: ["orders", "bills"]) { fixture in
            for line in ["status orders", "report ec/orders", "report --cluster orders", "report --cluster ec/orders"] {
                #expect(try await fixture.run("\(line) -o jsonpath={.clusters[*].name}") == "orders")
            }
            let session = fixture.session()
            #expect(await session.run("report -n defualt --fail-on warning") == .failure)
            #expect(session.errors.contains("there is no namespace \"defualt\""))
            let reader = fixture.session()
            #expect(await reader.run("report -n defualt") == .success)
            #expect(reader.errors.hasPrefix("warning: there is no namespace"))
            _ = try await fixture.run("status order", .failure)
            _ = try await fixture.run("status -l team=none --fail-on warning", .failure)
        }
    }

    @Test("A user of one namespace gets its status, but passes no check of the whole fleet")
    func oneNamespace() async throws {
        try await with(clusters: ["orders"]) { fixture in
            let binding = """
                apiVersion: lodestone.dev/v1alpha1
                kind: RoleBinding
                metadata: {name: bob}
                spec: {role: viewer, subjects: [{kind: User, name: bob}], namespaces: [default]}
                """
            _ = try await fixture.run("apply -f -", input: binding)
            _ = try await fixture.run("kubeconfig --user bob -o bob.yaml")
            let bob = "--kubeconfig bob.yaml -o jsonpath={.clusters[*].name}"
            for line in ["status", "report orders"] {
                let session = fixture.session()
                #expect(await session.run("\(line) \(bob)") == .success, "\(session.errors)")
                #expect(session.output == "orders" && session.errors.contains("covers only default"))
            }
            _ = try await fixture.run("status --fail-on critical \(bob)", .failure)
        }
    }

    @Test("backup list lists backups, unless a cluster is named list")
    func backupList() async throws {
        try await with(clusters: ["orders", "bills"]) { fixture in
            for name in ["orders", "bills"] { _ = try await fixture.run("backup \(name) --name \(name)1 --wait=false") }
            #expect(try await fixture.run("backup list -o name") == "etcdbackup/bills1\netcdbackup/orders1\n")
            #expect(try await fixture.run("backup list ec/orders -o name") == "etcdbackup/orders1\n")
            _ = try await fixture.run("backup list order", .failure)
            _ = try await fixture.run("apply -f -", input: Sample.cluster("list"))
            #expect(try await fixture.run("backup list --name one --wait=false -o name") == "etcdbackup/one\n")
            #expect(try await fixture.run("backup list list -o name") == "etcdbackup/one\n")
            // Nothing reconciles here, so the command waits for its backup until it is cancelled.
            try await withThrowingTaskGroup(of: Void.self) { group in
                let session = fixture.session()
                group.addTask { _ = await session.run("backup list") }
                defer { group.cancelAll() }
                try await eventually("the cluster \"list\" is backed up", timeout: .seconds(60)) {
                    try await fixture.run("get backups -o name").contains("etcdbackup/list-")
                }
            }
        }
    }

    @Test("label and annotate set and remove keys, and replace a value only with --overwrite")
    func labels() async throws {
        try await with(clusters: ["orders", "bills"]) { fixture in
            #expect(try await fixture.run("label ec/orders team=shop env=test") == "etcdcluster/orders labeled\n")
            #expect(try await fixture.run("label orders team=shop") == "etcdcluster/orders unchanged\n")
            _ = try await fixture.run("label orders team=bank", .failure)
            _ = try await fixture.run("label clusters team=bank", .usage)
            _ = try await fixture.run("label clusters -l team=shop team=bank env- --overwrite")
            #expect(try await fixture.run("get ec -o jsonpath={.items[*].metadata.labels}") == #"{"team":"bank"}"#)
            #expect(try await fixture.run("annotate bills note=a=b -o jsonpath={.metadata.annotations.note}") == "a=b")
            #expect(try await fixture.run("get orders --show-labels").hasSuffix(" team=bank\n"))
            _ = try await fixture.run("delete clusters -l team=bank --wait=false")
            #expect(try await fixture.run("get ec -o name") == "etcdcluster/bills\n")
        }
    }

    @Test("create secret stores texts and files unchanged, and replaces no Secret")
    func secrets() async throws {
        try await with(clusters: []) { fixture in
            try writeTextFile(fixture.directory.file("ca.crt"), "pem\n")
            let line = "create secret generic s --from-literal a=x,y=z --from-file ca.crt --from-file b=-"
            #expect(try await fixture.run(line, input: "in") == "secret/s created\n")
            _ = try await fixture.run("create secret s --from-literal a=other", .failure)
            let data = try Value(json: try await fixture.run("get secret s -o jsonpath={.data}"))
            let texts = ["a", "ca.crt", "b"].map { Base64.decode(data[$0]?.string ?? "") }
            #expect(texts == ["x,y=z", "pem\n", "in"].map { Array($0.utf8) })
            let session = fixture.session()
            #expect(await session.run("create secret t --from-literal hunter2") == .usage)
            #expect(!session.errors.contains("hunter2"))
        }
    }

    @Test("kubeconfig -o json prints JSON and writes no file")
    func kubeconfig() async throws {
        try await with(clusters: []) { fixture in
            let config = try Value(json: try await fixture.run("kubeconfig --user bob -o json"))
            #expect(config["kind"] == "Config" && readTextFile(fixture.directory.file("json")) == nil)
            _ = try await fixture.run("kubeconfig --user eve -o name", .usage)
        }
    }

    @Test("The errors of a manifest are limited in number and length")
    func errorLimit() async {
        let fields = (0..<500).map { "field\($0): 1" } + ["deletionPolicy: \(String(repeating: "x", count: 100_000))"]
        for spec in [fields.joined(separator: "\n  "), fields[500]] {
            let session = TestSession()
            let manifest = Sample.cluster("a", spec: "version: 3.4.23\n  " + spec)
            #expect(await session.run("apply -f - --dry-run=client", input: manifest) == .failure)
            #expect(session.errors.utf8.count < 30_000 && session.errors.hasPrefix("error: stdin:"))
            #expect(session.errors.hasSuffix(" more lines are not shown\n") == (spec != fields[500]))
        }
    }

    @Test("The wait for a migration that is ready for its cut-over says so")
    func readyMigration() {
        let condition: Value = ["type": "Ready", "status": "False", "reason": "Ready", "message": "m"]
        let verdict = WaitGoal.condition("Ready", "True")
            .judge(["kind": "EtcdMigration", "status": ["conditions": [condition]]])
        #expect(!verdict.isMet && verdict.state.hasPrefix("it waits for its cut-over (m)"))
    }
}
