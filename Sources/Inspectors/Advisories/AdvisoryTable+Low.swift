extension AdvisoryTable {
    /// Defects that rarely matter.
    static let low = """
        check-compares-foreign-cluster false-alarm 3.4.0-3.4.28 3.5.0-3.5.10 if
        & flags=experimental-corrupt-check-time,experimental-initial-corrupt-check
          etcd's comparison does not notice that an address now belongs to another cluster.
        health-exclude-only-once false-alarm 3.4.0-3.4.19 3.5.0-3.5.2
          The address /health?exclude=NOSPACE reports an error if several members raised this alarm.
          > Read the alarms instead.
        status-quota-wrong false-alarm 3.6.0-3.6.6
          The Status of members has a wrong quota if the flag is not set.
        CVE-2023-32082 security 3.4.0-3.4.26 3.5.0-3.5.9 if auth leases
          A request for the remaining time of a lease lists keys that the user may not read.
        gateway-flaws-2020 security 3.3.0-3.3.23 3.4.0-3.4.10 if component=gateway
          The TCP gateway can connect to itself, and does not check the TLS identity of endpoints
          (CVE-2020-15114, CVE-2020-15136).
        weak-ciphers security 3.3.0- 3.4.0-3.4.22 if tls=client
          Old cipher suites are accepted.
          > Set --cipher-suites.
        watcher-count-negative false-alarm 3.4.0-3.4.38 3.5.0-3.5.22 3.6.0-3.6.1
          The metric etcd_debugging_mvcc_watcher_total can fall below zero.
        """
}
