// The relay for one ordered pair of nodes. In cluster C, node S reaches node D by connecting to
// 127.C.S.D, and the relay forwards to 127.C.0.D. Each pair can therefore be cut, delayed,
// throttled, reset or refused separately. A cut holds back data and connection closes but drops
// nothing, so the stream is intact after healing.
import { connect, createServer } from 'node:net';
import type { AddressInfo, Server, Socket } from 'node:net';
import {
  isAddressInUse,
  isOutOfDescriptors,
  resetConnection,
  setPauseAwareTimer,
  systemErrorCode,
} from '@corral/kit';
import type { Clock, Prng, Timer } from '@corral/kit';
import { healthyLinkRule } from '../../../model/runtime/runtime.js';
import type { LinkProbe, LinkRule } from '../../../model/runtime/runtime.js';
import { connectTarget, listenRetryMs } from '../../relay/connect-target.js';
import type { AdmitConnection } from '../../relay/connect-target.js';
import { RelayedConnection } from '../../relay/relayed-connection.js';

/** The minimum wait for a probe's response. A store on the same host responds within a few milliseconds. */
const probeTimeoutMinMs = 150;
/**
 * A probe through the relay may take this many times as long as a direct request, which allows for
 * a busy store.
 */
const relayLatencyFactor = 3;
/** How long a probe waits if even the direct request gets no response, as when the store is paused. */
const directTimeoutMs = 1_000;
const versionRequest = 'GET /version HTTP/1.1\r\nHost: probe\r\nConnection: close\r\n\r\n';

type RelayOptions = {
  readonly listenHost: string;
  readonly targetHost: string;
  readonly ports: readonly number[];
  /** The relay's own port for each of `ports`. Defaults to the same ports. */
  readonly listenPorts?: readonly number[];
  /** Decides whether a new connection is accepted. Connections to `peerPorts` are always accepted. */
  readonly admit?: AdmitConnection | undefined;
  readonly peerPorts?: readonly number[];
  /** A server that takes the connections to `peerPorts` in place of the target. It is closed with the relay. */
  readonly peerServer?: Server | undefined;
  /** See `RelayedConnection`. */
  readonly holdsCloses?: () => boolean;
  readonly clock: Clock;
  readonly prng: Prng;
};

export class LinkRelay {
  readonly #options: RelayOptions;
  readonly #connections = new Set<RelayedConnection>();
  /** Connections that were accepted during a cut. They receive nothing, and are reset when the cut heals. */
  readonly #stalledSockets = new Set<Socket>();
  #servers: Server[] = [];
  #forward: LinkRule = healthyLinkRule;
  #backward: LinkRule = healthyLinkRule;
  #isTargetUp = false;

  constructor(options: RelayOptions) {
    this.#options = options;
  }

  /** Whether this relay forwards exactly these ports. */
  serves(ports: readonly number[]): boolean {
    return this.#options.ports.join() === ports.join();
  }

  /** Marks the target as up. From now on, connections are accepted unless a rule refuses them. */
  async markUp(): Promise<void> {
    this.#isTargetUp = true;
    await this.#listen();
  }

  /** Marks the target as down. From now on, connections are refused, as they would be without a relay. */
  markDown(): void {
    this.#isTargetUp = false;
    this.#closeServers();
  }

