// libnghttp2: HTTP/2 frames, streams and header compression.
#ifndef LODESTONE_CNGHTTP2_H
#define LODESTONE_CNGHTTP2_H
#include <nghttp2/nghttp2.h>
#endif
