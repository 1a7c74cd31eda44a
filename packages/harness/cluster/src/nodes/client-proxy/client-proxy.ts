// The client proxy of one node. Programs on the host connect to it, and it relays their bytes to
// the node. This allows the connections to be cut, delayed, throttled, reset or refused while they
// are in use.
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import type { Server, Socket } from 'node:net';
import { listenBacklog, setPauseAwareTimer, systemErrorCode } from '@corral/kit';
import { isOutOfDescriptors } from '@corral/kit/internal';
import type { Clock, Prng } from '@corral/kit';
import { healthyLinkRule } from '../../model/runtime/runtime.js';
import type { LinkProbe, LinkRule } from '../../model/runtime/runtime.js';
import { connectTarget, listenRetryMs } from '../relay/connect-target.js';
import type { Admit } from '../relay/connect-target.js';
import type { Endpoint } from '../relay/shaped-pipe.js';
import { RelayedConnection } from '../relay/relayed-connection.js';
import { listenBlackhole, connectTimeoutMs } from './blackhole-listener.js';

export type ClientProxyPlan = {
  readonly host: string;
  /** The ports that the proxy listens on, each with the address that it forwards to. */
  readonly targets: readonly { readonly port: number; readonly to: Address }[];
};
type Address = { readonly host: string; readonly port: number };

export type ClientProxyState = {
  /** For a process node, whether its etcd is listening. For a container node, whether the container is running. */
  readonly isUp: boolean;
  /** The rule for traffic from clients to the node. */
  readonly there: LinkRule;
  /** The rule for traffic from the node to clients. */
  readonly back: LinkRule;
};

export type ClientProxyDependencies = {
  readonly clock: Clock;
  readonly prng: Prng;
  readonly admit: Admit;
  /**
   * Lets the fault proxy intercept a connection to the member at `url`. Returns the endpoint to
   * relay the client's traffic to, or undefined to relay it directly to `member`.
   */
  readonly intercept: (member: Socket, url: string) => Endpoint | undefined;
};

/** Whether a port accepts connection attempts, lets them hang, or refuses them. */
type ListenerMode = 'open' | 'blackhole' | 'closed';

export class ClientProxy {
  readonly plan: ClientProxyPlan;
  readonly #dependencies: ClientProxyDependencies;
  readonly #listeners: readonly PortListener[];
  readonly #connections = new Set<RelayedConnection>();
  readonly #unwatchedConnections = new Set<RelayedConnection>();
  /** The open client sockets, including those that have sent no data, such as Corral's own probes. */
  readonly #clientSockets = new Set<Socket>();
  #wasUsed = false;
  #state: ClientProxyState = { isUp: false, there: healthyLinkRule, back: healthyLinkRule };

