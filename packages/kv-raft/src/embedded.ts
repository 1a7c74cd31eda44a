// Embeds a single-member store in another program. It is the regular server, on its own loopback port.
import type { Clock, Logger, Prng } from '@corral/kit';
import { readConfig } from './config/config.js';
import { ServerError } from './member-listeners.js';
import { startMember } from './server.js';
import { shareWakeups } from './shared-wakeups.js';

type EmbeddedStore = {
  readonly clientUrl: string;
  close(): Promise<void>;
};

/** Starts a store with its data in `dataDir`, and resolves once it is serving. Rejects with a `CodedError`. */
export async function startEmbeddedStore(options: {
  readonly dataDir: string;
  readonly clock: Clock;
  readonly prng: Prng;
  readonly logger: Logger;
  readonly pid: number;
  /** Also serve the v3 API. Defaults to false. */
  readonly enableV3?: boolean;
  /** The only member sends no heartbeats, so longer ticks just make TTLs less precise. Defaults to 100. */
  readonly tickMs?: number;
  readonly onFatal: (error: unknown) => void;
}): Promise<EmbeddedStore> {
  const { tickMs = 100 } = options;
  const peerUrl = 'http://127.0.0.1:2380';
  const args = [
    ['--name', 'embedded'],
    ['--data-dir', options.dataDir],
    ['--listen-client-urls', 'http://127.0.0.1:0'],
    ['--advertise-client-urls', 'http://127.0.0.1:0'],
    ['--listen-peer-urls', 'http://127.0.0.1:0'],
    ['--initial-advertise-peer-urls', peerUrl],
    ['--initial-cluster', `embedded=${peerUrl}`],
    ['--heartbeat-interval', `${tickMs}`],
    ['--election-timeout', `${10 * tickMs}`],
    // In this mode, in-flight requests get their responses before the store stops.
    ['--failover', 'quick'],
    options.enableV3 === true ? ['--enable-v3'] : [],
  ].flat();
  const parsed = readConfig(args, {});
  if (parsed.kind === 'exit') throw new ServerError('E_LISTEN', parsed.stderr);
  const started = await startMember({
    ...options,
    clock: shareWakeups(options.clock, tickMs),
    config: parsed.config,
    setLogLevel: () => undefined,
    dialMap: (host) => host,
    trusted: () => [],
    commandLine: [],
    onRemoved: () => undefined,
  });
  const clientUrl = started.kind === 'member' ? started.clientUrls[0] : undefined;
  if (started.kind !== 'member' || clientUrl === undefined) {
    throw new ServerError('E_DATA_DIR_BOTH', `${options.dataDir} belongs to a proxy`);
  }
  return { clientUrl, close: () => started.stop({ graceMs: 500 }) };
}
