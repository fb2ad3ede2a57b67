// swift-tools-version: 6.2
import PackageDescription

/// A debug build needs less CPU if it compiles each module as a whole.
let wholeModules: [String] = ["-whole-module-optimization", "-num-threads", "2", "-no-emit-module-separately-wmo"]

/// The layers of docs/architecture.md.
///
/// A target may import only what is listed for it here, and the build
/// (`--explicit-target-dependency-import-check error`) holds it to that.
let strict: [SwiftSetting] = [
    .swiftLanguageMode(.v6),
    .enableUpcomingFeature("ExistentialAny"),
    .enableUpcomingFeature("InternalImportsByDefault"),
    .enableUpcomingFeature("MemberImportVisibility"),
    .enableUpcomingFeature("NonisolatedNonsendingByDefault"),
    .enableUpcomingFeature("InferIsolatedConformances"),
    // Users make release builds, which a new warning of another compiler must not end.
    .treatAllWarnings(as: .error, .when(configuration: .debug)),
    .unsafeFlags(wholeModules, .when(configuration: .debug)),
]

/// `make quickstart` sets this variable: its build optimises only the modules that touch every byte of a backup.
let isQuick: Bool = Context.environment["LODESTONE_BUILD"] == "quick"

/// For the commands, the start of a service and the work for single requests, which mostly wait for optimised modules.
let unoptimised: [SwiftSetting] =
    strict + [.unsafeFlags(["-Onone", "-no-emit-module-separately-wmo"], .when(configuration: .release))]

/// For the modules that touch every byte of a backup; every release build optimises them.
///
/// Swift 6.3 crashes when this pass of LLVM merges a typed and an untyped error path of an async function.
let bytes: [SwiftSetting] =
    strict + [.unsafeFlags(["-Xllvm", "-simplifycfg-sink-common=false"], .when(configuration: .release))]

/// For all that runs in a service.
let service: [SwiftSetting] = isQuick ? unoptimised : bytes

/// For the plans, and the modules that inline them.
///
/// Swift 6.3 crashes when it removes the copy of a record whose parts are read through their address (`Box`).
let plans: [SwiftSetting] =
    service + [.unsafeFlags(["-Xfrontend", "-enable-copy-propagation=false"], .when(configuration: .release))]

/// For the modules on the path of each call through a gateway.
///
/// The checks of exclusive access at run time cost a tenth of its CPU. Debug builds, and so the tests, keep them.
let hot: [SwiftSetting] = service + [.unsafeFlags(["-enforce-exclusivity=unchecked"], .when(configuration: .release))]

/// Each start reads the table of relocations, which has several megabytes unless it is packed.
///
/// That needs the linker of the toolchain, and glibc 2.36 as in Debian 12.
let packedRelocations: [LinkerSetting] = [
    .unsafeFlags(["-use-ld=lld", "-Xlinker", "-z", "-Xlinker", "pack-relative-relocs"], .when(configuration: .release))
]

// The commit that `make release` builds. Only CBuild and Build are compiled again for another one.
let commit = Context.environment["LODESTONE_COMMIT"] ?? "unknown"

/// A module by its folder below `Sources`; the last part of that path is its name.
func library(_ folder: String, _ dependencies: [Target.Dependency], _ settings: [SwiftSetting] = service) -> Target {
    .target(
        name: String(folder.split(separator: "/").last ?? ""), dependencies: dependencies, path: "Sources/\(folder)",
        swiftSettings: settings)
}

func cLibrary(_ name: String, from package: String) -> Target {
    .systemLibrary(name: name, path: "Sources/Base/CLibraries/\(name)", providers: [.apt([package])])
}

func tests(of name: String, _ dependencies: [Target.Dependency]) -> Target {
    .testTarget(
        name: "\(name)Tests", dependencies: [.init(stringLiteral: name)] + dependencies, swiftSettings: strict)
}

