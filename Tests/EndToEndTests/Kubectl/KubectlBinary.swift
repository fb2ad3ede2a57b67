import Glibc
import TestSupport
import Testing

/// One minor version of the unmodified kubectl.
struct KubectlBinary: Sendable, CustomTestStringConvertible {
    let path: String
    /// Such as `1.33`.
    let version: String

    var testDescription: String { "kubectl \(version)" }

    /// The minor version as a number.
    var minor: Int { version.split(separator: ".").last.flatMap { Int($0) } ?? 0 }

    /// The newest version; in long runs, every version from 1.28 on.
    ///
    /// From 1.28 on, kubectl has all commands of the tests.
    static let all: [KubectlBinary] = companions.filter { $0.minor >= 28 }.suffix(Soak.rounds(1, long: .max))

    /// The downloaded versions before 1.28.
    static let old = companions.filter { $0.minor < 28 }

    /// The downloaded versions of Helm, which is used like kubectl.
    ///
    /// Helm 3 sends merge patches and waits for no custom resource. Helm 4 applies on the server and waits for `Ready`.
    static let helm = Companions.versions(of: "helm").map { KubectlBinary(path: $0.path, version: $0.version) }

    private static let companions = Companions.versions(of: "kubectl").map {
        KubectlBinary(path: $0.path, version: $0.version)
    }

    static let isInstalled = !all.isEmpty
}
