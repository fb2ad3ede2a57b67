/// How much patience a member gets that does not serve.
package enum MemberLimits {
    /// How long a process may run without serving, while others serve, before it is restarted.
    package static let hang: Duration = .seconds(60)
    /// How long a member may read its data after a start; several GiB take minutes on a slow disk.
    package static let start: Duration = .seconds(900)
    /// How often in a row a process may end for an unknown reason before its data is given up.
    package static let crashes: Int = 8
}
