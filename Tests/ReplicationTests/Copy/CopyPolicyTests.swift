import Etcd
import Replication
import TestSupport
import Testing

@Suite(.timeLimit(.minutes(15)), .serialized)
struct CopyPolicyTests {
    private func options(_ policy: ConflictPolicy) -> CopyReplication.Options {
        var options = CopyReplication.Options()
        options.conflictPolicy = policy
        return options
    }

    @Test("The last change of a selection is reported, whatever other clients write, revoke and compact")
    func lastChange() async throws {
        try await CopyEnds.with { ends in
            let source = try ends.from().preferred
            let start = try await source.put("/one/a", "x").header.revision
            let selection = try KeySelection([.init("/one/")])
            let copy = CopyReplication(
                source: try ends.from(), destination: try ends.to(), name: "m", selection: selection)
            try await whileCopying(copy) { witness in
                try await witness.waitUntilEqual(ends)
                let lease = try await source.leaseGrant(timeToLive: .seconds(60)).id
                _ = try await source.put(PutRequest(text("/two/lock"), [], lease: .id(lease)))
                _ = try await source.leaseRevoke(lease)
                let head = try await source.put("/two/a", "x").header.revision
                try await witness.waitUntilEqual(ends)
                try await source.compact(at: head)
                #expect(witness.progress.lastChange == start)
                let comparison = KeyspaceComparison(
                    source: try ends.from(), destination: try ends.to(), name: "m", selection: selection)
                #expect(try await comparison.run().isEqual)

                try await source.deleteRange(DeleteRangeRequest(.key("/one/a")))
                try await witness.waitUntilEqual(ends)
                #expect(witness.progress.lastChange == head + 1)
            }
        }
    }

    @Test("A destination that holds keys is refused by default, with the first key and the count")
    func refusal() async throws {
        try await CopyEnds.with { ends in
            try await ends.from().preferred.put("/a/1", "x")
            for key in ["/a/7", "/a/8", "/z"] { try await ends.to().preferred.put(key, "there") }
            let all = CopyReplication(source: try ends.from(), destination: try ends.to(), name: "m")
            let error = await #expect(throws: ReplicationError.self) { try await all.run { _ in } }
            #expect(error?.code == .conflict)
            #expect(error?.description.contains("3 keys") == true && error?.description.contains("/a/7") == true)
            // Under another prefix no key is in the way. The refused copy has written nothing.
            #expect(try await ends.to().preferred.count(.all) == 3)
            let moved = CopyReplication(
                source: try ends.from(), destination: try ends.to(), name: "m",
                selection: try KeySelection([.init("/a/", target: "/b/")]))
            try await whileCopying(moved) { try await $0.waitUntilEqual(ends) }
            #expect(try await ends.to().preferred.get("/b/1")?.valueText == "x")
        }
    }

    @Test(
        "Overwrite replaces keys, keeps keys that the source never had, and removes only keys it copied",
        arguments: [false, true])
    func overwrite(_ isResumed: Bool) async throws {
        try await CopyEnds.with { ends in
            let (source, target) = (try ends.from().preferred, try ends.to().preferred)
            for key in ["both", "same", "mine"] { try await source.put(key, key == "same" ? "same" : "source") }
            for key in ["both", "same", "theirs"] { try await target.put(key, key == "same" ? "same" : "destination") }
            let copy = CopyReplication(
                source: try ends.from(), destination: try ends.to(), name: "m", options: options(.overwrite))
            try await whileCopying(copy) { try await $0.waitUntilEqual(ends) }
            #expect(try await target.get("both")?.valueText == "source")
            #expect(try await target.get("theirs")?.valueText == "destination")
            // These keys are removed while no copy runs. The next copy finds the removals in the watch, or by a
            // comparison if the source has compacted its history.
            let last = try await source.deleteRange(DeleteRangeRequest(.key("same"))).header.revision
            try await source.deleteRange(DeleteRangeRequest(.key("mine")))
            if isResumed { try await source.compact(at: last + 1) }
            try await whileCopying(copy) { witness in
                try await witness.waitUntilEqual(ends)
                #expect(witness.progress.differenceRuns == (isResumed ? 1 : 0))
                let comparison = KeyspaceComparison(source: try ends.from(), destination: try ends.to(), name: "m")
                let result = try await comparison.run()
                #expect(result.isEqual, "\(result.differences)")
                #expect(result.keptKeys == 1 && result.uncomparedKeys == 0)
                #expect(result.proof != nil)
            }
            #expect(try await target.get("same") == nil)
            #expect(try await target.get("mine") == nil)
            #expect(try await target.get("theirs")?.valueText == "destination")
        }
    }

