// Forwards the connections to one port of localhost, and applies link rules to them as a client proxy does.
import { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { isAddressMissing, localhostAddresses, resetConnection } from '@corral/kit';
import type { Clock, Prng } from '@corral/kit';
import { healthyLinkRule } from '../../model/runtime/runtime.js';
import type { LinkRule } from '../../model/runtime/runtime.js';
import { bindPublishedPort, publishedPortError } from '../../nodes/host/local-port.js';
import { listenBlackhole } from '../../nodes/relay/blackhole-listener.js';
import type { AdmitConnection } from '../../nodes/relay/connect-target.js';
import { PortListener, toListenerMode } from '../../nodes/relay/port-listener.js';
import type { CloseListener } from '../../nodes/relay/port-listener.js';
import { RelayedConnection } from '../../nodes/relay/relayed-connection.js';
import type { Endpoint } from '../../nodes/relay/shaped-pipe.js';

type PortForwarderOptions = {
  readonly hostPort: number;
  readonly connect: () => Duplex;
  readonly admit: AdmitConnection;
  /** See `RelayedConnection`. */
  readonly holdsCloses?: () => boolean;
  readonly clock: Clock;
  readonly prng: Prng;
};

export type PortRules = { readonly toNode: LinkRule; readonly toClient: LinkRule };

export const healthyPortRules: PortRules = { toNode: healthyLinkRule, toClient: healthyLinkRule };

export class PortForwarder {
  readonly #options: PortForwarderOptions;
  readonly #listener: PortListener;
  readonly #connections = new Set<RelayedConnection>();
  #rules = healthyPortRules;

  constructor(options: PortForwarderOptions) {
    this.#options = options;
    this.#listener = new PortListener(
      { open: () => this.#listen(), blackhole: () => this.#listenBlackhole() },
      options.clock,
    );
  }

  get isBound(): boolean {
    return this.#listener.isBound;
  }

  /**
   * Applies the node's state and its link rules to the listener and the open connections. `isUp` says whether
   * the node is up. Throws ClusterError E_PORT_TAKEN.
   */
  setState(isUp: boolean, rules: PortRules): Promise<void> {
    const { toNode, toClient } = rules;
    // Reset the connections of a node that is down, because a killed container does not close them itself.
    if (!isUp && this.#options.holdsCloses?.() !== true) this.reset();
    if (rules !== this.#rules)
      for (const connection of this.#connections) connection.setRules(toNode, toClient);
    this.#rules = rules;
    return this.#listener.setMode(toListenerMode(isUp, toNode, toClient));
  }

  /** Resets both sides of every connection. */
  reset(): void {
    for (const connection of this.#connections) connection.reset();
  }

  close(): Promise<void> {
    this.reset();
    return this.#listener.setMode('closed');
  }

  async #listen(): Promise<CloseListener> {
    const listener = await bindPublishedPort(this.#options.hostPort);
    listener.serve((accepted) => {
      accepted.on('error', () => undefined);
      if (this.#options.admit(accepted)) this.#forward(accepted);
      else resetConnection(accepted);
    });
    return () => listener.close();
  }

  async #listenBlackhole(): Promise<CloseListener> {
    const { hostPort, clock } = this.#options;
    const closers: (() => Promise<void>)[] = [];
    const closeAll = async (): Promise<void> => {
      await Promise.all(closers.map((close) => close()));
    };
    for (const { isOptional = false, ...address } of localhostAddresses(hostPort)) {
      try {
        closers.push(await listenBlackhole(address, clock));
      } catch (error) {
        if (isOptional && isAddressMissing(error)) continue;
        await closeAll();
        throw publishedPortError(hostPort, error);
      }
    }
    return closeAll;
  }

  #forward(accepted: Socket): void {
    const { connect, holdsCloses, clock, prng } = this.#options;
    const target = toEndpoint(connect());
    const connection: RelayedConnection = new RelayedConnection(
      { accepted, target, holdsCloses, clock, prng },
      () => this.#connections.delete(connection),
    );
    // Treat a close before the end of the data as a reset, because a tunnel's stream can be aborted without
    // an error.
    target.on('close', () => {
      if (!target.readableEnded && holdsCloses?.() !== true) connection.reset();
    });
    // Destroy a target socket that is still connecting. It would defer a reset until it has connected, which
    // may take minutes.
    accepted.on('close', () => {
      if (target instanceof Socket && target.connecting) target.destroy();
    });
    this.#connections.add(connection);
    connection.setRules(this.#rules.toNode, this.#rules.toClient);
    connection.start();
  }
}

function toEndpoint(stream: Duplex): Endpoint {
  if (stream instanceof Socket) return stream;
  return Object.assign(stream, {
    resetAndDestroy: () => stream.destroy(new Error('the connection was reset')),
  });
}
