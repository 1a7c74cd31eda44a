// The dependencies that a server receives from its process. Tests inject their own.
import type { Clock, DialMap, DialOptions, LocalEtcd, Logger, Prng } from '@corral/kit';
import type { DnsResolver } from './srv.js';

export type ServerContext = {
  readonly clock: Clock;
  readonly prng: Prng;
  readonly logger: Logger;
  readonly dialMap: DialMap;
  readonly dialPorts?: DialOptions['dialPorts'];
  /** Set in the units of a node, whose etcd must not join another cluster. */
  readonly localEtcd?: LocalEtcd | undefined;
  /** Returns the certificates to trust for https, used for discovery and when no CA file is given. */
  readonly trusted: () => readonly string[];
  /** The DNS resolver. Defaults to the system's. */
  readonly names?: DnsResolver | undefined;
  readonly signal?: AbortSignal | undefined;
};
