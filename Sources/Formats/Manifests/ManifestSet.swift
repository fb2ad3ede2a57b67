package import Model

/// All that some files contain: their valid records, and the problems of the others.
package struct ManifestSet: Sendable {
    package var manifests: [Manifest] = []
    /// The documents of a known kind that have invalid fields.
    package var invalid: [Value] = []
    /// The problems, in the order of the input.
    package var problems: [ManifestProblem] = []
    /// What the conversion of foreign records has left out.
    package var warnings: [ManifestProblem] = []
    /// Whether each record of the files is among `manifests` or `invalid`; false after a syntax error, for example.
    package var isWhole: Bool = true
}
