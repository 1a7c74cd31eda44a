// Carries outage votes between the fleetds of simulated machines. A request or response on a link
// that is cut is lost, and the request times out.
import type { HttpRequest, HttpResult, Transport } from '@corral/etcd-client';
import type { Fleetd } from '@corral/fleet';
import type { Network } from '../network/network.js';
import type { SimProcess } from '../time/process.js';

export type PeerTransportOptions = {
  readonly host: string;
  readonly process: SimProcess;
  readonly findDaemon: (host: string) => Fleetd | undefined;
};

export class SimPeerTransport implements Transport {
  readonly #network: Network;
  readonly #options: PeerTransportOptions;

  constructor(network: Network, options: PeerTransportOptions) {
    this.#network = network;
    this.#options = options;
  }

  async exchange(endpoint: string, { method, timeoutMs = 0 }: HttpRequest): Promise<HttpResult> {
    const { host, process, findDaemon } = this.#options;
    const network = this.#network;
    const peer = new URL(endpoint).hostname;
    await process.sleep(network.delay());
    const voter = network.isLinkUp(host, peer) ? findDaemon(peer)?.voter : undefined;
    const vote = method === 'POST' ? voter?.cast() : voter?.read();
    if (vote === undefined || !network.isLinkUp(peer, host)) {
      await process.sleep(timeoutMs);
      return { ok: false, failure: { kind: 'unknown', error: new Error('request timed out') } };
    }
    await process.sleep(network.delay());
    return { ok: true, answer: { status: 200, headers: {}, body: JSON.stringify(vote) } };
  }

  close(): void {
    // There are no pooled connections to close.
  }
}
