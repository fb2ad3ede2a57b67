import Glibc

/// An error type that can describe a failed system call, so that ``Files`` throws the errors of the calling module.
package protocol SystemFailure: Error {
    static func system(call: String, path: String, code: Int32) -> Self
}

extension SystemFailure {
    /// The error of a system call that has just failed; it reads `errno`.
    package static func failed(_ call: String, _ path: String) -> Self { system(call: call, path: path, code: errno) }
}

/// A failed system call, for callers that word the message themselves.
package struct SystemError: SystemFailure, Equatable {
    package let call: String
    package let path: String
    package let code: Int32

    package static func system(call: String, path: String, code: Int32) -> SystemError {
        SystemError(call: call, path: path, code: code)
    }

    package var reason: String { Self.text(code, at: path) }

    package static func text(_ code: Int32) -> String { String(cString: strerror(code)) }

    /// The same for a call on a path; if ``LinkGuard`` has refused it, the text names the link and the remedy.
    package static func text(_ code: Int32, at path: String) -> String {
        (code == ELOOP ? LinkGuard.refusal(at: path) : nil) ?? text(code)
    }
}
