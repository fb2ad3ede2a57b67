import Model
import System
import TestSupport
import Testing

@testable import Archive

struct KnownDirectoriesTests {
    private let directory: TemporaryDirectory
    private var vault: String { directory.file("mnt/vault") }

    init() throws { directory = try TemporaryDirectory("mount") }

    /// Each call stands for another start of the controller.
    private func storage() throws -> any BackupStorage {
        try DirectoryStorage(path: vault + "/").guarded(by: KnownDirectories(in: directory.file("data")))
    }

    private func store(_ names: String...) async throws {
        try await FormWriter.store(
            [1], as: try ObjectKey(["default", "orders", "7"] + names), in: try storage(), form: StoredForm())
    }

    @Test(
        "Nothing is written below a missing mount, and all continues when it returns",
        arguments: ["mnt", "mnt/vault", "mnt/vault/default/orders"])
    func missingMount(point: String) async throws {
        try await store("first")
        try File.move(directory.file(point), to: directory.file("away"))
        try File.makeDirectory(directory.file(point))
        let error = await #expect(throws: ArchiveError.self) { try await store("second") }
        #expect(error?.isRetryable == false && error?.remedy.contains("touch \(vault)/lodestone-storage.txt") == true)
        #expect(try File.names(in: directory.file(point)) == [])
        try File.rename(directory.file("away"), to: directory.file(point))
        try await store("second")
        #expect(try await storage().list(below: try ObjectKey([])).map(\.key.components.last) == ["first", "second"])
    }

    @Test("A reader finds a vanished directory unavailable and not empty, and needs no mark beside the objects")
    func reading() async throws {
        var reader = StateReader(of: "orders", namespace: "default", in: try storage(), trust: StorageTrust(keys: nil))
        let wish = StateWish(PastPoint())
        try await reader.list(for: wish)
        try await store("20270101000000", "snapshot.db")
        try File.removeTree(vault + "/lodestone-storage.txt")
        try await reader.list(for: wish)
        try File.removeTree(vault)
        let error = await #expect(throws: ArchiveError.self) { try await reader.list(for: wish) }
        #expect(error?.code == .storageUnavailable && error?.remedy.contains("mount it again") == true)
    }

    @Test("A directory that was emptied on purpose takes objects after the remedy")
    func emptied() async throws {
        try await store("first")
        try File.removeTree(vault)
        await #expect(throws: ArchiveError.self) { try await store("second") }
        try File.makeDirectory(vault)
        try writeTextFile(vault + "/lodestone-storage.txt", "")
        try await store("second")
    }

    @Test("A folder that a user has removed needs the remedy, and one that the controller has emptied does not")
    func folder() async throws {
        try await store("first")
        try await storage().delete(try ObjectKey(["default", "orders", "7", "first"]))
        try await store("second")
        try File.removeTree(vault + "/default")
        await #expect(throws: ArchiveError.self) { try await store("third") }
        try await eventually {
            try writeTextFile(vault + "/lodestone-storage.txt", "touched")
            return (try? await store("third")) != nil
        }
    }

    @Test("A trial leaves nothing that could vanish")
    func trial() async throws {
        try await StorageTrial.run(in: try storage(), below: ["default", "orders"], mayDelete: true)
        #expect(try File.names(in: vault) == [])
        try await store("first")
    }
}
