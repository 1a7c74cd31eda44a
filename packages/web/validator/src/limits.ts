// Limits that the server enforces and that the page checks before sending.

/** The maximum size of the text to check. No cloud provider accepts larger user-data. */
export const textBytesMax = 256 * 1024;
export const tooLargeMessage = `the cloud-config is larger than the limit of ${textBytesMax / 1024} KiB`;
