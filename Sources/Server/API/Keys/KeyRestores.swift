package import Etcd
package import KeyRestore
package import Model

/// Restores keys of clusters for `.../etcdclusters/NAME/restore`, and reads them for `.../manifests`.
package struct KeyRestores: Sendable {
    /// A request, with its cluster and its user.
    package struct Order: Sendable {
        package let request: KeyRestoreRequest
        package let cluster: String
        package let namespace: String
        /// The name of the user.
        package let user: String
    }

    /// Reads the selected keys of the past, up to a number of bytes.
    package typealias Reader = @Sendable (Order, Int) async throws(KeyReadingError) -> (PastSource, [KeyValue])

    let answer: @Sendable (Order) async throws(KeyReadingError) -> KeyRestoreReport
    let read: Reader

    /// Creates a source from a function that plans and restores, and one that reads.
    package init(
        answer: @escaping @Sendable (Order) async throws(KeyReadingError) -> KeyRestoreReport, read: @escaping Reader
    ) {
        (self.answer, self.read) = (answer, read)
    }

    /// The source of a server without clusters.
    package static let nothing: KeyRestores = KeyRestores { order throws(KeyReadingError) in
        throw unknown(order)
    } read: { order, _ throws(KeyReadingError) in
        throw unknown(order)
    }

    private static func unknown(_ order: Order) -> KeyReadingError {
        KeyReadingError(.notFound, "\(EtcdCluster.kind.qualifiedPlural) \"\(order.cluster)\" not found")
    }
}
