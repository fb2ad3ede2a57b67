import Model

/// TLS that a source is still getting, and that its gateways must have before they move to the destination.
///
/// An earlier attempt to cut over would fail. It would also restart the destination, read all members of the source, and
/// lengthen the delay before the next attempt.
struct ComingTLS: Sendable {
    @Box private var destination: EtcdCluster
    /// What the source is doing now; other changes can come before that of TLS.
    private let progress: String

    /// Returns nil unless the source wants TLS and its members are being changed.
    init?(at source: EtcdCluster?, before destination: EtcdCluster?) {
        guard let source, let destination, source.spec.tls != nil,
            let change = source.status.conditions[.progressing], change.status == .true
        else { return nil }
        (self.destination, progress) = (destination, change.message)
    }

    /// Why the cut-over waits; nil if these gateways can move now.
    func delay(of migration: EtcdMigration, among gateways: [EtcdGateway]) -> String? {
        GatewayHandover.objection(to: destination, GatewayHandover.moving(migration, among: gateways)).map { _ in
            "the cut-over waits until \(migration.spec.sourceRef.name) and its gateways have TLS: \(progress)"
        }
    }
}
