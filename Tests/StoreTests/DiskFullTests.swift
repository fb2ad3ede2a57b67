import Glibc
import Model
import TestSupport
import Testing

@testable import Store

@Suite(.timeLimit(.minutes(10)))
struct DiskFullTests {
    private let scratch = ScratchDirectory()

    @Test("On a full disk writes fail with a clear error, no record is lost, and free space ends the failures")
    func full() async throws {
        let mountPoint = try mountSmallDisk()
        defer { umount2(mountPoint, Int32(MNT_DETACH)) }
        var options = try scratch.options()
        options.directory = mountPoint
        var store = try await RecordStore.open(options)
        // A file that is removed later to free space, as an operator would.
        try writeFile([UInt8](repeating: 1, count: 1 << 20), to: mountPoint + "/filler")

        var acknowledged: [Widget] = []
        var failure: StoreError?
        while failure == nil, acknowledged.count < 2000 {
            var widget = Widget("w\(acknowledged.count)")
            widget.spec.note = String(repeating: "x", count: 4000)
            do {
                acknowledged.append(try await store.create(widget))
            } catch {
                failure = error
            }
        }
        #expect(failure == .full(path: options.path))
        #expect(failure?.description.contains("The disk is full: \(options.path) cannot store this change") == true)
        #expect(acknowledged.count > 20)
        // The disk is still full: writes still fail with the same error, and reads work.
        await #expect(throws: StoreError.full(path: options.path)) {
            var widget = Widget("again")
            widget.spec.note = String(repeating: "x", count: 4000)
            try await store.create(widget)
        }
        #expect(try await names(store) == Set(acknowledged.map(\.metadata.name)))
        #expect(store.revision == acknowledged.last?.revision)

        // The failed writes have left room for a few pages in the write-ahead log.
        await #expect(throws: StoreError.full(path: options.path)) {
            for _ in 0..<100 { try await TrialWrite.make(in: store) }
        }

        unlink(mountPoint + "/filler")
        try await TrialWrite.make(in: store)
        acknowledged.append(try await store.create(Widget("after")))
        #expect(acknowledged.suffix(2).map(\.revision) == [store.revision - 1, store.revision])
        await store.close()
        store = try await RecordStore.open(options)
        #expect(try await names(store) == Set(acknowledged.map(\.metadata.name)))
        await store.close()
    }

    @Test("A view of a shared log gets the changes that its full disk could not take")
    func fullView() async throws {
        let mountPoint = try mountSmallDisk()
        defer { umount2(mountPoint, Int32(MNT_DETACH)) }
        let log = MemoryLog()
        var options = try scratch.options()
        options.directory = mountPoint
        options.log = log
        let store = try await RecordStore.open(options)
        try writeFile([UInt8](repeating: 1, count: 1 << 20), to: mountPoint + "/filler")
        var (count, isFull) = (0, false)
        while !isFull, count < 2000 {
            var widget = Widget("w\(count)")
            widget.spec.note = String(repeating: "x", count: 4000)
            count += 1
            isFull = (try? await store.create(widget)) == nil
        }
        let head = try await log.head()
        #expect(isFull && store.revision < head)

        unlink(mountPoint + "/filler")
        // No other change follows, which would make the view read everything again.
        try await store.reach(head)
        #expect(try await names(store).count == count)
        await store.close()
    }

    private func mountSmallDisk() throws -> String {
        let mountPoint = try scratch.path + "/small"
        mkdir(mountPoint, 0o700)
        guard mount("tmpfs", mountPoint, "tmpfs", 0, "size=3m") == 0 else {
            try Test.cancel("mounting a small file system needs root")
        }
        return mountPoint
    }

    private func names(_ store: RecordStore) async throws -> Set<String> {
        Set(try await store.list(Widget.self).map(\.metadata.name))
    }
}
