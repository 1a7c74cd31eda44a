// What a server gets from its process. Tests pass their own.
import type { Clock, DialMap, Logger, Prng } from '@corral/kit';
import type { Names } from './srv.js';

export type ServerContext = {
  readonly clock: Clock;
  readonly prng: Prng;
  readonly logger: Logger;
  readonly dialMap: DialMap;
  /** Certificates to trust for https: of discovery, and where no CA file is given. */
  readonly trusted: () => readonly string[];
  /** The DNS; default the system's. */
  readonly names?: Names | undefined;
  readonly signal?: AbortSignal | undefined;
};
