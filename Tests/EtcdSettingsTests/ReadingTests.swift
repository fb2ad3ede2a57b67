import EtcdSettings
import Testing

struct ReadingTests {
    typealias Row = (text: String, flags: [String: String]?)

    static let commandLines: [Row] = [
        ("--name a -data-dir=/d --name=b", ["name": "b", "data-dir": "/d"]),
        ("--force-new-cluster --name a", ["force-new-cluster": "true", "name": "a"]),
        ("--force-new-cluster false", ["force-new-cluster": "true"]),
        (
            "--force-new-cluster=T --pre-vote=1 --debug=False",
            ["force-new-cluster": "true", "pre-vote": "true", "debug": "false"]
        ),
        ("--force-new-cluster=yes", ["force-new-cluster": "yes"]),
        ("--experimental-initial-corrupt-check=0", ["experimental-initial-corrupt-check": "false"]),
        ("--initial-cluster-token --force-new-cluster", ["initial-cluster-token": "--force-new-cluster"]),
        ("--later --other -1 --last", ["later": "true", "other": "-1", "last": "true"]),
        (
            "--max-txn-ops=0x10 --max-wals=010 --snapshot-count=1_000 --name=010",
            ["max-txn-ops": "16", "max-wals": "8", "snapshot-count": "1000", "name": "010"]
        ),
        ("--name= -- --data-dir=/d", [:]),
    ]

