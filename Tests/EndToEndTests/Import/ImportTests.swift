import Glibc
import Model
import TestSupport
import Testing

@Suite(.timeLimit(.minutes(10)))
struct ImportTests {
    @Test(
        "An import with etcdctl's variables leaves nothing when refused, is undone after a failure, and keeps its cluster"
    )
    func repeated() async throws {
        try await withRealEtcd { etcd in
            for line in ["put a 1", "user add root:secret", "auth enable"] {
                let result = try await ChildProcess.run(
                    "\(etcd.version.directory ?? "")/etcdctl",
                    ["--endpoints", etcd.endpoints[0]] + line.split(separator: " ").map(String.init))
                try #require(result.status == 0, "\(result.errors)")
            }
            try await ControllerFixture.run { controller, _ in
                func run(_ options: String..., user: String = "root:secret") async throws -> ChildProcess.Output {
                    try await ChildProcess.run(
                        ControllerFixture.executable, ["import", "shop", "--drill=false"] + options,
                        environment: [
                            "LODESTONE_KUBECONFIG": "\(controller.data)/kubeconfig", "ETCDCTL_USER": user,
                            "ETCDCTL_ENDPOINTS": etcd.endpoints[0],
                        ], timeout: .seconds(180))
                }
                let wrong = try await run(user: "root:wrong")
                #expect(wrong.status != 0 && wrong.errors.contains("nothing was changed"), "\(wrong.errors)")
                let invalid = try await run("--storage-path", "relative")
                #expect(invalid.status == 1 && invalid.errors.contains("must be an absolute path"), "\(invalid.errors)")
                let printed = try await run("--dry-run").output
                #expect(try await controller.records(Secret.self).isEmpty)

                try writeTextFile(controller.file("file"), "")
                let failed = try await run("--storage-path", controller.file("file/backups"), "--encrypt=false")
                #expect(failed.status == 1 && failed.errors.contains("cannot use the storage"), "\(failed.errors)")
                #expect(try await controller.records(Secret.self).isEmpty)
                #expect(try await controller.records(EtcdCluster.self).isEmpty)

                // The storage passes its trial, and the backup then fails for its key.
                try await controller.succeed("create", "secret", "short", "--from-literal", "current=none")
                let undone = try await run("--encryption-secret", "short")
                #expect(undone.status == 1 && undone.errors.contains("the import was undone"), "\(undone.errors)")
                #expect(try await controller.records(Secret.self).map(\.metadata.name) == ["short"])

                let done = try await run("--storage-path", controller.file("backups"), "--encrypt=false")
                #expect(done.status == 0, "\(done.errors)")
                #expect(done.output.contains("secret/shop-import created\netcdcluster/shop created\n"))
                #expect(done.output.contains("backups are not encrypted"), "\(done.output)")
                #expect(done.output.contains("holds revision 2: \(controller.file("backups"))"), "\(done.output)")
                #expect(!(done.output + done.errors).contains("root:secret"))
                let spec = try await controller.record(EtcdCluster.self, "shop")?.spec

                let worse = try await run("--encryption-secret", "short", "--defragment")
                #expect(worse.status == 1 && worse.errors.contains("etcdcluster/shop is as it was"), "\(worse.errors)")
                try await withRealEtcd { other in
                    let refused = try await run("--endpoints", other.endpoints[0], user: "")
                    #expect(
                        refused.status == 1 && refused.errors.contains("is for the etcd cluster"), "\(refused.errors)")
                }
                let again = try await run("-o", "json")
                #expect(again.errors.contains("etcdcluster/shop unchanged"), "\(again.errors)")
                #expect(try Value(json: again.output)["clusters"]?.array?.count == 1)
                #expect(try await controller.record(EtcdCluster.self, "shop")?.spec == spec)

                let applied = try await controller.apply(printed.replacing("shop", with: "copy"))
                #expect(applied.status == 0, "\(applied.errors)")
                try await controller.wait(for: EtcdCluster.self, "copy", until: "has a backup") {
                    $0.status.backup?.lastSuccessTime != nil
                }
            }
        }
    }
}
