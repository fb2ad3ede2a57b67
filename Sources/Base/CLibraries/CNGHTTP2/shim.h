// libnghttp2: HTTP/2 frames, streams and header compression.
#ifndef LODESTONE_CNGHTTP2_H
#define LODESTONE_CNGHTTP2_H
#include <dlfcn.h>
#include <nghttp2/nghttp2.h>

/// Sets how many streams a peer may reset. Since 1.67, frames for streams that were reset have a limit of their own.
static inline void lodestone_http2_allow_resets(nghttp2_option *option, uint64_t burst, uint64_t rate) {
    nghttp2_option_set_stream_reset_rate_limit(option, burst, rate);
    // The library at run time can be newer or older than these headers. A null handle is RTLD_DEFAULT.
    void (*set_limit)(nghttp2_option *, uint64_t, uint64_t) = dlsym(NULL, "nghttp2_option_set_glitch_rate_limit");
    if (set_limit) set_limit(option, burst, rate);
}
#endif