  /** Sets the rules for the bytes from the connecting node (`forward`) and from the target (`backward`). */
  async setRules(forward: LinkRule, backward: LinkRule): Promise<void> {
    this.#forward = forward;
    this.#backward = backward;
    for (const connection of this.#connections) connection.setRules(forward, backward);
    if (!this.#isCut) {
      for (const socket of this.#stalledSockets) resetConnection(socket);
      this.#stalledSockets.clear();
    }
    if (this.#isRefused) this.#closeServers();
    else if (this.#isTargetUp) await this.#listen();
  }

  /** Resets both sides of every connection. */
  reset(): void {
    for (const connection of this.#connections) connection.reset();
    for (const socket of this.#stalledSockets) resetConnection(socket);
    this.#stalledSockets.clear();
  }

  /**
   * Probes the link by requesting the target's /version through the relay. A parallel direct
   * request measures how slow the target is and sets the timeout. Otherwise a slow store on a busy
   * host would look like a cut link.
   */
  probe(): Promise<LinkProbe> {
    const { listenHost, targetHost, ports, listenPorts = ports, clock } = this.#options;
    const startedAt = clock.now();
    return new Promise((resolve) => {
      const sockets = [
        connect({ host: listenHost, port: listenPorts[0] ?? 0 }),
        connect({ host: targetHost, port: ports[0] ?? 0 }),
      ];
      const finish = (result: LinkProbe): void => {
        timer.cancel();
        for (const socket of sockets) socket.destroy();
        resolve(result);
      };
      // Use a pause-aware timer, because the relay runs in this process and forwards nothing while
      // the process is paused.
      const startTimeout = (ms: number): Timer =>
        setPauseAwareTimer(clock, ms, () => finish('silent'));
      let timer = startTimeout(directTimeoutMs);
      const onDirectResult = (): void => {
        direct?.destroy();
        timer.cancel();
        timer = startTimeout(
          Math.max(probeTimeoutMinMs, relayLatencyFactor * (clock.now() - startedAt)),
        );
      };
      const [relayed, direct] = sockets;
      relayed?.on('error', (error) =>
        finish(systemErrorCode(error) === 'ECONNREFUSED' ? 'refused' : 'silent'),
      );
      relayed?.on('end', () => finish('silent'));
      relayed?.on('data', () => finish('passes'));
      direct?.once('data', onDirectResult);
      direct?.once('error', onDirectResult);
      for (const socket of sockets) socket.write(versionRequest);
    });
  }

  close(): void {
    this.markDown();
    this.#options.peerServer?.close();
    for (const connection of this.#connections) connection.destroy();
    for (const socket of this.#stalledSockets) socket.destroy();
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
    const { listenHost, ports, listenPorts = ports } = this.#options;
    this.#servers = ports.map((port) => this.#createServer(port));
    await Promise.all(
      this.#servers.map(
        (server, i) =>
          new Promise<void>((resolve, reject) => {
            server.on('error', reject);
            // Also resolve on 'close', because the listen callback never fires if the server is
            // closed first.
            server.once('close', resolve);
            server.listen({ host: listenHost, port: listenPorts[i] ?? 0 }, resolve);
          }),
      ),
    ).catch((error: unknown) => {
      this.#closeServers();
      // A child process that is starting may still hold the previous listener. See port-listener.ts.
      if (isOutOfDescriptors(error) || isAddressInUse(error)) this.#scheduleListen();
      throw error;
    });
  }

  #scheduleListen(): void {
    const retry = (): void => {
      if (this.#isTargetUp) this.#listen().catch(() => undefined);
    };
    this.#options.clock.setTimer(listenRetryMs, retry, { background: true });
  }

  #closeServers(): void {
    for (const server of this.#servers) server.close();
    this.#servers = [];
  }

  #createServer(port: number): Server {
    return createServer(
      { allowHalfOpen: true, pauseOnConnect: true, noDelay: true },
      (accepted) => {
        if (this.#isCut) {
          // Behave like a stopped process, which leaves the connection open but never responds.
          this.#stalledSockets.add(accepted);
          accepted.on('error', () => undefined);
          accepted.on('close', () => this.#stalledSockets.delete(accepted));
          return;
        }
        const { targetHost, peerPorts = [], admit, peerServer } = this.#options;
        const standIn = peerPorts.includes(port)
          ? (peerServer?.address() as AddressInfo | null)
          : null;
        const isExempt = admit === undefined || peerPorts.includes(port);
        connectTarget(
          accepted,
          { host: standIn?.address ?? targetHost, port: standIn?.port ?? port },
          isExempt ? () => true : admit,
          (target) => {
            const connection = new RelayedConnection({ ...this.#options, accepted, target }, () =>
              this.#connections.delete(connection),
            );
            this.#connections.add(connection);
            connection.setRules(this.#forward, this.#backward);
            connection.start();
          },
        );
      },
    );
  }
}
