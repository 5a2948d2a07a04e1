/* The first bytes of an uploaded file. */
#include "chat/files/media.h"
#include "fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct file_info file;
    media_describe(&file, slice_make(data, size));
    FUZZ_HOLDS(file.type < FILE_TYPES);
    FUZZ_HOLDS((file.width == 0) == (file.height == 0));
    FUZZ_HOLDS(file.type != FILE_OTHER || file.width == 0);
    return 0;
}
