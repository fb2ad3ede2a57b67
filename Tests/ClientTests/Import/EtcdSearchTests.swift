import Crypto
import Model
import System
import TestSupport
import Testing

@testable import Client
@testable import Diagnosis
@testable import NodeReading

/// Each machine is a directory, so nothing here sees a real process; the recipe for Patroni in `ManualTests` does.
struct EtcdSearchTests {
    private typealias Texts = [String: String]

    private static let unit = "/etc/systemd/system/etcd.service"
    private static let debian = [
        "/lib/systemd/system/etcd.service": """
        [Service]
        Environment=DAEMON_ARGS=
        Environment=ETCD_DATA_DIR=/var/lib/etcd/default
        EnvironmentFile=-/etc/default/%p
        #ExecStart=/bin/false
        ExecStart=/usr/bin/etcd $DAEMON_ARGS
        """
    ]

    private static func defaults(_ text: String) -> Texts { ["/etc/default/etcd": text] }

    /// The files of a process; without `variables`, its environment cannot be read.
    private static func process(
        _ id: Int, _ line: String, variables: String? = "", user: Int = 0, group: String = "", inner: String = ""
    ) -> Texts {
        func words(_ text: String) -> String { text.split(separator: " ").map { "\($0)\0" }.joined() }
        var texts = [
            "/proc/\(id)/cmdline": words(line), "/proc/\(id)/status": "Uid:\t\(user)\t0\nNSpid:\t\(id)\t\(inner)\n",
            "/proc/\(id)/cgroup": "0::/\(group)\n",
        ]
        texts["/proc/\(id)/environ"] = variables.map(words)
        return texts
    }

    /// The data directory and the options, or the error.
    private func search(_ texts: [Texts]) throws -> String {
        let root = try TemporaryDirectory("machine", holdsMembers: false)
        for (path, text) in texts.joined() {
            try File.makeDirectory(File.parent(root.path + path))
            try File.append(Array(text.utf8), to: root.path + path)
        }
        do {
            guard let etcd = try NodeMembers(on: NodeFiles(root: root.path), users: [1000]).choose(nil)?.access else {
                return "none"
            }
            return "\(etcd.dataDirectory ?? "") \(etcd.options.line)".replacing(root.path, with: "")
        } catch {
            return error.description.replacing(root.path, with: "")
        }
    }

    @Test("The files of a service are read as systemd and etcd read them")
    func service() throws {
        #expect(try search([]) == "none")
        #expect(try search([Self.debian]) == "/var/lib/etcd/default --endpoints http://localhost:2379")
        #expect(try search([Self.debian, [Self.unit: ""]]) == "none")
        #expect(
            try search([[Self.unit: "[Service]\nExecStart=/bin/docker run example/etcd"]]).contains("or a container"))
        let variants: [Texts] = [
            Self.defaults(
                "\u{FEFF}ETCD_DATA_DIR = '/d/'\r\n#ETCD_DATA_DIR=/x\r\nETCD_ADVERTISE_CLIENT_URLS=http://a:1 "),
            Self.defaults("DAEMON_ARGS=\"--data-dir /d\n  --advertise-client-urls\\\n unix://s,http://a:1\""),
            [
                Self.unit: "[Service]\nEnvironment=\"H=a\" P=1\nExecStart=-/opt/etcd \\\n# why\n --data-dir /d \\\n"
                    + " --advertise-client-urls=http://${H}:${P}"
            ],
            [
                "\(Self.unit).d/a.conf":
                    "[Service]\nExecStart=\nExecStart=/bin/sh -c \"N=$(nproc) etcd --config-file c\"",
                "\(Self.unit).d/b.conf~": "[Service]\nExecStart=/bin/false",
                "/c": "data-dir: /d\nadvertise-client-urls: http://a:1",
            ],
        ]
        for texts in variants { #expect(try search([Self.debian, texts]) == "/d --endpoints http://a:1", "\(texts)") }
    }

    @Test("A process comes before the files, and neither proxies nor the members of Lodestone count")
    func running() throws {
        let others = [
            Self.debian, Self.defaults("ETCD_DATA_DIR=/edited"), Self.process(2, "etcd grpc-proxy start"),
            Self.process(3, "etcd", variables: "LODESTONE_MANAGED=1"), Self.process(4, "etcdctl --debug"),
            Self.process(5, "etcd", variables: nil, group: "system.slice/lodestone.service"),
        ]
        let own = Self.process(9, "/opt/etcd --name m", variables: "ETCD_ADVERTISE_CLIENT_URLS=http://a:1", user: 1000)
        #expect(try search(others + [own]) == "/m.etcd --endpoints http://a:1")
        let closed = Self.process(9, "etcd", variables: nil, user: 1001, group: "system.slice/etcd.service")
        #expect(try search(others + [closed]) == "/edited --endpoints http://localhost:2379")
    }