    @Test("Keep leaves every key unchanged that the destination had before", arguments: [false, true])
    func keep(_ isResumed: Bool) async throws {
        try await CopyEnds.with { ends in
            let (source, target) = (try ends.from().preferred, try ends.to().preferred)
            for index in 0..<300 { try await source.put("k/\(index)", "source") }
            for index in 0..<100 { try await target.put("k/\(index * 3)", "destination") }
            let copy = CopyReplication(
                source: try ends.from(), destination: try ends.to(), name: "m", options: options(.keep))
            try await whileCopying(copy) { try await $0.waitUntilEqual(ends) }
            let last = try await source.put("k/0", "newer").header.revision
            try await source.deleteRange(DeleteRangeRequest(.key("k/3")))
            try await source.deleteRange(DeleteRangeRequest(.key("k/4")))
            try await source.put("k/5", "newer")
            if isResumed { try await source.compact(at: last + 3) }
            try await whileCopying(copy) { witness in
                try await witness.waitUntilEqual(ends)
                let comparison = KeyspaceComparison(source: try ends.from(), destination: try ends.to(), name: "m")
                let result = try await comparison.run()
                #expect(result.isEqual, "\(result.differences)")
                #expect(result.keptKeys == 100 && result.uncomparedKeys == 99)
                // The source's values of those names are stored only at the source. So there is no proof that allows
                // their removal.
                #expect(result.proof == nil)
            }
            #expect(try await target.get("k/0")?.valueText == "destination")
            #expect(try await target.get("k/3")?.valueText == "destination")
            #expect(try await target.get("k/4") == nil)
            #expect(try await target.get("k/5")?.valueText == "newer")
            #expect(try await target.count(.prefix("k/")) == 299)
        }
    }

    @Test("A copy does not continue from another source, with another selection or in two processes")
    func identity() async throws {
        try await CopyEnds.with { ends in
            try await ends.from().preferred.put("/a/1", "x")
            let copy = CopyReplication(source: try ends.from(), destination: try ends.to(), name: "m")
            try await whileCopying(copy) { witness in
                try await witness.waitUntilEqual(ends)
                // A second process takes over. The first one notices it at its next write.
                try await whileCopying(copy) { second in
                    try await second.wait("the second follows") { $0.phase == .tail }
                    try await ends.from().preferred.put("/a/2", "y")
                    try await second.waitUntilEqual(ends)
                    try await eventually("the first has ended") {
                        do {
                            try await witness.wait("never", timeout: .milliseconds(1)) { _ in false }
                            return false
                        } catch let error as ReplicationError {
                            return error.code == .diverged
                        }
                    }
                }
            }
            let narrower = CopyReplication(
                source: try ends.from(), destination: try ends.to(), name: "m",
                selection: try KeySelection([.init("/a/")]))
            #expect(await #expect(throws: ReplicationError.self) { try await narrower.run { _ in } }?.code == .diverged)
            try await withRealEtcd { stranger in
                let other = CopyEnds(source: stranger, destination: ends.destination)
                let copy = CopyReplication(source: try other.from(), destination: try other.to(), name: "m")
                let error = await #expect(throws: ReplicationError.self) { try await copy.run { _ in } }
                #expect(error?.code == .diverged)
            }
        }
    }

    @Test("The destination's revision is raised to the source's")
    func padding() async throws {
        try await CopyEnds.with { ends in
            for index in 0..<500 { try await ends.from().preferred.put("k", "\(index)") }
            let reached = try await RevisionPadding(try ends.to(), name: "m").run(to: 501)
            #expect(reached == 501)
            #expect(try await RevisionPadding(try ends.to(), name: "m").run(to: 400) == 501)
            try await ends.to().preferred.put("changed", "at 502")
            for _ in 0..<2 { try await RevisionPadding(try ends.to(), name: "m").endWatches(before: 502) }
            // A client that saw revision 500 of the source must not continue here without an error.
            let error = await #expect(throws: EtcdError.self) {
                try await ends.to().withWatchStream { try await $0.watch(.all, from: 501).next() }
            }
            #expect(error?.code == .compacted)
            try await ends.to().preferred.delete(.key("changed"))
            // The padding writes only to the migration's own keys, so it does not block the copy.
            let copy = CopyReplication(source: try ends.from(), destination: try ends.to(), name: "m")
            try await whileCopying(copy) { try await $0.waitUntilEqual(ends) }
            try await CopyState("m").remove(from: try ends.to())
            #expect(try await ends.to().preferred.count(.all) == 1)
        }
    }
}
