// The etcd versions that this server reports. Clients from the etcd 2 era parse the version, so it
// is a plain 2.3 number. Corral's own version is printed by `corral version`.

export const serverVersion = '2.3.8';
/** Reported when the v3 API is enabled. Clients use it to decide which requests to send. */
export const v3ServerVersion = '3.6.14';
/** The v2 cluster version: the lowest major.minor version among the members, with a patch level of 0. */
export const clusterVersion = '2.3.0';
/** The storage version that etcd 3.6 would report for the v3 keyspace. Clients and tools query it. */
export const storageVersion = '3.6.0';