    @Test("A command line is read as Go's package flag reads it", arguments: commandLines)
    func commandLine(row: Row) {
        #expect(
            EtcdStart(commandLine: ["etcd"] + row.text.split(separator: " ").map(String.init)).flags.values == row.flags
        )
    }

    @Test("The command line comes before the variables, and only names in capitals count")
    func variables() {
        let list = ["ETCD_NAME=a", "ETCD_DATA_DIR=/a=b ", "ETCD_DATA_DIR=/c", "ETCD_debug=1", "ETCD_VERSION=3", "X"]
        let start = EtcdStart(commandLine: ["etcd", "--name=b"], variables: EtcdStart.variables(in: list))
        #expect(start.flags.values == ["name": "b", "data-dir": "/a=b "])
    }

    static let environmentFiles: [Row] = [
        ("\u{FEFF}  ETCD_NAME = a b \r\n;ETCD_NAME=x\r\n#ETCD_NAME=y", ["name": "a b"]),
        ("ETCD_NAME=a,\\\nb,\\\n c\nETCD_DEBUG=t", ["name": "a,b, c", "debug": "true"]),
        ("ETCD_NAME=\"a,\\\nb\n#c\"", ["name": "a,b\n#c"]),
        ("ETCD_NAME=a,\\\r\nb", ["name": "a,"]),
        (#"ETCD_NAME='a\b' "c\"\d" e"f""#, ["name": #"a\bc"\de"f""#]),
        ("ETCD_NAME=a # why\nETCD_DATA_DIR=\"/d\" # why", ["name": "a # why", "data-dir": "/d# why"]),
        ("export ETCD_NAME=a\nETCD_DEBUG\nETCD_DATA_DIR=/${X}", ["data-dir": "/${X}"]),
        ("ETCD_NAME=a\nETCD_NAME=\"\"", [:]),
        ("DAEMON_ARGS=\"--name 'a b'\n  --debug\"", ["name": "a b", "debug": "true"]),
    ]

    @Test("A file of variables is read as systemd reads it", arguments: environmentFiles)
    func environmentFile(row: Row) { #expect(Machine(Machine.variables, row.text).flags?.values == row.flags) }

    static let units: [Row] = [
        ("ExecStart=-/bin/etcd \\\r\n# why \\\n; why\n  --name \"a b\" \\\n\n--debug=1", ["name": "a b"]),
        ("ExecStart=/bin/etcd --name=a \\\\\n--debug=1", ["name": "a"]),
        (
            "ExecStart=/bin/false\nExecStart=\nExecStart = etcd --name=%l-%p-%%-\\x41\\101\\q",
            ["name": "cp1-etcd-%-AA\\q"]
        ),
        ("Environment=ETCD_NAME=\"a b\" 'ETCD_DEBUG=1' # why\nExecStart=etcd", ["name": "a b", "debug": "true"]),
        ("Environment=ETCD_NAME=a ETCD_DATA_DIR=b\\ c ETCD_DEBUG=1\nExecStart=etcd", ["name": "a"]),
        ("Environment=ETCD_NAME=a \"ETCD_DEBUG=1\nExecStart=etcd", ["name": "a"]),
        ("Environment=ETCD_NAME=a\nEnvironment=\nExecStart=etcd\n[Install]\nEnvironment=ETCD_DEBUG=1", [:]),
        ("Environment=ETCD_NAME=a ETCD_DEBUG=1\nUnsetEnvironment=ETCD_DEBUG\nExecStart=etcd", ["name": "a"]),
        (
            "Environment=\"A=a b\"\nExecStart=etcd $NONE --name ${A}${NONE} --data-dir=/$A$$",
            ["name": "a b", "data-dir": "/$A$"]
        ),
        ("Environment=A=a\nExecStart=:@/bin/etcd --other --name=${A}", ["name": "${A}"]),
        ("ExecStart=/usr/bin/ionice -c2 -n 0 /usr/bin/env ETCD_NAME=a /bin/etcd", ["name": "a"]),
        (
            "Environment=\"N=a b\"\nExecStart=/bin/bash -c \"GOMAXPROCS=$(nproc --all) /bin/etcd --name=\\\"${N}\\\"\"",
            ["name": "a b"]
        ),
        (
            "Environment=A=--debug\nExecStart=/bin/sh -ec 'mkdir /d && exec etcd $A --name=${B:-b} >>/log 2>&1 # why'",
            ["name": "b", "debug": "true"]
        ),
        ("ExecStart=/bin/sh -c '. /etc/settings; exec etcd'", nil),
        ("ExecStart=/usr/bin/docker run --name etcd example/etcd", nil),
        ("ExecStart=/usr/bin/env docker run example/etcd", nil),
    ]

    @Test("A unit is read as systemd reads it", arguments: units)
    func unit(row: Row) { #expect(Machine(Machine.unit, "[Service]\n\(row.text)").flags?.values == row.flags) }

    static let configurations: [Row] = [
        ("max-request-bytes: 8388608 # 8 MiB\r\nname: 'a # b'", ["max-request-bytes": "8388608", "name": "a # b"]),
        (
            "quota-backend-bytes: 8e9\nmax-txn-ops: 1_000\nmax-wals: 010\nauto-compaction-retention: 1",
            [
                "quota-backend-bytes": "8000000000", "max-txn-ops": "1000", "max-wals": "8",
                "auto-compaction-retention": "1",
            ]
        ),
        ("grpc-keepalive-min-time: 1500000000", ["grpc-keepalive-min-time": "1s500ms"]),
        (
            "force-new-cluster: yes\npre-vote: Off\nwal-dir:\ncors: ~",
            ["force-new-cluster": "true", "pre-vote": "false"]
        ),
        ("name: a\nname: b\n---\nname: c", ["name": "b"]),
        ("log-outputs:\n- stderr\n- /log\ndata-dir: >\n  /d\n", ["log-outputs": "stderr,/log", "data-dir": "/d"]),
        (
            "cert-file: /ignored\nclient-transport-security: &t\n  key-file: /k\npeer-transport-security:\n  <<: *t\n  auto-tls: true",
            ["key-file": "/k", "peer-key-file": "/k", "peer-auto-tls": "true"]
        ),
        ("{\n\t\"name\": \"a\",\n\t\"max-wals\": 5\n}", ["name": "a", "max-wals": "5"]),
        ("# nothing", [:]),
        ("name: [", nil),
        ("ETCD_NAME=a", nil),
    ]

    @Test("A configuration file is read as etcd reads it", arguments: configurations)
    func configuration(row: Row) { #expect(Machine(Machine.configuration, row.text).flags?.values == row.flags) }

    static let containers: [Row] = [
        ("{command: [etcd, --name, a], args: [--debug=T]}", ["name": "a", "debug": "true"]),
        ("{args: ['--name=$(A)$(B)$$(A)'], env: [{name: A, value: a}]}", ["name": "a$(B)$(A)"]),
        ("{command: [sh, -c, 'exec etcd --name=$A'], env: [{name: A, value: a}]}", ["name": "a"]),
        ("{env: [{name: ETCD_NAME, value: a}]}", ["name": "a"]),
    ]

    @Test("A container is read as the kubelet starts it", arguments: containers)
    func container(row: Row) {
        #expect(Machine(Machine.manifest, "spec: {containers: [\(row.text)]}").flags?.values == row.flags)
    }
}
