// One directed pair of nodes: what node S dials for node D arrives here, at 127.C.S.D, and goes on to
// 127.C.0.D. The relay knows both ends, so this pair can be cut, delayed, throttled, reset or refused
// alone. A cut stalls bytes and holds closes back; it never swallows anything, so the stream is whole
// after healing.
import { connect, createServer } from 'node:net';
import type { Server, Socket } from 'node:net';
import { resetConnection, setPauseAwareTimer, systemErrorCode } from '@corral/kit';
import type { Clock, Prng, Timer } from '@corral/kit';
import { passRule } from '../../../model/runtime/runtime.js';
import type { LinkProbe, LinkRule } from '../../../model/runtime/runtime.js';
import { RelayedPair } from '../../relay/relayed-pair.js';

/** A store on the same machine answers in a few milliseconds. */
const silentMs = 150;
/** A busy one takes longer, and the way over a link some times as long; one that is paused never answers. */
const linkFactor = 3;
const directMs = 1_000;
const versionRequest = 'GET /version HTTP/1.1\r\nHost: probe\r\nConnection: close\r\n\r\n';

export type RelayOptions = {
  readonly listenHost: string;
  readonly targetHost: string;
  readonly ports: readonly number[];
  readonly clock: Clock;
  readonly prng: Prng;
};

export class LinkRelay {
  readonly #options: RelayOptions;
  readonly #pairs = new Set<RelayedPair>();
  /** Accepted during a cut: silence, until healing resets them. */
  readonly #silent = new Set<Socket>();
  #servers: Server[] = [];
  #forward: LinkRule = passRule;
  #backward: LinkRule = passRule;
  /** The target serves. */
  #up = false;

  constructor(options: RelayOptions) {
    this.#options = options;
  }

  /** It relays exactly these ports. */
  serves(ports: readonly number[]): boolean {
    return this.#options.ports.join() === ports.join();
  }

  /** The target serves: dials are taken, unless they are to be refused. */
  async open(): Promise<void> {
    this.#up = true;
    await this.#listen();
  }

  /** The target is gone: dials are refused, as they would be without a relay. */
  shut(): void {
    this.#up = false;
    this.#close();
  }

  /** Sets the rules for the bytes of the dialling node, and for those of the dialled one. */
  async setRules(forward: LinkRule, backward: LinkRule): Promise<void> {
    this.#forward = forward;
    this.#backward = backward;
    for (const pair of this.#pairs) pair.setRules(forward, backward);
    if (!this.#isCut) {
      for (const socket of this.#silent) resetConnection(socket);
      this.#silent.clear();
    }
    if (this.#isRefused) this.#close();
    else if (this.#up) await this.#listen();
  }

  /** Both ends of every connection see a reset. */
  reset(): void {
    for (const pair of this.#pairs) pair.reset();
    for (const socket of this.#silent) resetConnection(socket);
    this.#silent.clear();
  }

  /**
   * Asks the store at the far end for its version, the way a node's own dial goes. It is asked directly
   * besides: on a busy machine a store is silent for longer than a cut takes to be seen.
   */
  probe(): Promise<LinkProbe> {
    const { listenHost, targetHost, ports, clock } = this.#options;
    const port = ports[0] ?? 0;
    const begun = clock.now();
    return new Promise((resolve) => {
      const sockets = [listenHost, targetHost].map((host) => connect({ host, port }));
      const end = (result: LinkProbe): void => {
        timer.cancel();
        for (const socket of sockets) socket.destroy();
        resolve(result);
      };
      // The relay runs in this process: while that stands still, nothing can pass.
      const silentAfter = (ms: number): Timer => setPauseAwareTimer(clock, ms, () => end('silent'));
      let timer = silentAfter(directMs);
      const onDirect = (): void => {
        direct?.destroy();
        timer.cancel();
        timer = silentAfter(Math.max(silentMs, linkFactor * (clock.now() - begun)));
      };
      const [linked, direct] = sockets;
      linked?.on('error', (error) =>
        end(systemErrorCode(error) === 'ECONNREFUSED' ? 'refused' : 'silent'),
      );
      linked?.on('end', () => end('silent'));
      linked?.on('data', () => end('passes'));
      direct?.once('data', onDirect);
      direct?.once('error', onDirect);
      for (const socket of sockets) socket.write(versionRequest);
    });
  }

  close(): void {
    this.shut();
    for (const pair of this.#pairs) pair.destroy();
    for (const socket of this.#silent) socket.destroy();
  }

  /** A handshake needs both directions. */
  get #isCut(): boolean {
    return this.#forward.cut || this.#backward.cut;
  }

  get #isRefused(): boolean {
    return this.#forward.refuse || this.#backward.refuse;
  }

  async #listen(): Promise<void> {
    if (this.#servers.length > 0 || this.#isRefused) return;
    const { listenHost, ports } = this.#options;
    this.#servers = ports.map((port) => this.#serve(port));
    await Promise.all(
      this.#servers.map(
        (server, i) =>
          new Promise<void>((resolve, reject) => {
            server.once('error', reject);
            // A relay that is shut before it listens does not come up, and nobody waits for it.
            server.once('close', resolve);
            server.listen({ host: listenHost, port: ports[i] ?? 0 }, resolve);
          }),
      ),
    ).catch((error: unknown) => {
      this.#close();
      throw error;
    });
  }

  #close(): void {
    for (const server of this.#servers) server.close();
    this.#servers = [];
  }

  #serve(port: number): Server {
    return createServer(
      { allowHalfOpen: true, pauseOnConnect: true, noDelay: true },
      (accepted) => {
        if (this.#isCut) {
          // As a stopped process: the connection is there, and nothing ever comes.
          this.#silent.add(accepted);
          accepted.on('error', () => undefined);
          accepted.on('close', () => this.#silent.delete(accepted));
          return;
        }
        const { targetHost, clock, prng } = this.#options;
        const target = connect({ host: targetHost, port, allowHalfOpen: true, noDelay: true });
        accepted.on('error', () => target.destroy());
        target.once('error', () => resetConnection(accepted));
        target.once('connect', () => {
          target.removeAllListeners('error');
          accepted.removeAllListeners('error');
          const pair = new RelayedPair({ accepted, target, clock, prng }, () =>
            this.#pairs.delete(pair),
          );
          this.#pairs.add(pair);
          pair.setRules(this.#forward, this.#backward);
          pair.start();
        });
      },
    );
  }
}
