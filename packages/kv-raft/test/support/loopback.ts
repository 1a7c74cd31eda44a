import { uniqueProcessNumber } from '@corral/kit/testing';

/**
 * The first three octets of the loopback addresses reserved for this process. They lie above those
 * of `corral up`, which end at 127.250. `ProcessCluster` uses the last octets 1 to 9.
 */
export const loopbackPrefix = `127.252.${await uniqueProcessNumber()}`;
