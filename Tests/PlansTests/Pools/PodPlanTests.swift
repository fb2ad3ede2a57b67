import Model
import Testing

@testable import Plans

/// What happens to the Secret, the claim and the Pod of a host.
struct PodPlanTests {
    private static let name = "default-orders-2"

    /// The evictions after the image has changed.
    private static func evictions(_ change: (inout PoolWorld) -> Void) -> [String] {
        PoolWorld.effects { world in
            change(&world)
            world.pool.spec.image += "1"
        }.filter { $0.hasPrefix("evict") }
    }

    @Test("What is missing is created, and a Pod only beside its Secret and its claim")
    func upkeep() {
        func without(_ keys: PoolObject.Key...) -> [String] {
            PoolWorld.effects { world in for key in keys { world.put(nil, as: key) } }
        }
        let pod = PoolObject.Key(.pod, Self.name)
        #expect(without(pod) == ["create Pod orders-2"])
        #expect(without(pod, .init(.claim, Self.name)) == ["create claim orders-2"])
        #expect(without(pod, .init(.secret, "\(Self.name)-host")) == ["create Secret orders-2-host"])
        #expect(PoolWorld.effects { $0.delete(.pod, Self.name) } == [])
        #expect(
            PoolWorld.effects { $0.patch(.pod, Self.name, ["status": ["phase": "Failed"]]) } == ["delete Pod orders-2"])
        let waiting = PoolWorld.effects { world in
            world.put(nil, as: pod)
            world.delete(.claim, Self.name)
        }
        #expect(waiting == [])
    }

    @Test("A certificate is renewed when it is old, and for another record of its host")
    func certificates() {
        #expect(PoolWorld.effects(size: 1) { $0.now = $0.now + $0.facts.identityAge } == ["patch Secret orders-0-host"])
        #expect(PoolWorld.effects { $0.facts.hosts[1].metadata.uid = "other" } == ["patch Secret orders-1-host"])
    }

    @Test("A claim grows with the quota, and never shrinks")
    func claims() {
        var world = PoolWorld(clusters: ["orders"], size: 1)
        func size() -> ByteCount? { world.facts.objects[.init(.claim, "default-orders-0")]?.boundSize }
        #expect(size() == .gibibytes(7))
        world.cluster.spec.storage.quota = .mebibytes(4097)
        #expect(world.pass() == ["patch claim orders-0"])
        #expect(size() == .gibibytes(14))
        world.cluster.spec.storage.quota = .gibibytes(1)
        #expect(world.pass() == [])
    }

    @Test("Another version of etcd reaches a running Pod once for each image, and its failure is shown")
    func versions() throws {
        var world = PoolWorld(clusters: ["orders"], size: 1)
        world.pool.spec.etcdImages = ["3.5.33": "registry.example/etcd:typo"]
        #expect(world.pass() == ["extend Pod orders-0"])
        let name = try #require(world.facts.objects[.init(.pod, "default-orders-0")]?.pod?.additions.keys.first)
        let state: Value = ["name": .string(name), "state": ["waiting": ["reason": "ErrImagePull"]]]
        world.patch(.pod, "default-orders-0", ["status": ["ephemeralContainerStatuses": [state]]])
        #expect(world.effects == [])
        #expect(
            world.ready?.message == "Pod default-orders-0 does not get etcd 3.5.33: container \(name): ErrImagePull")
        world.pool.spec.etcdImages = ["3.5.33": "registry.example/etcd:v3.5.33"]
        #expect(world.effects == ["extend Pod orders-0"])
        world.facts.hosts[0].status.etcdVersions = ["3.5.33"]
        #expect(world.effects == [])
    }

    @Test("A copy of etcd that fails is tried three times, and then its failure is shown")
    func failedCopy() throws {
        var world = PoolWorld(clusters: ["orders"], size: 1)
        world.pool.spec.etcdImages = ["3.5.33": "registry.example/etcd:v3.5.33"]
        var states: [Value] = []
        for _ in 1...3 {
            #expect(world.pass() == ["extend Pod orders-0"])
            #expect(world.effects == [])
            let names = try #require(world.facts.objects[.init(.pod, "default-orders-0")]?.pod?.additions.keys)
            let name = try #require(names.first { name in !states.contains { $0["name"]?.string == name } })
            let ended: Value = ["exitCode": 1, "reason": "Error", "message": "cp: No space left on device"]
            states.append(["name": .string(name), "state": ["terminated": ended]])
            world.patch(.pod, "default-orders-0", ["status": ["ephemeralContainerStatuses": .array(states)]])
        }
        #expect(world.effects == [])
        #expect(world.ready?.message.hasSuffix("-try3: Error: cp: No space left on device") == true)
    }

    @Test("An agent that restarts on an emptied volume gets etcd again")
    func emptiedVolume() {
        var world = PoolWorld(clusters: ["orders"], size: 1)
        world.pool.spec.etcdImages = ["3.5.33": "registry.example/etcd:v3.5.33"]
        #expect(world.pass() == ["extend Pod orders-0"])
        world.facts.hosts[0].status.etcdVersions = ["3.5.33"]
        let agent: Value = ["name": "host", "state": ["running": [:]], "restartCount": 1]
        world.patch(.pod, "default-orders-0", ["status": ["containerStatuses": [agent]]])
        #expect(world.effects == [])
        world.facts.hosts[0].status.etcdVersions = []
        #expect(world.pass() == ["extend Pod orders-0"])
        #expect(world.effects == [])
    }

    @Test("Outdated Pods are evicted one after the other, the leader's last")
    func order() {
        var world = PoolWorld(clusters: ["orders"])
        world.cluster.spec.resources = ClusterResources(cpu: nil, memory: .gibibytes(1))
        for number in [1, 2, 0] {
            #expect(world.pass() == ["evict Pod orders-\(number)"])
            #expect(world.pass() == ["create Pod orders-\(number)"])
            world.report("default-orders-\(number)", isReady: false)
            #expect(world.pass() == [])
            world.report("default-orders-\(number)")
        }
        #expect(world.pass() == [])
    }

    @Test("No Pod that serves is taken from a cluster that is not at rest")
    func rest() {
        #expect(Self.evictions { _ in } == ["evict Pod orders-1"])
        let changes: [(inout PoolWorld) -> Void] = [
            { $0.cluster.spec.paused = true }, { $0.show(.available, false) }, { $0.show(.progressing, true) },
            { $0.cluster.metadata.generation = 2 }, { $0.cluster.status.members[2].phase = .stopped },
            { $0.cluster.status.action = ClusterAction(.restart, "orders-0", id: "1", for: .repair, because: "") },
            { $0.delete(.pod, Self.name) }, { $0.report(Self.name, isReady: false) }, { $0.facts.clusters = [] },
            { $0.put(nil, as: .init(.pod, Self.name)) },
        ]
        for (index, change) in changes.enumerated() { #expect(Self.evictions(change) == [], "\(index)") }
    }

    @Test("An outdated Pod that is of no use is taken at once")
    func broken() {
        let taken = ["evict Pod orders-2"]
        #expect(Self.evictions { $0.report(Self.name, runs: false) } == taken)
        for (seconds, isReady) in [(60, false), (59, false), (60, true)] {
            let effects = Self.evictions { world in
                world.show(.available, false)
                world.report(Self.name, isReady: isReady)
                world.silence(Self.name, for: seconds)
            }
            #expect(effects == (seconds == 60 && !isReady ? taken : []))
        }
        for (limit, isRaised) in [(ByteCount.gibibytes(2), true), (.mebibytes(512), false)] {
            let effects = Self.evictions { world in
                let container: Value = ["name": "host", "resources": ["limits": ["memory": "1Gi"]]]
                world.patch(.pod, Self.name, ["spec": ["containers": [container]]])
                world.report(
                    Self.name, isReady: false, lastEnd: ["reason": "OOMKilled", "finishedAt": "2027-01-01T00:00:00Z"])
                world.cluster.spec.resources = ClusterResources(cpu: nil, memory: limit)
            }
            #expect(effects == (isRaised ? taken : []))
        }
    }

    @Test("A deleted claim ends only if the other members can replace its data; the only member moves")
    func deletedClaims() {
        func effects(size: Int = 3, _ change: (inout PoolWorld) -> Void) -> [String] {
            PoolWorld.effects(size: size) { world in
                for number in 0..<size { world.delete(.claim, "default-orders-\(number)") }
                change(&world)
            }
        }
        #expect(effects { _ in } == ["evict Pod orders-1"])
        #expect(effects { $0.cluster.status.phase = .hibernated } == [])
        #expect(effects { $0.cluster.spec.repair = .manual } == [])
        let restarting = effects { world in
            world.show(.available, false)
            for number in 0..<3 { world.report("default-orders-\(number)", runs: false) }
        }
        #expect(restarting == [])
        #expect(effects(size: 1) { _ in } == ["drain host orders-0"])
    }
}
