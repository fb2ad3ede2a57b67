import EtcdSettings
import Testing

struct EditingTests {
    /// A text before and after an edit of one flag.
    typealias Row = (flag: String, value: String, before: String, after: String)

    static let state = "initial-cluster-state"
    static let list = "a=http://a:2,b=http://[::1]:2"

    static let environmentFiles: [Row] = [
        (
            state, "existing",
            "\u{FEFF}# é\r\n#ETCD_INITIAL_CLUSTER_STATE=new\r\n ETCD_INITIAL_CLUSTER_STATE = \"new\" \r\n",
            "\u{FEFF}# é\r\n#ETCD_INITIAL_CLUSTER_STATE=new\r\n ETCD_INITIAL_CLUSTER_STATE = \"existing\" \r\n"
        ),
        (
            "initial-cluster", list, "ETCD_INITIAL_CLUSTER=x,\\\ny,\\\nz\nA=1",
            "ETCD_INITIAL_CLUSTER=a=http://a:2,\\\nb=http://[::1]:2\nA=1"
        ),
        ("initial-cluster", "a", "ETCD_INITIAL_CLUSTER='x,\n  y'\n", "ETCD_INITIAL_CLUSTER='a'\n"),
        ("name", "b", "ETCD_NAME=x\nETCD_NAME=a", "ETCD_NAME=x\nETCD_NAME=b"),
        ("name", "b", "ETCD_NAME=\"\"", "ETCD_NAME=\"b\""),
        ("name", "b", "\u{FEFF}ETCD_NAME=a", "ETCD_NAME=b"),
        ("name", "b", "ETCD_NAME=\n", "ETCD_NAME=b\n"),
        ("name", "b c;é", "ETCD_NAME=a\n", "ETCD_NAME='b c;é'\n"),
        ("name", "b", "A=1\nETCD_NAME=a # why\n", "A=1\n# why\nETCD_NAME=b\n"),
        ("name", "b", "ETCD_NAME=\"a\" # why\n", "# why\nETCD_NAME=\"b\" \n"),
        ("discovery-srv", "", "ETCD_DISCOVERY_SRV=\"a\"\n", "ETCD_DISCOVERY_SRV=\"\"\n"),
        ("max-wals", "5", "# why\r\nA=1", "# why\r\nA=1\r\nETCD_MAX_WALS=5\r\n"),
        ("debug", "false", "DAEMON_ARGS=\"--debug --name a\"", "DAEMON_ARGS=\"--debug=false --name a\""),
    ]