    @Test("Where the search would have to guess, it says what to type")
    func refusals() throws {
        let second = Self.process(8, "etcd --advertise-client-urls http://b:1")
        let cases: [([Texts], String)] = [
            ([Self.process(7, "etcd"), second], "http://b:1 (process 8) has its data in"),
            ([Self.process(7, "etcd", inner: "1")], "runs in a container"),
            ([Self.process(7, "etcd", user: 1001, group: "user.slice/etcd.service")], "belongs to another user"),
            ([Self.process(7, "etcd", user: 33)], "belongs to another user"),
            ([Self.process(7, "etcd"), ["/proc/7/root/etcd": ""]], "runs in a container"),
            ([Self.process(7, "etcd", variables: nil)], "with sudo"),
            ([Self.process(7, "etcd --config-file /gone")], "/gone, which does not exist"),

        ]
        for (texts, advice) in cases { #expect(try search([Self.debian] + texts).contains(advice)) }
    }

    @Test("The CA is the one that signed the member's certificate, and the client's is one that the member trusts")
    func certificates() throws {
        let day = Duration.seconds(86400)
        let servers = try CertificateAuthority(commonName: "servers", lifetime: day)
        let clients = try CertificateAuthority(commonName: "clients", lifetime: day)
        let files = [
            "/t/ca.crt": servers.certificatePEM, "/t/clients.crt": clients.certificatePEM, "/t/client.key": "",
            "/t/s.crt": try servers.issueServerCertificate(commonName: "s", hosts: ["a"], lifetime: day).certificatePEM,
            "/t/client.crt": try clients.issueClientCertificate(commonName: "c", lifetime: day).certificatePEM,
        ]
        let line =
            "etcd --data-dir /d --advertise-client-urls http://a:1,https://a:2 --cert-file /t/s.crt --key-file /t/s.key"
        for (flag, client) in [
            ("", ""), ("--trusted-ca-file /t/ca.crt", " --cert /t/s.crt --key /t/s.key"),
            ("--trusted-ca-file /t/clients.crt", " --cert /t/client.crt --key /t/client.key"),
        ] {
            let found = try search([files, Self.process(7, "\(line) \(flag)")])
            #expect(found == "/d --endpoints https://a:2 --cacert /t/ca.crt\(client)")
        }
        // Only the user of the test can read the key.
        let limited = Self.process(7, "\(line) --trusted-ca-file /t/clients.crt", user: 54321)
        let found = try search([files, limited, ["/etc/passwd": "etcd:x:54321:1::/:"]])
        #expect(found == "/d --endpoints https://a:2 --cacert /t/ca.crt")
    }

    @Test(
        "check reports a dead member beside a living one, and import asks which one is meant", .timeLimit(.minutes(5)))
    func several() async throws {
        try await withRealEtcd { etcd in
            try await withTemporaryDirectory { root in
                try File.makeDirectory("\(root)/etc/systemd/system")
                for (name, url) in [("alive", etcd.endpoints[0]), ("dead", "http://127.0.0.1:1")] {
                    try writeTextFile(
                        "\(root)/etc/systemd/system/\(name).service",
                        "[Service]\nExecStart=etcd --name \(name) --advertise-client-urls \(url) --initial-advertise-peer-urls \(url)"
                    )
                }
                let check = "check --only health --fail-on critical"
                for (line, code, text) in [
                    ("\(check) --timeout 3s", .unreachable, "Member dead (dead.service)"),
                    ("\(check) --member alive.service", .success, etcd.endpoints[0]),
                    ("import a --dry-run", .usage, "`lodestone import a --dry-run --member dead`"),
                    ("\(check) --member=other", .usage, "`lodestone \(check) --member alive`"),
                ] as [(String, ExitCode, String)] {
                    let test = TestSession()
                    var session = test.session()
                    session.machine = NodeFiles(root: root)
                    let ended = await Program().run(line.split(separator: " ").map(String.init), in: session)
                    #expect(ended == code && (test.output + test.errors).contains(text), "\(test.output)\(test.errors)")
                }
            }
        }
    }

    @Test("A session that a test makes does not search the machine that runs the tests")
    func isolation() { #expect(TestSession().session().machine == nil) }

    @Test("check uses a published port, and import names the option for it", .timeLimit(.minutes(5)))
    func compose() async throws {
        try await withRealEtcd(extraArguments: ["--advertise-client-urls", "http://127.0.0.1:1"]) { etcd in
            for command in ["check --only health --fail-on critical", "import a --dry-run"] {
                let session = TestSession()
                #expect(
                    await session.run("\(command) --endpoints \(etcd.endpoints[0])") == .success, "\(session.output)")
                #expect(session.errors.contains("http://127.0.0.1:1=\(etcd.endpoints[0])"))
            }
        }
    }
}
