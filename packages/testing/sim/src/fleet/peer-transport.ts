// Carries outage votes between the fleetds of simulated machines. A request or response on a link
// that is cut is lost, and the request times out.
import type { HttpRequest, HttpResult, Transport } from '@corral/etcd-client';
import type { Fleetd } from '@corral/fleet';
import type { Network } from '../network/network.js';
import type { SimProcess } from '../time/process.js';

export type SimDaemon = { readonly fleetd: Fleetd; readonly process: SimProcess };

type PeerTransportOptions = {
  readonly host: string;
  readonly process: SimProcess;
  readonly findDaemon: (host: string) => SimDaemon | undefined;
};

export class SimPeerTransport implements Transport {
  readonly #network: Network;
  readonly #options: PeerTransportOptions;

  constructor(network: Network, options: PeerTransportOptions) {
    this.#network = network;
    this.#options = options;
  }

  exchange(endpoint: string, { method, timeoutMs = 0 }: HttpRequest): Promise<HttpResult> {
    const { host, process, findDaemon } = this.#options;
    const network = this.#network;
    const peer = new URL(endpoint).hostname;
    return new Promise((resolve) => {
      const timeout = process.setTimer(timeoutMs, () =>
        resolve({ ok: false, failure: { kind: 'unknown', error: new Error('request timed out') } }),
      );
      const daemon = network.isLinkUp(host, peer) ? findDaemon(peer) : undefined;
      daemon?.process.after(network.delay(), () => {
        const { voter } = daemon.fleetd;
        const body = JSON.stringify(method === 'POST' ? voter.cast() : voter.read());
        if (!network.isLinkUp(peer, host)) return;
        process.after(network.delay(), () => {
          timeout.cancel();
          resolve({ ok: true, answer: { status: 200, headers: {}, body } });
        });
      });
    });
  }

  close(): void {
    // There are no pooled connections to close.
  }
}