    @Test("In a file of variables, only the value changes", arguments: environmentFiles)
    func environmentFile(row: Row) throws {
        #expect(
            try Machine(Machine.variables, row.before).texts(after: [row.flag: row.value]) == [
                Machine.variables: row.after
            ])
    }

    static let units: [Row] = [
        (
            state, "existing", "ExecStart=etcd --initial-cluster-state \\\n# why\n  new \\\n  --debug",
            "ExecStart=etcd --initial-cluster-state \\\n# why\n  existing \\\n  --debug"
        ),
        (
            "name", "b", "ExecStartPre=echo --name=a\nExecStart=etcd -name='a'",
            "ExecStartPre=echo --name=a\nExecStart=etcd -name='b'"
        ),
        ("name", "b c%n", "ExecStart=etcd --name=%H", "ExecStart=etcd --name='b c%%n'"),
        ("name", "b", "ExecStart=etcd --name ${NONE}", "ExecStart=etcd --name b"),
        ("discovery", "", "ExecStart=etcd --discovery a --debug", "ExecStart=etcd --discovery '' --debug"),
        ("debug", "false", "ExecStart=etcd --debug\\\n --name a", "ExecStart=etcd --debug=false\\\n --name a"),
        ("debug", "false", "ExecStart=etcd --debug true --name a", "ExecStart=etcd --debug=false --name a"),
        (
            "name", "b", "Environment=\"ETCD_NAME=a\" A=1\nExecStart=etcd",
            "Environment=\"ETCD_NAME=b\" A=1\nExecStart=etcd"
        ),
        ("name", "b", "Environment=N=a\nExecStart=etcd --name ${N}", "Environment=N=b\nExecStart=etcd --name ${N}"),
        (
            "name", "b", "Environment=N=a\nExecStart=etcd --name ${N} --data-dir=/${N}",
            "Environment=N=a\nExecStart=etcd --name b --data-dir=/${N}"
        ),
        (
            "initial-cluster", list, "Environment=N=a\nExecStart=etcd --initial-cluster ${N}=http://${N}:2 --debug",
            "Environment=N=a\nExecStart=etcd --initial-cluster \(list) --debug"
        ),
        (
            "name", "b", "Environment=ETCD_NAME=a\nExecStart=/bin/bash -c \"etcd --name=\\\"${ETCD_NAME}\\\"\"",
            "Environment=ETCD_NAME=b\nExecStart=/bin/bash -c \"etcd --name=\\\"${ETCD_NAME}\\\"\""
        ),
        ("name", "b;c", "ExecStart=/bin/sh -c \"etcd --name=a\"", "ExecStart=/bin/sh -c \"etcd --name='b;c'\""),
    ]

    @Test("In a unit, only the value changes", arguments: units)
    func unit(row: Row) throws {
        let machine = Machine(Machine.unit, "[Service]\n\(row.before)")
        #expect(try machine.texts(after: [row.flag: row.value]) == [Machine.unit: "[Service]\n\(row.after)"])
    }

    static let configurations: [Row] = [
        (state, "existing", "# é\r\n\(state):   new # why\r\n", "# é\r\n\(state):   existing # why\r\n"),
        (state, "existing", "\(state): x\n'\(state)': 'new'", "\(state): x\n'\(state)': 'existing'"),
        (state, "existing", "\(state): # why\nname: a", "\(state): existing # why\nname: a"),
        ("force-new-cluster", "false", "force-new-cluster: yes # why", "force-new-cluster: false # why"),
        ("quota-backend-bytes", "9", "quota-backend-bytes: '0'", "quota-backend-bytes: 9"),
        ("quota-backend-bytes", "9", "name: a\r\n# why", "name: a\r\n# why\r\nquota-backend-bytes: 9\r\n"),
        ("name", "10", "name: a", "name: '10'"),
        ("discovery", "", "discovery: a # why", "discovery: '' # why"),
        (
            "initial-cluster", list, "initial-cluster: >- # why\n  x,\n  y\n\nname: a",
            "initial-cluster: >- # why\n  \(list)\n\nname: a"
        ),
        ("initial-cluster", list, "initial-cluster: \"x,\\\n  y\" # why", "initial-cluster: \"\(list)\" # why"),
        ("name", "b", "name: &n a\ndata-dir: /d", "name: &n b\ndata-dir: /d"),
        ("name", "b", "data-dir: &n a\nname: *n", "data-dir: &n a\nname: b"),
        ("name", "b", "---\n  debug: true\n...\n", "---\n  name: b\n  debug: true\n...\n"),
        ("name", "b", "{\n  \"debug\": true\n}\n", "{\n  \"name\": \"b\",\n  \"debug\": true\n}\n"),
        ("debug", "false", "{\"debug\":true}", "{\"debug\":false}"),
        (
            "discovery-endpoints", "", "discovery-config:\n  client:\n    endpoints:\n    - a\n# why\n",
            "discovery-config:\n  client:\n    endpoints:\n      []\n# why\n"
        ),
    ]

    @Test("In a configuration file, only the value changes, and it keeps its type", arguments: configurations)
    func configuration(row: Row) throws {
        let machine = Machine(Machine.configuration, row.before)
        #expect(try machine.texts(after: [row.flag: row.value]) == [Machine.configuration: row.after])
    }

    static let containers: [Row] = [
        ("name", "b", "command:\n    - etcd\n    - --name=a # why\n", "command:\n    - etcd\n    - --name=b # why\n"),
        (
            "name", "b", "command:\n    - etcd\n    - --name\n    - 'a'\n",
            "command:\n    - etcd\n    - --name\n    - 'b'\n"
        ),
        (
            "debug", "false", "command:\n    - etcd\n    - \"--debug\"\n",
            "command:\n    - etcd\n    - \"--debug=false\"\n"
        ),
        ("debug", "false", "args:\n    - --debug\n    - 'true'\n    - -x", "args:\n    - --debug=false\n    - -x"),
        (
            "name", "b", "command:\n    - etcd # why\n    image: i\n",
            "command:\n    - etcd # why\n    - --name=b\n    image: i\n"
        ),
        ("name", "b", "args:\r    - --debug\r", "args:\r    - --debug\n    - --name=b\r"),
        ("name", "b", "command: [\"etcd\"] # why", "command: [\"etcd\", \"--name=b\"] # why"),
        (
            "initial-cluster", list, "command: [etcd, --initial-cluster=x]",
            "command: [etcd, '--initial-cluster=\(list)']"
        ),
        (
            "debug", "false", "env:\n    - {name: ETCD_DEBUG, value: t}",
            "env:\n    - {name: ETCD_DEBUG, value: 'false'}"
        ),
        (
            "name", "b", "command:\n    - sh\n    - -c\n    - |\n      # why\n      exec etcd \\\n        --name a\n",
            "command:\n    - sh\n    - -c\n    - |\n      # why\n      exec etcd \\\n        --name b\n"
        ),
        ("name", "b", "command: [sh, -c, 'exec etcd >/log']", "command: [sh, -c, 'exec etcd --name=b >/log']"),
    ]

    @Test("In the manifest of a Pod, only the value changes", arguments: containers)
    func container(row: Row) throws {
        let head = "# é\nspec:\n  containers:\n  - "
        let machine = Machine(Machine.manifest, head + row.before)
        #expect(try machine.texts(after: [row.flag: row.value]) == [Machine.manifest: head + row.after])
    }

    @Test("A variable of a package's unit is overridden, and a shared file of variables stays")
    func additions() throws {
        let unit =
            "[Service]\nEnvironment=ETCD_NAME=%H\nEnvironmentFile=-/etc/default/%p\nEnvironmentFile=/etc/proxy\nExecStart=etcd"
        let wanted = ["name": "b", "max-wals": "5"]
        #expect(
            try Machine([Machine.packagedUnit: unit, "/etc/proxy": "A=1"]).texts(after: wanted)
                == [Machine.dropIn: "[Service]\nEnvironment=ETCD_MAX_WALS=5\nEnvironment=ETCD_NAME=b\n"])
        #expect(
            try Machine([Machine.packagedUnit: unit, "/etc/proxy": "A=1", Machine.variables: "# a\n"]).texts(
                after: wanted)
                == [Machine.variables: "# a\nETCD_MAX_WALS=5\nETCD_NAME=b\n"])
    }

    @Test("No file changes if etcd already gets the values")
    func unchanged() throws {
        let machine = Machine(Machine.variables, "ETCD_DEBUG=0\nETCD_MAX_WALS=0x10")
        let wanted = ["debug": "false", "max-wals": "16", "force-new-cluster": "false", "discovery": ""]
        #expect(machine.flags?.values.count == 2)
        #expect(try machine.edited(wanted).isEmpty)
    }

    @Test("A file keeps bytes that are not UTF-8")
    func encodings() throws {
        var latin = Machine(Machine.variables, "")
        let comment: [UInt8] = [35, 0xE9, 10]
        latin.files[Machine.variables] = comment + Array("ETCD_NAME=a".utf8)
        #expect(try latin.edited(["name": "b"]) == [Machine.variables: comment + Array("ETCD_NAME=b".utf8)])
    }

    @Test(
        "A value that could become a command is refused",
        arguments: ["$(id)", "`id`", "a\nExecStart=/bin/false", "a\\"])
    func harmful(value: String) {
        let error = #expect(throws: FlagEdit.Refusal.self) {
            try Machine(Machine.variables, "ETCD_NAME=a").edited(["name": value])
        }
        #expect(error?.cause == .value)
    }

    @Test("An edit that would change another flag is refused")
    func shared() {
        let error = #expect(throws: FlagEdit.Refusal.self) {
            try Machine(Machine.configuration, "name: &n a\ndata-dir: *n").edited(["name": "b"])
        }
        #expect(error?.flag == "name" && error?.cause == .layout)
    }
}
