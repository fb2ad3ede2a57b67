// The settings of glibc's allocator, which Swift's Glibc module lacks.
#ifndef LODESTONE_CMALLOC_H
#define LODESTONE_CMALLOC_H
#include <malloc.h>
#endif
