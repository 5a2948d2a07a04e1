// The newest data format of this release: DATA_FORMAT_NEWEST in src/chat/data_formats.h.
export const NEWEST_FORMAT = 5;
