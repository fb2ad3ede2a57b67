import Glibc
import Model
import TestSupport

/// A new cluster from a backup, until it serves: the controller's way with all its proofs, and the stock one.
struct RestoreBenchmark {
    let options: BenchOptions
    let database: Database

    init(_ options: BenchOptions, _ database: Database) {
        self.options = options
        self.database = database
    }

    /// The directory of etcd and its tools.
    private var tools: String { options.etcd.directory ?? "/usr/bin" }

    /// Runs it and returns a table.
    func run() async throws -> String {
        let data = "\(options.directory)/restores"
        defer {
            endMembers(under: data)
            removeTree(data)
        }
        let saved = database.scratch("restored-from.db")
        _ = try await MeasuredCommand.etcdctl(database.endpoint, "snapshot", "save", saved)
            .run(in: database.etcd.scratchDirectory)
        defer { removeTree(saved) }
        let size = try Database.mebibytes(saved)
        let ports = try FreePort.range(of: 20)
        let arguments = ["--member-ports", "\(ports.lowerBound)-\(ports.upperBound)", "--etcd-dir", tools]
        let table = try await Controller.with(in: data, options, arguments: arguments) { controller in
            try await prepare(controller)
            let contest = Contest(
                unit: "MiB",
                contenders: [
                    ours(controller, "zstd", "Lodestone: fetched, proven, restored, proven fenced, serving", size),
                    ours(controller, "plain", "the same of a backup that is not compressed", size),
                    try await member(controller, size),
                    stock(saved, size),
                ])
            return try await contest.shortened(by: options).run(rounds: options.rounds, options).table
        }
        return
            "A backup of \(Text.fixed(size, 0)) MiB, \(Text.grouped(options.keys)) keys; members: \(options.members), "
            + "etcd \(options.etcd.number), on the same disk. CPU and memory of Lodestone's are those of the command that waits.\n\n\(table.text)"
    }

    /// Lets the controller back up the database in the forms that are restored.
    private func prepare(_ controller: Controller) async throws {
        try await controller.importSource([database.endpoint])
        let manifest = "\(options.directory)/restores.yaml"
        defer { removeTree(manifest) }
        let forms = options.isBrief ? ["zstd": "zstd"] : ["plain": "none", "zstd": "zstd"]
        let records = forms.map { name, compression in
            """
            ---
            apiVersion: lodestone.dev/v1alpha1
            kind: EtcdBackup
            metadata: {name: \(name)}
            spec: {clusterRef: {name: source}, compression: \(compression)}

            """
        }
        try writeTextFile(manifest, records.joined())
        try await controller.client(["apply", "-f", manifest])
        for name in forms.keys {
            try await controller.client(["wait", "eb/\(name)", "--for", "condition=Ready", "--timeout", "30m"])
        }
    }

    private func ours(
        _ controller: Controller, _ backup: String, _ name: String, _ size: Double
    ) -> Contest.Contender {
        Contest.Contender(name: name) { round in
            let copy = "\(backup)-\(round)"
            var usage = try await controller.client(
                [
                    "restore", copy, "--from-backup", backup, "--size", "\(options.members)", "--etcd-version",
                    options.etcd.number, "--without", "tls,backup",
                ])
            usage.work = size
            try await controller.client(["delete", "ec", copy, "--unprotect"])
            removeTree("\(controller.directory)/members/quarantine")
            return usage
        }
    }

    /// `lodestone restore member` from the compressed backup in its directory, and the start of etcd.
    private func member(_ controller: Controller, _ size: Double) async throws -> Contest.Contender {
        let backups = try await controller.records("eb")
        let location = backups.first { $0[path: "metadata", "name"] == "zstd" }?[path: "status", "location"]?.string
        return byHand(
            "`lodestone restore member` of the compressed backup, `etcd`, `etcdctl endpoint health`",
            #""$1" restore member --from "$2" --member "m$i""#, [options.lodestone, location ?? ""], size)
    }

    /// What a person does by hand: nothing is proven, and the members serve as soon as they run.
    private func stock(_ saved: String, _ size: Double) -> Contest.Contender {
        let tool = access("\(tools)/etcdutl", X_OK) == 0 ? "etcdutl" : "etcdctl"
        return byHand(
            "`\(tool) snapshot restore`, `etcd`, `etcdctl endpoint health`",
            #""$1" snapshot restore "$2" --name "m$i" --initial-advertise-peer-urls "${peers[i]}""#, [tool, saved], size
        )
    }

    /// Restores and starts the members in turn; `restore` finds `arguments` in `$1` and `$2`.
    private func byHand(_ name: String, _ restore: String, _ arguments: [String], _ size: Double) -> Contest.Contender {
        Contest.Contender(name: name) { round in
            let data = database.scratch("stock-\(round)")
            defer { removeTree(data) }
            let ports = try FreePort.next(options.members * 2).map { "\($0)" }
            var script = MeasuredCommand.script(
                """
                given=("$1" "$2") data=$3 PATH=$4:$PATH; shift 4; urls=() peers=() processes=()
                while [ $# -gt 0 ]; do urls+=(http://127.0.0.1:$1) peers+=(http://127.0.0.1:$2); shift 2; done
                set -- "${given[@]}"
                cluster=$(for i in "${!peers[@]}"; do printf 'm%s=%s,' "$i" "${peers[i]}"; done)
                trap 'kill -9 "${processes[@]}"' EXIT
                for i in "${!urls[@]}"; do
                    \(restore) --data-dir "$data/$i" --initial-cluster "${cluster%,}"
                    etcd --name "m$i" --data-dir "$data/$i" --listen-client-urls "${urls[i]}" \
                        --advertise-client-urls "${urls[i]}" --listen-peer-urls "${peers[i]}" \
                        --initial-advertise-peer-urls "${peers[i]}" --initial-cluster "${cluster%,}" \
                        --quota-backend-bytes 8589934592 --logger zap --log-outputs /dev/null &
                    processes+=($!)
                done
                for url in "${urls[@]}"; do
                    until etcdctl --endpoints "$url" endpoint health >/dev/null 2>&1; do sleep 0.02; done
                done
                """, arguments + [data, tools] + ports)
            script.work = size
            return try await script.run(in: database.etcd.scratchDirectory)
        }
    }
}
