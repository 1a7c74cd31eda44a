// The door of one node. Programs of this machine dial it, and it passes bytes on to the node, so that what is between
// them can be cut, delayed, throttled, reset or refused at any time.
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
  /** By port of the door. */
  readonly targets: readonly { readonly port: number; readonly to: Target }[];
};
type Target = { readonly host: string; readonly port: number };

export type DoorState = {
  /** The node serves. */
  readonly isUp: boolean;
  /** On the bytes of clients, and on those for them. */
  readonly there: LinkRule;
  readonly back: LinkRule;
};

export type DoorSeams = {
  readonly clock: Clock;
  readonly prng: Prng;
  /** Gives the end for a client of a connection to the member at `url`; undefined: it is the connection itself. */
  readonly watch: (member: Socket, url: string) => End | undefined;
};

/** What a dial meets: the node, nobody, or a refusal. */
type Way = 'open' | 'deaf' | 'shut';

export class Door {
  readonly plan: DoorPlan;
  readonly #seams: DoorSeams;
  readonly #entries: readonly Entry[];
  readonly #pairs = new Set<RelayedPair>();
  readonly #unwatched = new Set<RelayedPair>();
  /** Connections that may have sent nothing yet, as Corral's own probes do. */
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

  /** How many connections have nobody who watches them. */
  get unwatched(): number {
    return this.#unwatched.size;
  }

  /** A client has sent something. */
  get isUsed(): boolean {
    return this.#wasUsed || [...this.#open].some(({ bytesRead }) => bytesRead > 0);
  }

  /** Where it leads to. */
  get urls(): readonly string[] {
    return this.plan.targets.map(({ to }) => urlOf(to));
  }

  /** Resolves when it is so for all who dial from then on. */
  async set(state: DoorState): Promise<void> {
    this.#state = state;
    for (const pair of this.#pairs) pair.setRules(state.there, state.back);
    const way = wayOf(state);
    await Promise.all(this.#entries.map((entry) => entry.become(way)));
  }

  /** Both ends of every connection see a reset. */
  reset(): void {
    for (const pair of this.#pairs) pair.reset();
  }

  /** By a connection alone: what is spoken over it may be encrypted. */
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

/** As the keeper knows the member. */
function urlOf({ host, port }: Target): string {
  return `http://${host}:${port}`;
}

/** A handshake needs both directions, and a refusal has to come back. */
function wayOf({ isUp, there, back }: DoorState): Way {
  if (there.cut || back.cut) return 'deaf';
  return isUp && !there.refuse && !back.refuse ? 'open' : 'shut';
}

/** One port of a door. */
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

  /** One turn after another; those that are overtaken are left out. */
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
    // With no file left for a connection, the next one may find one.
    server.on('error', () => undefined);
    return () => {
      // Connections that are there go on.
      server.close();
      return Promise.resolve();
    };
  }
}
