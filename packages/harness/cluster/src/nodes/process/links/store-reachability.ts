// Decides when to open the relays to a node's etcd, which is as soon as it listens. Waiting until
// it is ready would deadlock, because it only becomes ready after the other members have connected
// and sent their data. Until it listens, connections are refused, as they would be without relays.
import { connect } from 'node:net';
import { unbracketHost } from '@corral/kit';
import type { Clock } from '@corral/kit';
import type { UnitState } from '@corral/units';
import { hasListener } from '../../host/socket-owner.js';

/**
 * Between these limits, the polling interval is a fifth of the time since the start. A slow start usually means
 * a busy host, which frequent polls would slow down further.
 */
const intervalMinMs = 20;
const intervalMaxMs = 100;

type StoreReachabilityOptions = {
  /**
   * Returns the URLs that the store listens on. They may change during its start, when its real settings
   * become known.
   */
  readonly getUrls: () => readonly string[];
  readonly clock: Clock;
  readonly onChange: (isReachable: boolean) => Promise<void>;
};

export class StoreReachability {
  readonly #options: StoreReachabilityOptions;
  #generation = 0;

  constructor(options: StoreReachabilityOptions) {
    this.#options = options;
  }

  /**
   * Reports a new state of the store's unit to `onChange`, and resolves when that call has
   * finished. If the unit is activating, also polls in the background until the store listens.
   */
  update(state: UnitState['state']): Promise<void> {
    this.#generation += 1;
    const notified = this.#options.onChange(state === 'active');
    if (state === 'activating') void this.#notifyWhenListening(this.#generation);
    return notified;
  }

  async #notifyWhenListening(generation: number): Promise<void> {
    const { getUrls, clock, onChange } = this.#options;
    const startedAt = clock.now();
    while (!(await areListening(getUrls()))) {
      const intervalMs = Math.max(intervalMinMs, (clock.now() - startedAt) / 5);
      await clock.sleep(Math.min(intervalMs, intervalMaxMs));
      if (generation !== this.#generation) return;
    }
    if (generation === this.#generation) await onChange(true);
  }
}

async function areListening(urls: readonly string[]): Promise<boolean> {
  for (const url of urls) if (!(await isListening(url))) return false;
  return true;
}

/**
 * Whether a server listens at `url`. For http, this tries to connect, which is faster than reading
 * /proc. For https, it reads /proc, because a TLS server logs an error for each connection that
 * sends nothing.
 */
function isListening(url: string): boolean | Promise<boolean> {
  const { protocol, hostname, port } = new URL(url);
  const [host, portNumber] = [unbracketHost(hostname), Number(port)];
  if (protocol === 'https:') return hasListener(host, portNumber);
  return new Promise((resolve) => {
    const socket = connect({ host, port: portNumber });
    socket.on('error', () => resolve(false));
    socket.on('connect', () => {
      resolve(true);
      socket.destroy();
    });
  });
}
