// The files of the dashboard, which are part of the executable. The compiler reads them from `pages` and tracks them as
// dependencies, so a changed file is compiled again.
#ifndef LODESTONE_CDASHBOARD_H
#define LODESTONE_CDASHBOARD_H

#include <stddef.h>

/// One file of the dashboard.
struct lodestone_page {
    const char *name;
    const unsigned char *bytes;
    size_t size;
};

/// Returns the file at a place in the list; NULL after the last one.
const struct lodestone_page *lodestone_dashboard_page(size_t index);

#endif
