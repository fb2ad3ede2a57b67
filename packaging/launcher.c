// bin/lodestone of the portable archive. It is linked statically, and starts the program through the loader and the
// libraries of the archive. It sets no variable, so etcd and other children use the libraries of the machine.
// Sources/Base/System/OwnProgram.swift knows the paths and the options that are used here.
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/auxv.h>
#include <unistd.h>

static int fail(const char *path) {
    fprintf(stderr, "error: cannot start %s: %s; unpack the whole archive, and link to its bin/lodestone\n", path,
            strerror(errno));
    return 1;
}

int main(int count, char **arguments) {
    // The path by which the kernel started this file is also known where /proc is not mounted.
    const char *started = (const char *)getauxval(AT_EXECFN);
    char root[PATH_MAX];
    if (count < 1 || realpath(started, root) == NULL) return fail(started);
    for (int level = 0; level < 2; level++) {
        char *slash = strrchr(root, '/');
        if (slash != NULL) *slash = '\0';
    }

    char loader[PATH_MAX + 32], program[PATH_MAX + 32];
    snprintf(loader, sizeof loader, "%s/lib/loader/lodestone", root);
    snprintf(program, sizeof program, "%s/lib/lodestone", root);

    char *first[] = {loader, "--inhibit-cache", "--library-path", "$ORIGIN", "--argv0", arguments[0], program};
    size_t fixed = sizeof first / sizeof *first;
    char **all = calloc(fixed + count, sizeof *all);
    if (all == NULL) return fail(loader);
    memcpy(all, first, sizeof first);
    memcpy(all + fixed, arguments + 1, (count - 1) * sizeof *all);
    execv(loader, all);
    return fail(loader);
}
