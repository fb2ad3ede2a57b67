public import Model

/// Connects the controller with other machines.
public protocol HostConnector: Sendable {
    /// The machine that a record describes.
    ///
    /// The result for an unchanged record is always the same object, so that its changes have one consumer.
    ///
    /// - Throws: `HostError` if the record cannot be used, such as without a URL.
    func host(_ record: EtcdHost) throws -> any MemberHost
}
