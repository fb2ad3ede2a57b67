package import Model

extension EtcdBackup {
    /// The name of the backup in its storage.
    ///
    /// It contains the creation time of the record, so that a new record with an old name never uses the files of the
    /// old one.
    package var storedName: String {
        let created = (metadata.creationTimestamp ?? Timestamp(secondsSinceEpoch: 0)).description
        return "\(created.filter { $0.isNumber })-\(metadata.name)-\(metadata.uid.prefix(8))"
    }
}
