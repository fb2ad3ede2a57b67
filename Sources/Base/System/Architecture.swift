/// The processors that this program is built for.
package enum Architecture {
    /// Their name in Go, which Kubernetes and the releases of etcd use.
    package static var own: String {
        #if arch(x86_64)
        "amd64"
        #elseif arch(arm64)
        "arm64"
        #elseif arch(powerpc64le)
        "ppc64le"
        #elseif arch(s390x)
        "s390x"
        #else
        "other"
        #endif
    }
}
