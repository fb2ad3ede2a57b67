import Client
import Etcd
import EtcdStore
import Glibc
import Model
import Transport

/// The options for the place of the records.
struct StoreChoice: Sendable {
    enum Place: String, OptionValue, CaseIterable {
        /// A file in the data directory, for one controller.
        case sqlite
        /// An etcd cluster, for several controllers.
        case etcd
    }

    static let standardPrefix = "/lodestone"

    var place = Place.sqlite
    var members = MemberOptions()
    var prefix = StoreChoice.standardPrefix
    var name: String?
    var lease: Duration = LeaderElection.timeToLive

    static let options: [CommandOption<StoreChoice>] =
        [
            CommandOption(
                "store", \.place, "Place of the records: a file in the data directory, or etcd for several controllers")
        ] + memberOptions + [
            CommandOption(
                "name", \.name, placeholder: "NAME",
                "Name of this controller among several; the host name if not given"),
            CommandOption(
                "lease", \.lease,
                "Time after which another controller leads if this one's machine is silent, from 2s to 5s; a leader "
                    + "that is held up for three quarters of it may have to step down"),
        ]

    /// The options with which a controller finds the records in etcd.
    static let memberOptions: [CommandOption<StoreChoice>] = [
        CommandOption(
            "store-endpoints", \.members.endpoints, placeholder: "URL",
            "Client URL of each etcd member with the records"),
        CommandOption("store-prefix", \.prefix, placeholder: "KEY", "Start of the keys with the records in etcd"),
        CommandOption(
            "store-cacert", \.members.authority, placeholder: "FILE",
            "Certificate authorities of the etcd with the records, in PEM"),
        CommandOption(
            "store-cert", \.members.certificate, placeholder: "FILE",
            "Client certificate for the etcd with the records, in PEM"),
        CommandOption(
            "store-key", \.members.key, placeholder: "FILE", "Key of the client certificate, in PEM"),
        CommandOption(
            "store-user", \.members.user, placeholder: "NAME", "User of the etcd with the records"),
        CommandOption(
            "store-password-file", \.members.passwordFile, placeholder: "FILE", "File with the password of that user"),
    ]

    /// Returns the error message if the options are not valid together.
    func complaint() -> String? {
        guard (2...5).map({ Duration.seconds($0) }).contains(lease) else {
            return "\"--lease\" must be 2s, 3s, 4s or 5s"
        }
        return switch place {
        case .sqlite:
            members.endpoints.isEmpty ? nil : "\"--store-endpoints\" is used only with \"--store etcd\""
        case .etcd:
            members.endpoints.isEmpty
                ? "\"--store etcd\" needs the members of that etcd: \"--store-endpoints URL,URL,URL\"" : nil
        }
    }

    /// The commits in etcd; nil if the records are in a file.
    func log(in session: Session, command: String, engine: HTTPEngine) throws -> EtcdCommitLog? {
        guard place == .etcd else { return nil }
        return EtcdCommitLog(try members.clients(in: session, command: command, engine: engine), prefix: prefix)
    }

    /// Why the records cannot be in a cluster that they describe themselves.
    static func objection(to cluster: EtcdCluster, at place: String) -> String {
        "\(place) is the EtcdCluster \"\(cluster.metadata.name)\" of these records. Without them no controller would "
            + "repair it, and without it there are no records. Use an etcd that the init system of its machines starts"
    }

    /// The name of this controller, as a part of a record's name.
    func controllerName() throws -> String {
        var bytes = [CChar](repeating: 0, count: 256)
        gethostname(&bytes, bytes.count - 1)
        let found = name ?? String(decoding: bytes.prefix { $0 != 0 }.map { UInt8(bitPattern: $0) }, as: UTF8.self)
        let valid = found.lowercased().split(separator: ".").first.map(String.init) ?? ""
        guard !valid.isEmpty, valid.utf8.count <= 63, valid.first != "-", valid.last != "-",
            valid.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "-") }),
            name == nil || valid == name
        else {
            throw CommandFailure(
                "\"\(found)\" cannot be the name of a controller; use --name with letters, digits and hyphens")
        }
        return valid
    }
}
