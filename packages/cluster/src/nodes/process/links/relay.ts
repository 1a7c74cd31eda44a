// The relay for one ordered pair of nodes. Node S connects to 127.C.S.D to reach node D, and the
// relay forwards to 127.C.0.D. This allows each pair to be cut, delayed, throttled, reset or
// refused separately. A cut delays data and closes without dropping them, so the stream is intact
// after healing.
import { connect, createServer } from 'node:net';
import type { Server, Socket } from 'node:net';
import { resetConnection, setPauseAwareTimer, systemErrorCode } from '@corral/kit';
import type { Clock, Prng, Timer } from '@corral/kit';
import { passRule } from '../../../model/runtime/runtime.js';
import type { LinkProbe, LinkRule } from '../../../model/runtime/runtime.js';
import { RelayedPair } from '../../relay/relayed-pair.js';

/** The minimum wait for a probe's response. A store on the same host responds within a few milliseconds. */
const silentMs = 150;
/**
 * A busy store is slower, so a probe through the relay may take this many times as long as a direct
 * request. A paused store never responds, which `directTimeoutMs` covers.
 */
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
  /** Connections that were accepted during a cut. They receive nothing, and are reset when the cut heals. */
  readonly #silent = new Set<Socket>();
  #servers: Server[] = [];
  #forward: LinkRule = passRule;
  #backward: LinkRule = passRule;
  #up = false;

  constructor(options: RelayOptions) {
    this.#options = options;
  }

  /** Whether this relay forwards exactly these ports. */
  serves(ports: readonly number[]): boolean {
    return this.#options.ports.join() === ports.join();
  }

  /** Marks the target as up. Connections are then accepted, unless a rule refuses them. */
  async open(): Promise<void> {
    this.#up = true;
    await this.#listen();
  }

  /** Marks the target as down. Connections are then refused, as they would be without a relay. */
  shut(): void {
    this.#up = false;
    this.#close();
  }

  /** Sets the rules for the bytes from the connecting node (`forward`) and from the target (`backward`). */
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

  /** Resets both sides of every connection. */
  reset(): void {
    for (const pair of this.#pairs) pair.reset();
    for (const socket of this.#silent) resetConnection(socket);
    this.#silent.clear();
  }

  /**
   * Requests the target store's version through the relay, as a node would. A direct request
   * calibrates the timeout, because on a busy host a slow store would otherwise look like a cut.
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
      // Use a pause-aware timer, because the relay runs in this process and forwards nothing while
      // the process is paused.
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

  /** A cut in either direction blocks new connections, because a handshake needs both. */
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
            // If the relay is closed before it listens, the listen callback never fires, so resolve
            // here.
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
          // Behave like a stopped process, which leaves the connection open but never responds.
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