  constructor(plan: ClientProxyPlan, dependencies: ClientProxyDependencies) {
    this.plan = plan;
    this.#dependencies = dependencies;
    this.#listeners = plan.targets.map(
      ({ port, to: address }) =>
        new PortListener({ host: plan.host, port }, dependencies.clock, (accepted) =>
          this.#relay(accepted, address),
        ),
    );
  }

  /** The number of connections that bypass the fault proxy. */
  get unwatchedCount(): number {
    return this.#unwatchedConnections.size;
  }

  get isUsed(): boolean {
    return this.#wasUsed || [...this.#clientSockets].some(({ bytesRead }) => bytesRead > 0);
  }

  get urls(): readonly string[] {
    return this.plan.targets.map(({ to: address }) => toUrl(address));
  }

  /** Resolves once `state` is in effect for new connections. */
  async setState(state: ClientProxyState): Promise<void> {
    this.#state = state;
    for (const connection of this.#connections) connection.setRules(state.there, state.back);
    const mode = toListenerMode(state);
    await Promise.all(this.#listeners.map((listener) => listener.setMode(mode)));
  }

  /** Resets both sides of every connection. */
  reset(): void {
    for (const connection of this.#connections) connection.reset();
  }

  /** Uses a bare TCP connect, because the protocol on the connection may be encrypted. */
  probe(): Promise<LinkProbe> {
    const { host, targets } = this.plan;
    return new Promise((resolve) => {
      const socket = connect({ host, port: targets[0]?.port ?? 0 });
      const finish = (result: LinkProbe): void => {
        timer.cancel();
        socket.destroy();
        resolve(result);
      };
      const timer = setPauseAwareTimer(this.#dependencies.clock, connectTimeoutMs, () =>
        finish('silent'),
      );
      socket.on('connect', () => finish('passes'));
      socket.on('error', (error) =>
        finish(systemErrorCode(error) === 'ECONNREFUSED' ? 'refused' : 'silent'),
      );
    });
  }

  async close(): Promise<void> {
    for (const connection of this.#connections) connection.destroy();
    await Promise.all(this.#listeners.map((listener) => listener.setMode('closed')));
  }

  #relay(accepted: Socket, address: Address): void {
    this.#clientSockets.add(accepted);
    accepted.once('close', () => {
      this.#clientSockets.delete(accepted);
      this.#wasUsed ||= accepted.bytesRead > 0;
    });
    connectTarget(accepted, address, this.#dependencies.admit, (target) => {
      const intercepted = this.#dependencies.intercept(target, toUrl(address));
      const options = { accepted, target: intercepted ?? target, ...this.#dependencies };
      const connection = new RelayedConnection(options, () => {
        this.#connections.delete(connection);
        this.#unwatchedConnections.delete(connection);
      });
      this.#connections.add(connection);
      if (intercepted === undefined) this.#unwatchedConnections.add(connection);
      connection.setRules(this.#state.there, this.#state.back);
      connection.start();
    });
  }
}

/** The daemon identifies a member by this URL. */
function toUrl({ host, port }: Address): string {
  return `http://${host}:${port}`;
}

/**
 * If either direction is cut, new connections hang, because both accepting and refusing a
 * connection need a round trip.
 */
function toListenerMode({ isUp, there: toNode, back: toClient }: ClientProxyState): ListenerMode {
  if (toNode.cut || toClient.cut) return 'blackhole';
  return isUp && !toNode.refuse && !toClient.refuse ? 'open' : 'closed';
}

class PortListener {
  readonly #address: Address;
  readonly #clock: Clock;
  readonly #onConnection: (accepted: Socket) => void;
  #desiredMode: ListenerMode = 'closed';
  #mode: ListenerMode = 'closed';
  #closeListener: () => Promise<void> = () => Promise.resolve();
  #transition: Promise<void> = Promise.resolve();

  constructor(address: Address, clock: Clock, onConnection: (accepted: Socket) => void) {
    this.#address = address;
    this.#clock = clock;
    this.#onConnection = onConnection;
  }

  /** Transitions run one at a time, and a mode that has been superseded is skipped. */
  setMode(mode: ListenerMode): Promise<void> {
    this.#desiredMode = mode;
    const transition = this.#transition.then(() => this.#applyMode());
    this.#transition = transition.catch((error: unknown) => {
      if (!isOutOfDescriptors(error)) return;
      const retry = (): void => void this.setMode(this.#desiredMode).catch(() => undefined);
      this.#clock.setTimer(listenRetryMs, retry, { background: true });
    });
    return transition;
  }

  async #applyMode(): Promise<void> {
    const mode = this.#desiredMode;
    if (mode === this.#mode) return;
    await this.#closeListener();
    this.#closeListener = () => Promise.resolve();
    this.#mode = 'closed';
    if (mode === 'open') this.#closeListener = await this.#listen();
    if (mode === 'blackhole')
      this.#closeListener = await listenBlackhole(this.#address, this.#clock);
    this.#mode = mode;
  }

  async #listen(): Promise<() => Promise<void>> {
    const server: Server = createServer(
      { allowHalfOpen: true, pauseOnConnect: true, noDelay: true },
      this.#onConnection,
    );
    server.listen({ ...this.#address, backlog: listenBacklog });
    await once(server, 'listening');
    // Ignore accept errors, such as running out of file descriptors. A later connection may still
    // succeed.
    server.on('error', () => undefined);
    return () => {
      // Existing connections stay open.
      server.close();
      return Promise.resolve();
    };
  }
}
