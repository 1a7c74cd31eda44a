/**
 * The first three octets of the loopback addresses reserved for this process. `ProcessCluster` uses
 * the last octets 1 to 9.
 */
export const loopbackPrefix = `127.${20 + (process.pid % 200)}.${(process.pid >> 8) % 250}`;
