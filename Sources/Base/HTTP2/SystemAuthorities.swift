import Glibc

/// The certificate authorities that this machine trusts.
///
/// OpenSSL and libcurl know only the place of the distribution that built them, and the portable archive brings Debian's
/// libraries to all others.
public enum SystemAuthorities {
    /// The file with the authorities; nil if the machine has none.
    public static var file: String? { file { access($0, R_OK) == 0 } }

    /// The places of Debian and Alpine, of Red Hat (two), of SUSE, and of systems without a package for them.
    private static let places: [String] = [
        "/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt",
        "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", "/etc/ssl/ca-bundle.pem", "/etc/ssl/cert.pem",
    ]

    static func file(where isReadable: (String) -> Bool) -> String? { places.first(where: isReadable) }
}
