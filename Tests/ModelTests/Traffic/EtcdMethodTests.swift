import Model
import Testing

struct EtcdMethodTests {
    @Test func everyMethodIsFoundByItsPath() {
        for method in EtcdMethod.allCases { #expect(EtcdMethod(path: method.path) == method) }
        #expect(EtcdMethod(path: "etcdserverpb.KV/Put") == .put)
    }

    @Test(arguments: [
        "", "/", "/etcdserverpb.KV/Rang", "/etcdserverpb.KV/range", "/etcdserverpb.KV/Merge", "//etcdserverpb.KV/Put",
    ])
    func otherPathsAreUnknown(path: String) {
        #expect(EtcdMethod(path: path) == .unknown)
    }

    @Test func aPathHasTheLabelsOfMetrics() {
        #expect(EtcdMethod.deleteRange.service == "etcdserverpb.KV")
        #expect(EtcdMethod.deleteRange.name == "DeleteRange")
    }

    @Test func onlyReadsAndWritesThatSetAStateAreRepeated() {
        let reads: [EtcdMethod] = [
            .range, .rangeStream, .watch, .leaseKeepAlive, .leaseTimeToLive, .leaseLeases, .memberList, .status, .hash,
            .hashKV, .snapshot, .authenticate, .authStatus, .userGet, .userList, .roleGet, .roleList, .leader, .observe,
            .healthCheck, .healthWatch,
        ]
        let writes: [EtcdMethod] = [
            .alarm, .authEnable, .authDisable, .userChangePassword, .userGrantRole, .roleGrantPermission,
        ]
        #expect(EtcdMethod.allCases.filter { $0.isIdempotent && !$0.mayWrite } == reads)
        #expect(EtcdMethod.allCases.filter { $0.isIdempotent && $0.mayWrite } == writes)
    }
}
