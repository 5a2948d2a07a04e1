/* Releases zero every local variable (cmake/Compiler.cmake). NOT_ZEROED exempts a large one on the
 * path of each message or page. Use it only where a count says which part has been written. */
#pragma once

#if __has_attribute(uninitialized)
#define NOT_ZEROED __attribute__((uninitialized))
#else
#define NOT_ZEROED
#endif
