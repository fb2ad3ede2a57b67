import Diagnosis
import Model
import NodeReading
import System

/// The units that a repair has to start again, kept for the next run of a killed command.
///
/// Each line has the name of a unit and, after its stop, a space and its `lastStart`.
struct InterruptedUnitFile {
    private let machine: NodeFiles
    private let path: String

    init(of unit: String, on machine: NodeFiles) {
        self.machine = machine
        // A name with a leading dot is no node file.
        path = machine.path("\(NodeLayout.ownDirectory)/.stopped-with-\(unit)")
    }

    func read() throws(NodeFailure) -> [InterruptedUnit] {
        String(decoding: try machine.bytes(path) ?? [], as: UTF8.self).split(separator: "\n").compactMap { line in
            let words: [Substring] = line.split(separator: " ")
            return words.first.map {
                InterruptedUnit(String($0), lastStart: words.dropFirst().first.flatMap { UInt64($0) })
            }
        }
    }

    /// An empty list removes the file.
    func write(_ units: [InterruptedUnit]) throws(FileError) {
        guard !units.isEmpty else { return try Files<FileError>.removeTree(path) }
        let lines: [String] = units.map { unit in unit.name + (unit.lastStart.map { " \($0)" } ?? "") + "\n" }
        try Files<FileError>.makeDirectory(File.parent(path))
        try Files<FileError>.replace(path, with: Array(lines.joined().utf8))
    }
}
