// The client proxy of one node. Programs on the host connect to it, and it relays their bytes to
// the node. This allows the connections to be cut, delayed, throttled, reset or refused while they
// are in use.
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import type { Server, Socket } from 'node:net';
import { listenBacklog, resetConnection, setPauseAwareTimer, systemErrorCode } from '@corral/kit';
import type { Clock, Prng } from '@corral/kit';
import { passRule } from '../../model/runtime/runtime.js';
import type { LinkProbe, LinkRule } from '../../model/runtime/runtime.js';
import type { End } from '../relay/direction.js';
import { RelayedPair } from '../relay/relayed-pair.js';
import { listenDeaf, silentMs } from './deaf-listener.js';

export type DoorPlan = {
  readonly host: string;
  /** The ports that the proxy listens on, each with the address that it forwards to. */
  readonly targets: readonly { readonly port: number; readonly to: Target }[];
};
type Target = { readonly host: string; readonly port: number };

export type DoorState = {
  /** Whether the node's store is serving. */
  readonly isUp: boolean;
  /** `there` is the rule for bytes from clients to the node, and `back` the rule for the opposite direction. */
  readonly there: LinkRule;
  readonly back: LinkRule;
};

export type DoorSeams = {
  readonly clock: Clock;
  readonly prng: Prng;
  /**
   * Intercepts a connection to the member at `url`, and returns the endpoint to relay the client
   * to. Undefined means that the connection is used directly.
   */
  readonly watch: (member: Socket, url: string) => End | undefined;
};

/** How a port treats connection attempts: `open` accepts them, `deaf` lets them hang, and `shut` refuses them. */
type Way = 'open' | 'deaf' | 'shut';

export class Door {
  readonly plan: DoorPlan;
  readonly #seams: DoorSeams;
  readonly #entries: readonly Entry[];
  readonly #pairs = new Set<RelayedPair>();
  readonly #unwatched = new Set<RelayedPair>();
  /** The open client sockets. Some never send data, such as Corral's own probes. */
  readonly #open = new Set<Socket>();
  #wasUsed = false;
  #state: DoorState = { isUp: false, there: passRule, back: passRule };

  constructor(plan: DoorPlan, seams: DoorSeams) {
    this.plan = plan;
    this.#seams = seams;
    this.#entries = plan.targets.map(
      ({ port, to }) =>
        new Entry({ host: plan.host, port }, seams.clock, (accepted) => this.#pass(accepted, to)),
    );
  }

  /** The number of connections that bypass the fault proxy. */
  get unwatched(): number {
    return this.#unwatched.size;
  }

  /** Whether a client has sent data through this proxy. */
  get isUsed(): boolean {
    return this.#wasUsed || [...this.#open].some(({ bytesRead }) => bytesRead > 0);
  }

  /** The URLs that this proxy forwards to. */
  get urls(): readonly string[] {
    return this.plan.targets.map(({ to }) => urlOf(to));
  }

  /** Applies `state`. Resolves once it is in effect for new connections. */
  async set(state: DoorState): Promise<void> {
    this.#state = state;
    for (const pair of this.#pairs) pair.setRules(state.there, state.back);
    const way = wayOf(state);
    await Promise.all(this.#entries.map((entry) => entry.become(way)));
  }

  /** Resets both sides of every connection. */
  reset(): void {
    for (const pair of this.#pairs) pair.reset();
  }

  /** Probes the proxy with a bare TCP connect, because the protocol on the connection may be encrypted. */
  probe(): Promise<LinkProbe> {
    const { host, targets } = this.plan;
    return new Promise((resolve) => {
      const socket = connect({ host, port: targets[0]?.port ?? 0 });
      const end = (result: LinkProbe): void => {
        timer.cancel();
        socket.destroy();
        resolve(result);
      };
      const timer = setPauseAwareTimer(this.#seams.clock, silentMs, () => end('silent'));
      socket.on('connect', () => end('passes'));
      socket.on('error', (error) =>
        end(systemErrorCode(error) === 'ECONNREFUSED' ? 'refused' : 'silent'),
      );
    });
  }

  async close(): Promise<void> {
    for (const pair of this.#pairs) pair.destroy();
    await Promise.all(this.#entries.map((entry) => entry.become('shut')));
  }

  #pass(accepted: Socket, to: Target): void {
    this.#open.add(accepted);
    accepted.once('close', () => {
      this.#open.delete(accepted);
      this.#wasUsed ||= accepted.bytesRead > 0;
    });
    const target = connect({ ...to, allowHalfOpen: true, noDelay: true });
    accepted.on('error', () => target.destroy());
    target.once('error', () => resetConnection(accepted));
    target.once('connect', () => {
      target.removeAllListeners('error');
      accepted.removeAllListeners('error');
      const watched = this.#seams.watch(target, urlOf(to));
      const ends = { accepted, target: watched ?? target, ...this.#seams };
      const pair = new RelayedPair(ends, () => {
        this.#pairs.delete(pair);
        this.#unwatched.delete(pair);
      });
      this.#pairs.add(pair);
      if (watched === undefined) this.#unwatched.add(pair);
      pair.setRules(this.#state.there, this.#state.back);
      pair.start();
    });
  }
}

/** Formats the address as the URL by which the daemon knows the member. */
function urlOf({ host, port }: Target): string {
  return `http://${host}:${port}`;
}

/**
 * A cut in either direction makes connection attempts hang, because both a handshake and a refusal
 * need a round trip.
 */
function wayOf({ isUp, there, back }: DoorState): Way {
  if (there.cut || back.cut) return 'deaf';
  return isUp && !there.refuse && !back.refuse ? 'open' : 'shut';
}

/** The listener on one port of a client proxy. */
class Entry {
  readonly #address: Target;
  readonly #clock: Clock;
  readonly #onConnection: (accepted: Socket) => void;
  #wanted: Way = 'shut';
  #way: Way = 'shut';
  #leave: () => Promise<void> = () => Promise.resolve();
  #turning: Promise<void> = Promise.resolve();

  constructor(address: Target, clock: Clock, onConnection: (accepted: Socket) => void) {
    this.#address = address;
    this.#clock = clock;
    this.#onConnection = onConnection;
  }

  /** Switches to `mode`. Transitions run one at a time, and a mode that has been superseded is skipped. */
  become(way: Way): Promise<void> {
    this.#wanted = way;
    const turned = this.#turning.then(() => this.#turn());
    this.#turning = turned.catch(() => undefined);
    return turned;
  }

  async #turn(): Promise<void> {
    const way = this.#wanted;
    if (way === this.#way) return;
    await this.#leave();
    this.#leave = () => Promise.resolve();
    this.#way = 'shut';
    if (way === 'open') this.#leave = await this.#listen();
    if (way === 'deaf') this.#leave = await listenDeaf(this.#address, this.#clock);
    this.#way = way;
  }

  async #listen(): Promise<() => Promise<void>> {
    const server: Server = createServer(
      { allowHalfOpen: true, pauseOnConnect: true, noDelay: true },
      this.#onConnection,
    );
    server.listen({ ...this.#address, backlog: listenBacklog });
    await once(server, 'listening');
    // Ignore accept errors. If the process is out of file descriptors, a later connection may still
    // succeed.
    server.on('error', () => undefined);
    return () => {
      // Existing connections stay open.
      server.close();
      return Promise.resolve();
    };
  }
}
