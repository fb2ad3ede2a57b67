import Model
import Testing

@testable import Client

struct ImportPlanTests {
    @Test(
        "The record gets the addresses of all members, unless another address was given",
        arguments: [
            (["https://127.0.0.1:2379"], ["https://a:1", "", "https://b:1"], ["https://a:1", "https://b:1"]),
            (["https://b:1/"], ["https://a:1", "https://b:1"], ["https://a:1", "https://b:1"]),
            (["https://balancer"], ["https://a:1", "https://b:1"], ["https://balancer:443"]),
            (["http://localhost:1"], [], ["http://localhost:1"]),
        ] as [([String], [String], [String])])
    func endpoints(given: [String], members: [String], expected: [String]) {
        #expect(ImportPlan.endpoints(given: given, members: members) == expected)
    }

    @Test(
        "Only the record of the same cluster is changed",
        arguments: [
            ("c1", "https://a:1", nil), ("", "http://a:1", nil), ("c2", "http://a:1", "lodestone recover prod"),
            ("c2", "http://b:1", "choose another name"), ("c1", "http://b:1", "another cluster with the same ID"),
            ("", "http://b:1", "lodestone delete ec prod"),
        ] as [(String, String, String?)])
    func identity(known: String, endpoint: String, remedy: String?) throws {
        var members = MemberOptions()
        members.endpoints = ["http://a:1"]
        let target = try members.target(in: TestSession().session(), command: "import")
        let plan = ImportPlan(
            metadata: ObjectMeta(name: "prod"), target: target, clusterID: "c1")
        var existing = EtcdCluster()
        #expect(plan.objection(to: existing)?.contains("is a Local cluster") == true)
        (existing.spec.provider, existing.spec.endpoints, existing.status.clusterID) = (.imported, [endpoint], known)
        let objection = plan.objection(to: existing)
        #expect(remedy.map { objection?.contains($0) == true } ?? (objection == nil), "\(objection ?? "")")
    }

    @Test("A second import keeps the translated addresses of a controller on another network")
    func translation() throws {
        var members = MemberOptions()
        members.endpoints = ["http://inside:1"]
        let target = try members.target(in: TestSession().session(), command: "import")
        let plan = ImportPlan(metadata: ObjectMeta(name: "prod"), target: target, clusterID: "c1")
        var (cluster, mapping) = (EtcdCluster(), EndpointMapping())
        (mapping.advertised, mapping.reachable) = ("http://inside:1", "http://outside:1")
        (cluster.spec.provider, cluster.status.clusterID) = (.imported, "c1")
        (cluster.spec.endpoints, cluster.spec.endpointMap) = ([mapping.reachable], [mapping])
        #expect(plan.objection(to: cluster) == nil)
        let before = cluster.spec
        plan.connect(&cluster)
        #expect(cluster.spec == before)
    }

    @Test("Only a new import limits the log by itself, and that limit follows the backups")
    func logRetention() {
        var options = ProtectionOptions()
        var policy = options.policy(changing: nil, given: [])
        #expect(policy.log?.retention == .seconds(7 * 86_400))
        options.keepDaily = 30
        #expect(options.policy(changing: policy, given: ["keep-daily"]).log?.retention == .seconds(30 * 86_400))
        for own: Duration? in [nil, .seconds(3600)] {
            policy.log?.retention = own
            #expect(options.policy(changing: policy, given: ["keep-daily"]).log?.retention == own)
        }
    }

    @Test("A second import changes only the backup settings on its command line")
    func policy() {
        var options = ProtectionOptions()
        var edited = options.policy(changing: nil, given: [])
        #expect(edited.interval == .seconds(3600) && edited.log != nil && edited.drill?.interval == .seconds(86400))
        (edited.interval, edited.schedule, edited.log, edited.drill) = (nil, "0 3 * * *", nil, nil)
        edited.storage.path = "/backups"
        #expect(options.policy(changing: edited, given: []) == edited)
        options.interval = .seconds(600)
        let changed = options.policy(changing: edited, given: ["backup-interval", "drill"])
        #expect(changed.interval == .seconds(600) && changed.schedule == nil && changed.drill != nil)
        #expect(changed.log == nil && changed.storage == edited.storage)
    }

    @Test("Trial restores need an etcd of the same minor version, or a newer one")
    func drills() {
        #expect(ImportPlan.drillObstacle(version: "3.5.30", installed: ["3.4.23", "3.5.1"]) == nil)
        #expect(ImportPlan.drillObstacle(version: "3.5.30", installed: ["3.6.0"]) == nil)
        #expect(ImportPlan.drillObstacle(version: "3.6.5", installed: ["3.5.30"])?.contains("need etcd 3.6") == true)
    }

    @Test("A backup is requested if the schedule makes none now, or if the last one is in another storage")
    func requests() {
        var cluster = EtcdCluster()
        let former = ProtectionOptions().policy(changing: nil, given: [])
        (cluster.spec.backup, cluster.status.backup) = (former, ClusterBackupStatus())
        #expect(!ImportFollower.needsRequest(cluster, after: nil))
        cluster.spec.paused = true
        #expect(ImportFollower.needsRequest(cluster, after: former))
        cluster.status.backup?.lastBackup = "first"
        #expect(!ImportFollower.needsRequest(cluster, after: former))
        cluster.spec.backup?.storage.path = "/backups"
        #expect(ImportFollower.needsRequest(cluster, after: former))
        cluster.status.backup?.failures = 1
        #expect(ImportFollower.needsRequest(cluster, after: cluster.spec.backup))
    }

    @Test("The import is complete only with the same cluster, a backup, the change log and all inspections")
    func progress() {
        var cluster = EtcdCluster()
        func state() -> ImportFollower.State { ImportFollower.state(of: cluster, clusterID: "c1", isServing: true) }
        cluster.spec.backup = ProtectionOptions().policy(changing: nil, given: [])
        #expect(state() == .connecting)
        cluster.status.clusterID = "c2"
        #expect(state() == .otherCluster("c2"))
        cluster.status.clusterID = "c1"
        #expect(state() == .connecting)
        cluster.status.readyMembers = 1
        #expect(state() == .backingUp)
        var backup = ClusterBackupStatus()
        (backup.failures, backup.lastError) = (1, "no space")
        cluster.status.backup = backup
        #expect(state() == .failed("no space"))
        cluster.status.backup?.lastBackup = "first"
        cluster.status.inspections = [InspectionSummary()]
        cluster.status.conditions = [Condition(.logged, .true, reason: "Recording", message: "")]
        #expect(state() == .settling)
        cluster.status.inspections[0].time = .now
        #expect(state() == .complete)
    }
}
