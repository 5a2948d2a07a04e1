// The newest data format of this release: DATA_FORMAT_NEWEST in src/chat/command.h.
export const NEWEST_FORMAT = 4;