let package = Package(
    name: "lodestone",
    products: [.executable(name: "lodestone", targets: ["lodestone"])],
    targets: [
        // Layer 0: C libraries from Debian, one module map and one header each.
        cLibrary("CCurl", from: "libcurl4-openssl-dev"),
        cLibrary("CExpat", from: "libexpat1-dev"),
        cLibrary("CLibSSL", from: "libssl-dev"),
        cLibrary("CMicroHTTPD", from: "libmicrohttpd-dev"),
        cLibrary("CNGHTTP2", from: "libnghttp2-dev"),
        cLibrary("COpenSSL", from: "libssl-dev"),
        cLibrary("CSQLite", from: "libsqlite3-dev"),
        cLibrary("CYAML", from: "libyaml-dev"),
        cLibrary("CZlib", from: "zlib1g-dev"),
        cLibrary("CZstd", from: "libzstd-dev"),
        .systemLibrary(name: "CMalloc", path: "Sources/Base/CLibraries/CMalloc"),
        .systemLibrary(name: "CPlatform", path: "Sources/Base/CLibraries/CPlatform"),
        .target(
            name: "CBuild", path: "Sources/Base/CLibraries/CBuild",
            cSettings: [
                .define("LODESTONE_COMMIT", to: "\"\(commit)\""), .define("LODESTONE_QUICK", to: isQuick ? "1" : "0"),
            ]),
        .target(name: "CDashboard", path: "Sources/Server/Dashboard", exclude: ["pages"]),

        // Layer 1: values, files and processes, threads, bytes over a wire, cryptography.
        library("Base/Build", ["CBuild"]),
        library("Model", ["CPlatform"]),
        library("Base/System", ["CPlatform"], bytes),
        library("Base/Threads", [], bytes),
        library("Base/Crypto", ["Model", "COpenSSL"], bytes),
        library("Base/HTTP2", ["CNGHTTP2", "CLibSSL"], bytes),
        library("Base/Transport", ["HTTP2", "Threads", "CCurl", "CMicroHTTPD", "CZlib", "CPlatform"], bytes),

        // Layer 2: one foreign format or system each.
        library("Base/Telemetry", ["Model", "System"]),
        library("Base/Terminal", ["Model"]),
        library("Base/Programs", ["Model", "System", "Threads"], unoptimised),
        library("Formats/Manifests", ["Model", "CYAML"]),
        library("Formats/EtcdSettings", ["Model", "Manifests"]),
        library("Server/Store", ["Model", "System", "Threads", "Crypto", "CSQLite"]),
        library("Formats/Etcd", ["Model", "System", "Transport", "Crypto", "CPlatform"], bytes),

        // Layer 3: what is done with clusters.
        library(
            "Data/Archive",
            ["Model", "System", "Threads", "Transport", "Etcd", "Crypto", "CPlatform", "CExpat", "CZstd"]),
        library("Formats/Kubernetes", ["Model", "Etcd"]),
        library("Data/KeyRestore", ["Model", "Crypto", "Etcd", "Kubernetes"]),
        library("Formats/KeyText", ["Model", "Crypto", "Manifests", "Terminal", "KeyRestore"]),
        library("Server/EtcdStore", ["Model", "System", "Store", "Transport", "Etcd"]),
        library("Inspectors", ["Model"]),
        library("Fleet/Observers", ["Model", "Inspectors", "System", "Transport", "Etcd", "EtcdSettings", "Crypto"]),
        library("Server/Report", ["Model", "Inspectors"]),
        library("Fleet/Pods", ["Model", "System", "Manifests", "Transport"]),
        library("Gateway/Traffic", ["Model", "Transport", "Etcd", "Telemetry"], hot),
        library("Formats/LogAnalysis", ["Model", "Etcd", "Kubernetes"]),

        // Layer 4: machines that run members; reconciling in general, which knows nothing of etcd.
        library(
            "Fleet/Hosts",
            ["Model", "System", "Threads", "Crypto", "Transport", "Etcd", "EtcdSettings", "Archive", "CPlatform"]),
        library(
            "Gateway/Gateway",
            [
                "Model", "System", "Threads", "Telemetry", "Crypto", "HTTP2", "Transport", "Etcd", "Traffic",
                "CPlatform",
            ],
            hot),
        library("Server/ControllerRuntime", ["Model", "Threads", "Store", "Telemetry"]),
        library(
            "Fleet/Trends",
            ["Model", "System", "Threads", "Telemetry", "Store", "Etcd", "Inspectors", "ControllerRuntime"]),
        library(
            "Data/Replication",
            ["Model", "System", "Threads", "Transport", "Etcd", "Archive", "Kubernetes", "Crypto", "CPlatform"]),
        library("Data/Past", ["Model", "System", "Threads", "Etcd", "Archive"]),
        library("Plans", ["Model", "Inspectors"], plans),

        // The machines of members that another system runs. Only the commands import these modules.
        library("Nodes/Diagnosis", ["Model", "Inspectors", "Transport", "Etcd", "Archive", "Hosts"], unoptimised),
        library(
            "Nodes/NodeReading",
            [
                "Model", "System", "Threads", "Programs", "Crypto", "Manifests", "Transport", "Etcd", "Archive",
                "Inspectors", "Diagnosis", "Hosts", "EtcdSettings", "Kubernetes",
            ], unoptimised),
        library(
            "Nodes/NodeRepair",
            [
                "Model", "System", "Threads", "Programs", "Crypto", "Manifests", "Transport", "Etcd", "Archive",
                "Inspectors", "Diagnosis", "NodeReading", "EtcdSettings", "Kubernetes",
            ], unoptimised),

        // Layer 5: reconciling etcd, and the face to the outside.
        library(
            "Fleet/Members",
            [
                "Model", "System", "Threads", "Telemetry", "Transport", "Crypto", "Etcd", "Archive", "Hosts",
                "Observers",
                "ControllerRuntime", "Plans",
            ], plans),
        library(
            "Server/Admission", ["Model", "Store", "Archive", "Hosts", "Inspectors", "Observers", "Plans", "Members"],
            unoptimised),
        library(
            "Server/Services",
            [
                "Model", "System", "Threads", "Telemetry", "Crypto", "Store", "Etcd", "Archive", "Hosts", "Observers",
                "ControllerRuntime", "Plans", "Members", "Past", "Kubernetes", "KeyRestore", "Inspectors",
            ], plans),
        library(
            "Controller",
            [
                "Model", "System", "Threads", "Telemetry", "Transport", "Crypto", "Store", "Etcd", "Archive",
                "Replication", "Hosts", "Inspectors", "Observers", "Report", "ControllerRuntime", "Plans", "Members",
                "Admission", "Services", "Past", "Traffic", "Trends", "Pods",
            ], plans),
        library(
            "Server/API",
            [
                "Model", "System", "Threads", "Manifests", "Telemetry", "Transport", "Crypto", "Store", "Etcd",
                "Inspectors", "Report", "CDashboard",
                "Kubernetes", "KeyRestore",
            ]),

        library(
            "Client",
            [
                "Model", "System", "Threads", "Crypto", "Manifests", "Transport", "Etcd", "Archive", "Observers",
                "Inspectors", "Report", "LogAnalysis", "Build", "CPlatform",
                "Kubernetes", "KeyRestore", "EtcdSettings", "Pods", "Programs", "Diagnosis", "NodeReading",
                "NodeRepair", "Terminal", "KeyText",
            ], unoptimised),

        // Layer 6: the one executable.
        .executableTarget(
            name: "lodestone",
            dependencies: [
                "Model", "Telemetry", "Transport", "Crypto", "Manifests", "Store", "Etcd", "EtcdStore", "Archive",
                "Hosts", "Inspectors", "ControllerRuntime", "Members", "Admission", "Services", "Controller", "API",
                "Client", "Build", "CPlatform", "KeyRestore", "Gateway", "System", "Threads", "Trends", "Plans",
                "CMalloc", "Report",
            ], swiftSettings: unoptimised, linkerSettings: packedRelocations),

        // Programs that compare with stock tools; scripts/bench runs them.
        .executableTarget(
            name: "lodestone-bench",
            dependencies: [
                "Model", "Telemetry", "Crypto", "Transport", "Store", "Etcd", "EtcdStore", "Archive", "Replication",
                "API", "Plans", "TestSupport",
            ],
            path: "Benchmarks/lodestone-bench", swiftSettings: strict),

        // Tests mirror Sources.
        .target(
            name: "TestSupport",
            dependencies: [
                "Model", "System", "Threads", "Crypto", "Transport", "Etcd", "Archive", "Hosts", "CPlatform",
            ],
            path: "Tests/TestSupport", swiftSettings: strict),
        tests(of: "Model", []),
        tests(of: "System", ["TestSupport", "Threads", "CPlatform"]),
        tests(of: "Telemetry", ["Model", "TestSupport"]),
        tests(of: "Threads", ["TestSupport"]),
        tests(of: "Crypto", ["TestSupport"]),
        tests(of: "HTTP2", ["TestSupport", "Crypto"]),
        tests(of: "Transport", ["TestSupport", "Crypto", "HTTP2"]),
        tests(of: "Manifests", ["Model", "TestSupport"]),
        tests(
            of: "Client",
            [
                "Model", "Report", "Inspectors", "Manifests", "Transport", "Telemetry", "Crypto", "Store", "Etcd",
                "Archive", "API", "Build", "Plans", "System", "TestSupport", "Admission",
                "Kubernetes", "KeyRestore", "Pods", "Diagnosis", "NodeReading", "NodeRepair", "Terminal", "KeyText",
            ]),
        tests(of: "Diagnosis", ["Model", "Inspectors", "Hosts", "Etcd", "Archive"]),
        tests(
            of: "NodeReading",
            ["Model", "System", "Crypto", "Transport", "Etcd", "Inspectors", "Diagnosis", "TestSupport"]),
        tests(
            of: "NodeRepair",
            [
                "Model", "System", "Crypto", "Transport", "Etcd", "Archive", "Diagnosis", "NodeReading",
                "TestSupport",
            ]),
        tests(of: "EtcdSettings", ["Manifests"]),
        tests(of: "Store", ["Model", "Threads", "TestSupport"]),
        tests(of: "EtcdStore", ["TestSupport", "Transport", "Model", "Store", "Etcd", "Crypto"]),
        tests(of: "Etcd", ["TestSupport", "System", "Transport", "Model", "Crypto"]),
        tests(of: "Archive", ["TestSupport", "Model", "System", "Etcd", "Crypto", "Transport"]),
        tests(of: "Trends", ["TestSupport", "Model", "System", "Telemetry", "Store", "Inspectors"]),
        tests(of: "Past", ["TestSupport", "Model", "System", "Etcd", "Archive", "Crypto", "Transport"]),
        tests(
            of: "Replication",
            ["TestSupport", "Model", "Etcd", "Archive", "Kubernetes", "Crypto", "Transport", "Threads"]),
        tests(of: "Hosts", ["TestSupport", "Model", "System", "Crypto", "Transport", "Etcd", "Archive"]),
        tests(of: "Kubernetes", ["Model", "Etcd", "TestSupport"]),
        tests(of: "KeyRestore", ["Model", "Etcd", "Kubernetes", "TestSupport"]),
        tests(of: "Pods", ["Model", "Transport", "Crypto", "TestSupport"]),
        tests(of: "Inspectors", ["Model"]),
        tests(of: "Traffic", ["Model", "Transport", "Etcd", "Telemetry", "Inspectors", "TestSupport"]),
        tests(of: "Gateway", ["Model", "Telemetry", "Crypto", "HTTP2", "Transport", "Etcd", "Traffic", "TestSupport"]),
        tests(of: "LogAnalysis", ["Model", "TestSupport"]),
        tests(of: "Observers", ["TestSupport", "Model", "Inspectors", "Transport", "Etcd", "Crypto", "Archive"]),
        tests(of: "Plans", ["Model", "Inspectors", "TestSupport"]),
        tests(
            of: "Controller",
            [
                "TestSupport", "Model", "System", "Threads", "Store", "ControllerRuntime", "Hosts", "Observers",
                "Inspectors", "Telemetry", "Transport", "Etcd", "Archive", "Crypto", "Report", "Plans", "Members",
                "Admission", "Services",
                "Kubernetes", "KeyRestore", "API",
            ]),
        .testTarget(
            name: "EndToEndTests",
            dependencies: [
                "lodestone", "TestSupport", "Model", "Crypto", "Etcd", "Transport", "Client", "Hosts", "System",
                "Diagnosis", "NodeReading", "Manifests",
            ],
            swiftSettings: strict),
        .testTarget(
            name: "SimulationTests",
            dependencies: ["Model", "Inspectors", "Plans", "Hosts", "Etcd", "Archive", "Diagnosis", "TestSupport"],
            swiftSettings: strict),
        .testTarget(name: "DocsTests", dependencies: ["TestSupport", "Inspectors"], swiftSettings: strict),
        tests(of: "ControllerRuntime", ["Model", "Store", "Telemetry", "TestSupport"]),
        tests(
            of: "API",
            [
                "Model", "System", "Report", "Manifests", "Store", "Telemetry", "Transport", "Crypto", "TestSupport",
                "Kubernetes", "KeyRestore",
            ]),
    ]
)

// SwiftPM builds all tests together. `scripts/test` and `scripts/sanitize` name those they need, which stay with
// the modules that they import.
if let kept = Context.environment["LODESTONE_ONLY"] {
    var needed: Set<String> = Set(kept.split(separator: " ").map(String.init))
    for target in package.targets.reversed() where needed.contains(target.name) {
        for case .byNameItem(let name, _) in target.dependencies { needed.insert(name) }
    }
    package.targets.removeAll { !needed.contains($0.name) }
    package.products = []
}
