import Glibc
package import Plans

extension CertificateSchedule.Lifetimes {
    /// The lifetimes in use; tests shorten them with a number of seconds for certificates.
    package static let usual: CertificateSchedule.Lifetimes = {
        var lifetimes = CertificateSchedule.Lifetimes()
        guard let text = getenv("LODESTONE_TEST_CERTIFICATE_SECONDS").map({ String(cString: $0) }),
            let seconds = Int64(text), seconds > 0
        else { return lifetimes }
        (lifetimes.authority, lifetimes.certificate) = (.seconds(seconds * 4), .seconds(seconds))
        lifetimes.overlap = .seconds(seconds / 2)
        return lifetimes
    }()
}
