#include "CBuild.h"

const char *lodestone_build_commit(void) { return LODESTONE_COMMIT; }

int lodestone_build_is_quick(void) { return LODESTONE_QUICK; }
