import Members
import Model
import Observers

extension ControllerServices {
    var recovery: ClusterRecovery {
        ClusterRecovery(
            local: local, jobs: restores,
            job: { [store, local, access, members, health] work, cluster in
                RecoveryJob(work: work, cluster: cluster, store: store, local: local) { cluster in
                    let target = try await access.target(for: cluster)
                    members.refresh(cluster.displayName)
                    return await health.observe(target, named: cluster.displayName, timeout: .seconds(3))
                }
            }, searcher: memberSearch, certificates: certificates, restorer: restorer, events: events)
    }

    var memberSearch: MemberSearcher {
        MemberSearcher(local: local, finder: members, observations: observations, events: events)
    }

    var creation: ClusterCreator {
        ClusterCreator(store: store, reach: reach, local: local, succession: succession, events: events)
    }

    var certificates: CertificateKeeper {
        CertificateKeeper(
            reader: CertificateReader(store: store, access: access), store: store, local: local, events: events)
    }

    var users: UserKeeper {
        UserKeeper(
            store: store, access: access, finder: members, jobs: changes, observations: observations, events: events)
    }

    var oldClientWatch: OldClientWatch {
        OldClientWatch(access: access, finder: members, jobs: changes, board: oldClients)
    }
}
