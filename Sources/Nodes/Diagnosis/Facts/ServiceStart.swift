/// How systemd waits for the start of a service with `Type=notify`.
package struct ServiceStart: Sendable, Equatable {
    /// The time after which systemd ends a start, in its own words; nil if it waits for ever.
    package var timeout: String?
    /// Whether the unit starts another program than etcd, and systemd accepts a notice only from that process.
    package var listensToWrapper: Bool
    /// The process whose notice systemd is waiting for; nil if no start is in progress.
    package var awaitedProcess: Int?

    package init(timeout: String?, listensToWrapper: Bool = false, awaitedProcess: Int? = nil) {
        self.timeout = timeout
        self.listensToWrapper = listensToWrapper
        self.awaitedProcess = awaitedProcess
    }
}
