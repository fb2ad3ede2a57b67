import Model

extension BackupManifest {
    /// The record that has stored the backup; nil for a Local cluster, and in backups of earlier releases.
    package var stamp: WriterStamp? {
        get { settings?["stamp"]?.string.flatMap { WriterStamp(text: $0) } }
        set {
            var document: Value = settings ?? [:]
            document["stamp"] = newValue.map { Value.string($0.description) }
            settings = document
        }
    }
}
