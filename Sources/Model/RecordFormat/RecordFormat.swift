/// The form in which records are stored, and the conversion of those that an earlier release has stored.
///
/// The store converts all records once, so no other code knows a former form.
package enum RecordFormat {
    /// The number of today's form; a controller refuses records with a higher one.
    package static let current: Int64 = 4
    /// The number of the form that all releases up to 1.3.0 have stored.
    package static let oldest: Int64 = 3

    /// Returns a stored record in today's form; nil if it stays as it is, as an encrypted or damaged one does.
    package static func converted(json: [UInt8]) -> [UInt8]? {
        guard let stored = try? Value(json: json) else { return nil }
        let record: Value = converted(stored)
        return record == stored ? nil : record.jsonBytes
    }

    /// Returns the document of a record in today's form.
    package static func converted(_ stored: Value) -> Value {
        var record: Value = stored
        for step in steps(for: stored["kind"]?.string ?? "") { step(&record) }
        return record
    }

    /// The steps for a kind; each subject has its own file.
    ///
    /// A step must leave today's form unchanged: an interrupted conversion starts again, and the record of a deleted
    /// cluster has no format number. Labels and owners have indexes in the store, and no step may change them.
    private static func steps(for kind: String) -> [(inout Value) -> Void] {
        switch kind {
        case EtcdCluster.kind.name:
            [
                nameStandby, markFailedRecovery, nameGapCauses, moveClusterAnnotations,
            ]
        case EtcdBackup.kind.name: [moveBackupAnnotations]
        case EtcdGateway.kind.name: [moveGatewayAnnotations, nameRouteReasons]
        case EtcdMigration.kind.name: [moveMigrationAnnotations]
        default: []
        }
    }
}
