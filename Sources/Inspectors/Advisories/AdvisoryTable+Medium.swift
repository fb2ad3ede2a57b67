extension AdvisoryTable {
    /// Defects that disturb clients, or need a rare condition.
    static let medium = """
        negative-lease-id inconsistency 3.4.0-3.4.20 3.5.0-3.5.3 if use on restart
          Leases with a negative ID are lost at a restart, and the members' keys then differ.
          > Let etcd choose the IDs of leases.
        half-written-last-record start-failure 3.5.5-3.5.7 on power-loss crash
          A member does not start if a power failure interrupted the write of its last log entry.
        snapshot-directory-not-synced data-loss 3.3.0- 3.4.0- 3.5.0-3.5.35 3.6.0-3.6.15 3.7.0-3.7.2 on power-loss
          After a power failure, a snapshot file that etcd reported as stored can be missing.
          > Run the members on separate power supplies.
        defrag-directory-not-synced data-loss 3.5.0-3.5.37 3.6.0-3.6.18 3.7.0-3.7.5 on power-loss
          A power failure after a defragmentation can undo the replacement of the database file.
          > Run the members on separate power supplies.
        alarm-skips-permissions security 3.3.0- 3.4.0- 3.5.0-3.5.36 if auth
          While the alarm NOSPACE or CORRUPT is active, permissions are not always checked.
        removed-leader-stale-read inconsistency 3.5.0-3.5.36 3.6.0- 3.7.0- if least-members=2
          A leader that has removed itself can answer a linearizable read with old data.
          > Move the leadership before you remove the leader.
        force-new-cluster-behind-database start-failure 3.5.22-3.5.36 3.6.1-3.6.17 3.7.0-3.7.4 if
        & flags=force-new-cluster on force-new-cluster
          After --force-new-cluster, a member whose database is ahead of its write-ahead log no longer starts.
          > Restore a backup instead.
        srv-trailing-dot start-failure 3.5.3-3.5.4 if flags=discovery-srv tls=peer on restart
          Names from DNS SRV records end with a dot and do not match the certificates.
        close-deadlock-at-start deadlock 3.4.25-3.4.36 3.5.8-3.5.18 on restart
          A member that is stopped while it starts can hang.
        stop-panics-with-http-urls crash 3.4.25-3.4.27 if flags=listen-client-http-urls on restart
          With separate HTTP listeners, a member panics when it stops, and the leader does not hand over.
          > Move the leadership before a restart.
        readonly-txn-nil-panic crash 3.3.0- 3.4.0-3.4.23 3.5.0-3.5.7 if use
          A rejected transaction that only reads can end the process.
        password-change-panic crash 3.5.0-3.5.8 if auth upgrade=3.4:3.5 on password-change
          A change of the password of a user from an older release ends the process.
        nil-logger-3.4.20 crash 3.4.20-3.4.21 if flags=!logger=zap
          Without --logger=zap, the process can end.
          > Set --logger=zap.
        permission-cache-race crash 3.4.0-3.4.20 3.5.0-3.5.5 if auth on role-change
          Permissions in memory are changed without a lock. The process can end, or a check can be wrong.
        election-request-panics crash 3.3.0-3.3.2 on malformed-request
          An invalid HTTP request to the election API ends the process.
        jwt-lease-revoke-panic crash 3.3.0-3.3.6 if auth leases flags=auth-token=jwt
          With tokens of the type JWT, an expired lease ends the process.
        watch-goroutine-leak memory 3.3.0- 3.4.0-3.4.35 3.5.0-3.5.17 if use
          Some interrupted watches leave goroutines behind, so the memory grows.
          > Restart the member.
        watch-event-reuse-memory memory 3.6.0-3.6.9 if use
          The events of slow watches more than double the memory of large clusters.
        catching-up-watchers-block-writes performance 3.3.0- 3.4.0- 3.5.0- 3.6.0- 3.7.0- if use
          Watches that start at an old revision delay writes.
          > Let clients read first and watch from the revision of the answer.
        lease-renew-slow performance 3.4.31-3.4.34 3.5.13-3.5.16 if leases
          With many leases, their renewal is slow.
        compaction-over-a-million-keys performance 3.4.0-3.4.7 if least-keys=1000000 on compaction
          With more than a million keys, a compaction delays all requests.
        renew-confirms-dead-lease lost-lease 3.4.0-3.4.38 3.5.0-3.5.23 3.6.0-3.6.5 if leases
          etcd can confirm the renewal of a lease that was deleted meanwhile.
          > Let clients also watch their key.
        lease-time-restarts lost-lease 3.4.0-3.4.20 3.5.0-3.5.2 if leases
        & flags=experimental-enable-lease-checkpoint on leader-change
          After a change of the leader, leases live much longer than requested.
          > Set --experimental-enable-lease-checkpoint-persist.
        watch-future-gets-old-events missed-events 3.4.0-3.4.38 3.5.0-3.5.22 3.6.0-3.6.2 if use
          A watch that starts at a future revision receives older events.
        progress-ahead-of-events missed-events 3.4.0-3.4.25 3.5.0-3.5.8 if use
          A requested progress notification can arrive before the events that it covers.
          > Do not request progress notifications.
        watch-zero-closed missed-events 3.4.0-3.4.22 3.5.0-3.5.6 if use
          A rejected watch makes the client library close another watch.
        denied-watch-closes-stream missed-events 3.3.0-3.3.23 3.4.0-3.4.8 if auth use
          A watch without permission closes all watches on the same stream.
        reads-hang-after-election availability 3.4.0-3.4.20 on leader-change
          Reads right after an election wait until their time limit.
        promotion-from-follower-with-auth membership 3.5.0-3.5.28 3.6.0-3.6.6 if auth learner on member-promote
          With authentication on, a follower cannot promote a learner.
          > Send the promotion to the leader.
        no-add-while-one-is-down membership 3.4.0- 3.5.0-3.5.30 3.6.0-3.6.11 on member-add
          While one member is down, no member can be added, although a majority serves.
          > Remove the member that is down first.
        force-new-cluster-keeps-learners membership 3.4.0- 3.5.0-3.5.25 3.6.0-3.6.6 if learner
        & flags=force-new-cluster on force-new-cluster
          A start with --force-new-cluster keeps learners in the list.
          > Remove them, or restore a backup instead.
        check-false-alarm-after-compaction false-alarm 3.3.0- 3.4.0-3.4.27 3.5.0-3.5.10 if
        & flags=experimental-corrupt-check-time on compaction
          etcd's periodic comparison can raise the alarm CORRUPT because of a compaction.
          > Compare the members again before you act.
        check-false-alarm-interrupted-compaction false-alarm 3.5.5-3.5.10 if
        & flags=experimental-compact-hash-check-enabled on compaction restart
          After a restart during a compaction, etcd's comparison can raise the alarm CORRUPT.
          > Compare the members again before you act.
        check-names-wrong-member false-alarm 3.4.0- 3.5.0- 3.6.0- if least-members=2
          The alarm CORRUPT of etcd often names no member or a wrong one.
          > Compare the HashKV of all members at one revision.
        reads-refused-when-full availability 3.3.0- 3.4.0-3.4.20 3.5.0-3.5.7 if alarm=NOSPACE
          When the database has reached its quota, transactions that only read are rejected too.
          > Compact, defragment, and disarm the alarm.
        CVE-2026-44283 security 3.3.0- 3.4.0-3.4.44 3.5.0-3.5.30 3.6.0-3.6.11 if auth
          A write in a transaction can read the former value or use a lease without the permission.
        header-read-without-limit security 3.4.0- 3.5.0-3.5.33 3.6.0-3.6.14 3.7.0-3.7.1
          A client that sends its HTTP headers very slowly keeps a connection open without a limit.
        peer-lease-body-unbounded security 3.4.0- 3.5.0-3.5.33 3.6.0-3.6.14 3.7.0-3.7.1
          The peer port reads lease requests of any size into memory.
          > Require client certificates on the peer port.
        CVE-2026-33186 security 3.4.0-3.4.42 3.5.0-3.5.28 3.6.0-3.6.9
          The gRPC library has a known error in its authorization.
        CVE-2023-44487 security 3.3.0- 3.4.0-3.4.28 3.5.0-3.5.10
          Clients that open and cancel many streams use up the resources of the server.
        tokens-in-log security 3.4.0-3.4.40 3.5.0-3.5.26 3.6.0-3.6.7 if auth
          Tokens of users are written to the log.
          > Restrict access to the logs.
        peer-follows-redirects security 3.4.0-3.4.29 3.5.0-3.5.11 on member-add
          A member that checks a new peer follows HTTP redirects to any address.
        metrics-port-without-client-check security 3.5.0-3.5.15 if flags=listen-metrics-urls
          The metrics port with https does not require a client certificate.
        wal-panics-2020 security 3.3.0-3.3.23 3.4.0-3.4.10 on restart restore
          A damaged write-ahead log can end the process (CVE-2020-15106, CVE-2020-15112).
        browser-reaches-localhost security 3.3.0-
          Web pages in a browser on the same machine can send requests to the server (CVE-2018-1098,
          CVE-2018-1099).
          > Upgrade to 3.4 or later and set --host-whitelist.
        tls-reload-ip-only availability 3.3.0-3.3.4 if tls=client
          New certificate files are ignored if the certificate has only IP addresses.
          > Restart members after a change of certificates.
        grpc-proxy-hangs availability 3.5.0-3.5.28 3.6.0-3.6.9 if component=grpc-proxy
          The gRPC proxy can hang at its start or use all CPU time.
        """
}
