// The client proxy of one node. Programs on the host connect to it, and it relays their bytes to
// the node. This allows the connections to be cut, delayed, throttled, reset or refused while they
// are in use.
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import type { Socket } from 'node:net';
import { listenBacklog, setPauseAwareTimer, systemErrorCode } from '@corral/kit';
import type { Clock, Prng } from '@corral/kit';
import { healthyLinkRule } from '../../model/runtime/runtime.js';
import type { LinkProbe, LinkRule } from '../../model/runtime/runtime.js';
import { connectTarget } from '../relay/connect-target.js';
import type { AdmitConnection } from '../relay/connect-target.js';
import type { Endpoint } from '../relay/shaped-pipe.js';
import { RelayedConnection } from '../relay/relayed-connection.js';
import { listenBlackhole, connectTimeoutMs } from '../relay/blackhole-listener.js';
import { PortListener, toListenerMode } from '../relay/port-listener.js';
import type { CloseListener } from '../relay/port-listener.js';

export type ClientProxyPlan = {
  readonly host: string;
  /** The ports that the proxy listens on, each with the address that it forwards to. */
  readonly targets: readonly { readonly port: number; readonly to: Address }[];
};
type Address = { readonly host: string; readonly port: number };

export type ClientProxyState = {
  /** For a process node, whether its etcd is listening. For a container node, whether the container is running. */
  readonly isUp: boolean;
  /** See `NodeRuntime.holdCloses`. */
  readonly holdsCloses?: boolean;
  /** The rule for traffic from clients to the node. */
  readonly there: LinkRule;
  /** The rule for traffic from the node to clients. */
  readonly back: LinkRule;
};

export type ClientProxyDependencies = {
  readonly clock: Clock;
  readonly prng: Prng;
  readonly admit: AdmitConnection;
  /**
   * Lets the fault proxy intercept a connection to the member at `url`. Returns the endpoint to
   * relay the client's traffic to, or undefined to relay it directly to `member`.
   */
  readonly intercept: (member: Socket, url: string) => Endpoint | undefined;
};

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
    const { clock } = dependencies;
    this.#listeners = plan.targets.map(({ port, to: target }) => {
      const address = { host: plan.host, port };
      const open = (): Promise<CloseListener> =>
        listen(address, (accepted) => this.#relay(accepted, target));
      return new PortListener({ open, blackhole: () => listenBlackhole(address, clock) }, clock);
    });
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
    if (this.#state.holdsCloses === true && state.holdsCloses !== true) this.reset();
    this.#state = state;
    for (const connection of this.#connections) connection.setRules(state.there, state.back);
    const mode = toListenerMode(state.isUp, state.there, state.back);
    await Promise.all(this.#listeners.map((listener) => listener.setMode(mode)));
  }

  /** Resets both sides of every connection. */
  reset(): void {
    for (const connection of this.#connections) connection.reset();
  }

  /**
   * Tests whether a client can connect to this proxy. Only opens a TCP connection and sends no request,
   * because the connection may require encryption.
   */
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
      const options = {
        accepted,
        target: intercepted ?? target,
        holdsCloses: () => this.#state.holdsCloses === true,
        ...this.#dependencies,
      };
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

/** Returns the URL by which the daemon identifies the member at this address. */
function toUrl({ host, port }: Address): string {
  return `http://${host}:${port}`;
}

async function listen(
  address: Address,
  onConnection: (accepted: Socket) => void,
): Promise<CloseListener> {
  const server = createServer(
    { allowHalfOpen: true, pauseOnConnect: true, noDelay: true },
    onConnection,
  );
  server.listen({ ...address, backlog: listenBacklog });
  await once(server, 'listening');
  // Ignore accept errors, such as running out of file descriptors. A later connection may still
  // succeed.
  server.on('error', () => undefined);
  // Closing the listener leaves the existing connections open.
  return () => void server.close();
}
