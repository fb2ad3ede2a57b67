// expat. It reads what servers send, so it is a shared library, which gets the security updates of the system.
#ifndef LODESTONE_CEXPAT_H
#define LODESTONE_CEXPAT_H
#include <expat.h>
#endif
