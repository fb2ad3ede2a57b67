import Glibc
import Model
import TestSupport
import Testing

/// A member that starts empty has its former cluster ID, like a second cluster with the same set-up.
@Suite(.timeLimit(.minutes(10)))
struct TwinImportTests {
    @Test("A new import of the same cluster continues its folder, and another cluster with its ID is refused")
    func twin() async throws {
        try await withRealEtcd { etcd in
            try await ControllerFixture.run { controller, _ in
                func run(_ place: String) async throws -> ChildProcess.Output {
                    try await ChildProcess.run(
                        ControllerFixture.executable,
                        [
                            "import", "shop", "--drill=false", "--endpoints", etcd.endpoints[0], "--storage-path",
                            place, "--encrypt=false",
                        ],
                        environment: ["LODESTONE_KUBECONFIG": "\(controller.data)/kubeconfig"], timeout: .seconds(180))
                }
                let vault = controller.file("vault")
                for value in ["1", "2"] {
                    try await etcd.etcdctl("put", "a", value)
                    let same = try await run(vault)
                    #expect(same.status == 0, "\(same.errors)")
                    try await controller.succeed("delete", "ec", "shop", "--yes")
                }
                let folder =
                    "\(vault)/default/shop/\(try #require(directoryEntries("\(vault)/default/shop").first { $0 != "_trial" }))"
                let before = directoryEntries(folder).sorted()

                let directory = etcd.members[0].dataDirectory
                try await etcd.stop(0)
                rename(directory, "\(directory)-former")
                try await etcd.restart(0)
                for value in ["7", "8", "9"] { try await etcd.etcdctl("put", "a", value) }
                let refused = try await run(vault)
                #expect(
                    refused.status == 1 && refused.errors.contains("belongs to another cluster"), "\(refused.errors)")
                #expect(refused.errors.contains("--to \(vault)/site-"), "\(refused.errors)")
                #expect(directoryEntries(folder).sorted() == before)
                let apart = try await run("\(vault)/site-2")
                #expect(apart.status == 0, "\(apart.errors)")
            }
        }
    }
}
