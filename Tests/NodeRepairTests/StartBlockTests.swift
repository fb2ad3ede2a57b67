import NodeReading
import System
import TestSupport
import Testing

@testable import NodeRepair

/// The stories of `Tests/Rigs/Nodes` try the block with systemd.
struct StartBlockTests {
    @Test("The assertion holds only while the block lives, although its file may stay")
    func life() async throws {
        try await withTemporaryDirectory { root in
            let machine = NodeFiles(root: root)
            let unit = "\(root)/run/systemd/system/etcd.service"
            try File.makeDirectory(File.parent(unit))
            try writeTextFile(unit, "[Service]\nExecStart=/usr/bin/etcd\n")
            let file = StartBlock.file(of: "etcd.service", on: machine)
            var block: StartBlock? = try StartBlock(of: "etcd.service", on: machine)
            let text = try #require(readTextFile(file))
            let asserted = String(try #require(text.split(separator: "=!").last).dropLast())
            #expect(File.isSame(asserted, file))
            #expect(throws: StartBlock.Taken.self) { _ = try StartBlock(of: "etcd.service", on: machine) }
            #expect(try EtcdUnit(files: machine).paths() == [unit])
            withExtendedLifetime(block) {}
            block = nil
            #expect(!File.exists(File.parent(file)))

            try File.makeDirectory(File.parent(file))
            try writeTextFile(file, text)
            #expect(!File.exists(asserted))
        }
    }
}
