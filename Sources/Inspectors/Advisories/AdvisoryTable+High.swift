import Model

extension AdvisoryTable {
    /// Defects that can damage data, end members or open them to attackers.
    static let high = """
        index-overwritten-after-snapshot inconsistency 3.5.0-3.5.3 if least-members=2 on snapshot-receive
        & member-add
          A member that received a snapshot from the leader can replace the new applied index by its old one.
        crash-during-defrag inconsistency 3.5.0-3.5.6 on defrag crash
          If a process ends during a defragmentation, the member applies some entries twice, and its revision
          runs ahead.
          > Upgrade before the next defragmentation.
        auth-cache-empty-after-snapshot inconsistency 3.4.20-3.4.22 3.5.5-3.5.6 if auth least-members=2 on
        & snapshot-receive member-add
          After it received a snapshot, a member has no permissions in memory and rejects writes that the others
          apply.
          > Restart members after they received a snapshot.
        auth-not-loaded-at-start inconsistency 3.4.20-3.4.21 if auth least-members=2 on restart
          A restarted member does not load users and roles, and judges requests differently from the others.
        revision-drops-after-compaction-crash inconsistency 3.4.0-3.4.32 3.5.0-3.5.14 on compaction crash
          If a member ends during a compaction and the newest change is a deletion, it restarts with a lower
          revision than the others.
        transaction-half-applied inconsistency 3.5.5-3.5.17 if use on crash
          If a transaction fails in the middle, its first half stays in the database.
        deleted-keys-still-read stale-read 3.4.0-3.4.30 3.5.0-3.5.12
          Right after a deletion, a read can still return the deleted keys.
        single-member-acknowledges-too-early data-loss 3.3.0- 3.4.0-3.4.21 3.5.0-3.5.5 if most-members=1 on
        & crash power-loss
          A cluster with one member confirms a write before it is on the disk. A power failure can lose the
          write.
          > Run three members.
        old-defrag-file-reused inconsistency 3.3.0-3.3.19 3.4.0-3.4.4 on defrag crash
          A defragmentation can reuse the file of an interrupted one, so that old data returns.
          > Delete the files db.tmp* before a defragmentation.
        lease-revoke-auth-3.2-3.3 upgrade 3.3.0- if auth leases upgrade=3.2:3.3 on upgrade
          During an upgrade from 3.2 to 3.3, keys of expired leases are deleted only on the new members.
          > Upgrade all members to 3.2.31 first.
        hard-state-before-snapshot start-failure 3.3.0-3.3.21 3.4.0-3.4.8 on crash snapshot-receive
          After a crash between two writes of the raft state, a member cannot start.
          > Replace the member.
        wal-check-panics start-failure 3.3.21-3.3.22 3.4.8-3.4.9 on restart
          The check of the write-ahead log misses a checksum record, and the member does not start.
        wal-files-purged-at-shutdown start-failure 3.3.0-3.3.18 3.4.0-3.4.4 on restart
          While it stops, a member can delete parts of the write-ahead log that it still needs, and then does
          not start.
          > Replace the member.
        wal-entry-over-10-mib start-failure 3.3.23- 3.4.10- 3.5.0-3.5.5 if flags=max-request-bytes>10485760 on
        & restart
          etcd accepts a request of more than 10 MiB, but cannot read its log entry at the next start.
          > Set --max-request-bytes to at most 10485760.
        no-start-after-alarm-list start-failure 3.5.4-3.5.5 on alarm-list power-loss
          After a list of alarms and a power failure, a member does not start.
          > Read alarms from the Status of members instead.
        no-start-with-auth-3.5.3 start-failure 3.5.3-3.5.4 if auth on restart upgrade
          With authentication on, a member does not start.
        backend-closed-at-start start-failure 3.5.0-3.5.2 on restart snapshot-receive
          A member that starts from a snapshot closes its database too early and ends.
        empty-role-name crash 3.3.0- if use on malformed-request
          A request for a role with an empty name ends the server.
        mvcc-deadlock deadlock 3.3.0-3.3.21 3.4.0-3.4.8 on snapshot-receive compaction
          A member that receives a snapshot while a compaction waits does not answer any more.
          > Restart the member.
        watch-store-segfault crash 3.5.0-3.5.2 if use
          A wrong lock in the watch code can end the process.
        readonly-txn-timeout-panic crash 3.5.0-3.5.5 if use
          A transaction that only reads and reaches its time limit ends the process.
        jwt-without-name crash 3.4.0-3.4.25 3.5.0-3.5.8 if auth flags=auth-token=jwt
          A signed token without a user name or a revision ends the process.
        raft-log-int64-panic crash 3.3.8-3.3.24 3.4.0-3.4.10
          A log line about a request can end the process.
        defrag-error-panic crash 3.4.0-3.4.35 3.5.0-3.5.17 on defrag
          An error during a defragmentation, such as a full disk, ends the process and leaves a temporary file.
          > Check the free disk space before a defragmentation.
        watcher-from-the-future-panics crash 3.3.0-3.3.6 if use on snapshot-receive
          A watch that waits for a future revision ends the process when a snapshot from the leader arrives.
        follower-memory-leak memory 3.4.0-3.4.6 if leases least-members=2
          Followers keep all leases in an internal queue, so their memory grows.
          > Restart the followers one after the other.
        lease-leak-after-auth-restore memory 3.3.0- 3.4.0-3.4.19 3.5.0-3.5.5 if auth leases on snapshot-receive
        & member-add
          After a member received a snapshot, expired leases and their keys are not deleted any more.
          > Restart the leader.
        many-watchers-exhaust-memory memory 3.3.0- 3.4.0- 3.5.0- 3.6.0- 3.7.0- if use
          etcd buffers the events of slow watches without a limit, until the process has no memory left.
          > Spread watches over the members, and watch narrower prefixes.
        watch-starved-by-reads-over-tls missed-events 3.4.0-3.4.25 3.5.0-3.5.8 if tls=client use
          With TLS, a client that reads much delays the watches on the same connection for seconds to minutes.
        old-leader-revokes-leases lost-lease 3.3.0- 3.4.0-3.4.31 3.5.0-3.5.13 if leases least-members=2 on
        & leader-change process-pause
          A former leader that was paused can delete keys whose leases were renewed meanwhile.
          > Do not pause members, for example for snapshots of their machine.
        watch-misses-delete missed-events 3.4.0-3.4.36 3.5.0-3.5.18 if use on compaction
          A watch that starts at a revision that is being compacted can miss a deletion.
        watch-goes-back-in-time missed-events 3.3.0- 3.4.0-3.4.25 3.5.0-3.5.8 if use on snapshot-receive
          After a member received a snapshot, a watch can return older revisions again.
        watch-revision-minus-one missed-events 3.4.0-3.4.38 3.5.0-3.5.24 3.6.0-3.6.6 if use
          A client that watches from revision -1 disturbs all watches that lag.
        unsynced-watchers-lost missed-events 3.3.0-3.3.1 if use on snapshot-receive
          Watches that lag are lost when the member receives a snapshot.
        stale-linearizable-reads stale-read 3.4.0-3.4.42 3.5.0-3.5.28 3.6.0-3.6.9 if least-members=2 on
        & leader-change process-pause
          After a change of the leader or a pause of the process, a linearizable read can return an old state.
        member-stores-disagree membership 3.5.0-3.5.1 on member-add restart
          etcd does not write its two member lists together, so they can differ after a restart.
        promotion-lost-in-snapshot upgrade 3.5.1-3.5.24 if history on upgrade snapshot-receive
          A snapshot can make a promoted member a learner again, and later upgrades keep this state.
          > Run 3.5.26 or later on all members before the upgrade to 3.6.
        promotion-replay-fails start-failure 3.6.0-3.6.4 if history upgrade=3.5:3.6 on upgrade
          After the upgrade to 3.6, a member repeats the promotion of a learner from its log and does not start.
          > Upgrade to 3.6.4 or later.
        member-update-promotes-learner membership 3.5.0-3.5.31 3.6.0-3.6.12 if learner on member-update
          A change of a learner's peer URL gives the learner a vote.
          > Remove the learner and add it again with the new URL.
        never-started-learner-promoted membership 3.4.0-3.4.24 3.5.0-3.5.7 if learner on member-promote
          etcd promotes a learner that never started, which then endangers the quorum.
        messages-for-another-member crash 3.3.0- 3.4.0-3.4.32 3.5.0-3.5.14 on member-add member-remove
          A member with the address of a removed one accepts messages for the removed one, and can end or lose
          log entries.
          > Give a new member a new address.
        force-new-cluster-keeps-members membership 3.5.0-3.5.22 3.6.0-3.6.1 if flags=force-new-cluster on
        & force-new-cluster
          A start with --force-new-cluster can keep the other members in the list.
          > Restore a backup instead.
        force-new-cluster-panics start-failure 3.4.0-3.4.14 3.6.0-3.6.1 if history flags=force-new-cluster on
        & force-new-cluster
          A start with --force-new-cluster fails if the member was a learner once.
          > Restore a backup instead.
        upgrade-swap-back upgrade 3.4.0- 3.5.0- 3.6.0- if downgrade on downgrade
          When all members run a new minor version, members of the old version cannot start with this data.
          > Make a backup before an upgrade.
        v2-data-blocks-3.6 upgrade 3.5.0- if content upgrade=3.5:3.6 on upgrade
          etcd 3.6 does not start if the data has keys of the API v2. It also panics at requests of that API in the
          write-ahead log, which stay there after the keys were deleted.
          > \(ExitReason.v2Keys.preparation ?? "") The controller writes the snapshots of a Local cluster itself.
        old-log-blocks-3.7 upgrade 3.6.0- 3.7.0-3.7.4 if history upgrade=3.6:3.7 on upgrade
          etcd 3.7.0 to 3.7.3 panic at the entries that etcd 3.5 has left in the write-ahead log, also if no client has
          used the API v2. A quiet cluster keeps these entries for a long time.
          > \(ExitReason.oldLog.preparation ?? "") The controller writes the snapshots of a Local cluster itself.
        experimental-flags-block-3.7 upgrade 3.6.0- if flags=experimental-* upgrade=3.6:3.7 on upgrade
          etcd 3.7 does not start with flags that begin with --experimental-.
          > Use their new names.
        CVE-2026-33413 security 3.3.0- 3.4.0-3.4.42 3.5.0-3.5.28 3.6.0-3.6.9 if auth
          With authentication on, clients can use alarms, leases, compactions and the member list without a
          user.
          > Require client certificates.
        CVE-2026-33343 security 3.3.0- 3.4.0-3.4.42 3.5.0-3.5.28 3.6.0-3.6.9 if auth
          Requests in nested transactions are not checked for permissions.
        CVE-2026-73499 security 3.3.0- 3.4.0- 3.5.0-3.5.33 3.6.0-3.6.14 3.7.0-3.7.1 if auth
          A user who may read one key can watch all keys after it.
        CVE-2026-73500 security 3.3.0- 3.4.0- 3.5.0-3.5.33 3.6.0-3.6.14 3.7.0-3.7.1 if tls=client
          Connections that never finish their TLS handshake stay open and use up the resources of the server.
          > Allow only known clients to connect to the ports.
        empty-range-end-bypass security 3.5.0-3.5.37 3.6.0-3.6.18 3.7.0-3.7.5 if auth
          A request with an empty range end reaches all later keys, but needs only the permission for its first key.
        gateway-uses-own-name security 3.5.0- 3.6.0- 3.7.0- if auth tls=client
          A request through the JSON gateway without the header Accept runs as the user of the gateway's certificate.
        crl-bypass security 3.4.25- 3.5.8-3.5.32 3.6.0-3.6.13 if tls=client
        & allflags=listen-client-http-urls,client-crl-file
          With separate HTTP listeners, the gRPC port accepts revoked certificates.
          > Remove --listen-client-http-urls.
        CVE-2021-28235 security 3.3.0- 3.4.0-3.4.25 3.5.0-3.5.8 if auth flags=log-level=debug,debug
          With the log level debug, passwords are readable.
          > Change the passwords if the log level was debug.
        CVE-2018-16886 security 3.3.0-3.3.11 if auth tls=client
          Requests through the JSON gateway can run with the rights of the gateway's certificate.
        """
}
