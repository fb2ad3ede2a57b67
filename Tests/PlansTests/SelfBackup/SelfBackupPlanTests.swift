import Model
import Plans
import Testing

struct SelfBackupPlanTests {
    private let start = Timestamp(secondsSinceEpoch: 1_800_000_000)

    private func cluster(on hosts: [String]) -> EtcdCluster {
        var cluster = EtcdCluster()
        cluster.metadata = ObjectMeta(name: "orders", namespace: "shop")
        cluster.metadata.finalizers = [EtcdCluster.finalizer]
        cluster.spec.backup = BackupPolicy()
        (cluster.status.incarnation, cluster.status.clusterID) = ("one", "c1")
        cluster.status.members = hosts.enumerated().map { number, host in
            var member = MemberStatus()
            (member.name, member.host, member.peerURL) = ("orders-\(number)", host, "http://127.0.0.1:1")
            return member
        }
        return cluster
    }

    @Test("A backup is due at the start, after its interval, after a change, and after a failure")
    func due() {
        var plan = SelfBackupSchedule(interval: .seconds(900), location: "/b", start: start)
        #expect(plan.isDue([], at: start))
        plan.succeed(["a"], at: start)
        #expect([-1, 0, 899, 900].map { plan.isDue(["a"], at: start + .seconds($0)) } == [true, false, false, true])
        #expect(plan.isDue(["b"], at: start))
        plan.fail("full", at: start)
        #expect(plan.isDue(["a"], at: start))
    }

    @Test("The report says Stored only of a recent backup")
    func states() {
        var plan = SelfBackupSchedule(interval: .seconds(900), location: "/b", start: start)
        let late: Timestamp = start + .seconds(1201)
        #expect(plan.report(at: start).state == .pending && plan.report(at: late).state == .overdue)
        plan.succeed([], at: start)
        let stored: SelfBackupReport = plan.report(at: start)
        #expect(stored.state == .stored && stored.time == start && stored.location == "/b")
        #expect(stored.aged(to: start + .seconds(1200)) == stored && stored.aged(to: late).state == .unknown)
        #expect(plan.report(at: late).state == .overdue)
        plan.fail("full", at: start)
        #expect(plan.report(at: start).state == .failing && plan.report(at: start).time == start)
    }

    @Test("A backup that fails or never ends has a finding")
    func findings() {
        var plan = SelfBackupSchedule(interval: .seconds(900), location: "/b", start: start)
        func code(after seconds: Int) -> FindingCode? { plan.finding(at: start + .seconds(seconds))?.code }
        #expect(code(after: 300) == nil && code(after: 301) == .selfBackupOverdue)
        plan.fail("full", at: start)
        #expect(code(after: 0) == .selfBackupFailing)
        plan.succeed([], at: start)
        #expect(code(after: 1200) == nil && code(after: 1201) == .selfBackupOverdue)
    }

    @Test(
        "The members that are left decide how a cluster returns",
        arguments: [
            ("local a b", false, ""), ("local", true, ""), ("local local a", false, "lodestone recover orders -n shop"),
            ("local", false, "lodestone recover orders -n shop"),
        ])
    func way(hosts: String, hasData: Bool, command: String) {
        let way = ClusterReturn(
            of: cluster(on: hosts.split(separator: " ").map(String.init)), present: hasData ? ["orders-0"] : [],
            hasBackup: false)
        #expect(way.commands.map(\.line).joined() == command)
        #expect(way.state == (command.isEmpty ? .takenOver : .lost))
    }

    @Test("A restored cluster loses its requests, and is either held or checked", arguments: [false, true])
    func restoredCluster(isHibernated: Bool) {
        var record = cluster(on: ["a"])
        record.spec.hibernated = isHibernated
        record.metadata.annotations = [EtcdCluster.operationKey: "x", SealingRequest.key: "x", "team": "shop"]
        let keys = Set(UnfinishedWork.restored(record, at: start).metadata.annotations.keys)
        #expect(keys == ["team", isHibernated ? ObjectMeta.heldKey : EtcdCluster.unconfirmedKey])
    }

    @Test("A restored migration shows no lag that is not known any more")
    func restoredMigration() {
        var migration = EtcdMigration()
        migration.status.lagRevisions = 0
        let held = UnfinishedWork.restored(migration, at: start)
        #expect(held.status.lagRevisions == nil)
        #expect(held.status.conditions[.synced]?.status == .unknown)
        #expect(held.metadata.annotations[ObjectMeta.heldKey] != nil)
        migration.status.phase = .completed
        #expect(UnfinishedWork.restored(migration, at: start) == migration)
    }

    @Test(
        "The command for the start has all former options but those for the place of the records",
        arguments: [
            ("", ""), ("--data-dir /old --listen a:1", " --listen a:1"), ("--store=etcd --listen a:1", " --listen a:1"),
            ("--listen a:1 --store etcd", " --listen a:1"),
        ])
    func startCommand(former: String, kept: String) {
        var facts = RestoredFleet.Facts()
        facts.arguments = former.split(separator: " ").map(String.init)
        facts.placeOptions = ["data-dir", "store"]
        let line = RestoredFleet(facts, in: "/new").document["start"]?.string
        #expect(line == "lodestone controller --data-dir /new" + kept)
    }

    @Test(
        "The restore names what the data directory lacks", arguments: [("/old", "TakenOver", 0), ("/new", "Lost", 1)])
    func lacking(data: String, state: String, notes: Int) {
        var facts = RestoredFleet.Facts()
        facts.clusters = [cluster(on: ["local"])]
        facts.releases = ["3.6.0"]
        facts.holdsData = { $0 == "/old/members/shop/orders/one/orders-0" }
        facts.isDirectory = { $0 == "/old/releases" }
        let document = RestoredFleet(facts, in: data).document
        #expect(document["clusters"]?.array?.first?["state"]?.string == state)
        #expect(document["notes"]?.array?.count == notes)
    }

    @Test("Work that may have ended after the backup is held")
    func held() {
        var record = cluster(on: ["a"])
        #expect(UnfinishedWork.of(record) == nil && UnfinishedWork.needsCheck(record))
        record.spec.hibernated = true
        #expect(UnfinishedWork.of(record) == "it was hibernated" && !UnfinishedWork.needsCheck(record))
        record.status.clusterID = ""
        #expect(UnfinishedWork.of(record) == "it was being created")
        record.spec.restore = ClusterRestore()
        #expect(UnfinishedWork.of(record) == "it was being restored")

        var (migration, gateway) = (EtcdMigration(), EtcdGateway())
        (migration.spec.sourceRef.name, gateway.spec.clusterRef.name) = ("orders", "orders")
        #expect(UnfinishedWork.of(migration) != nil && UnfinishedWork.of(gateway, among: [migration]) != nil)
        migration.status.phase = .completed
        #expect(UnfinishedWork.of(migration) == nil && UnfinishedWork.of(gateway, among: [migration]) == nil)
        migration.spec.cutover.source = .removed
        #expect(UnfinishedWork.of(migration) != nil)
    }
}
