// What the build says about itself. This is the one C file that is compiled: a new commit changes only its flags, and so
// compiles no Swift again.
#ifndef LODESTONE_CBUILD_H
#define LODESTONE_CBUILD_H

/// The commit that the program was built from, with "-dirty" where files were changed since; "unknown" outside of git.
const char *lodestone_build_commit(void);

/// 1 in the build of `make quickstart`, otherwise 0.
int lodestone_build_is_quick(void);

#endif
