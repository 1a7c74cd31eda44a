// Limits that the server sets, and that the page keeps to.

/** The clouds that take the longest user-data take this much. */
export const textBytesMax = 256 * 1024;
export const tooLong = `the cloud-config is larger than the limit of ${textBytesMax / 1024} KiB`;
