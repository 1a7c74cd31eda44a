// Stands before the members of a store, one port for each, and knows which run of the program it serves.
import { connect } from 'node:net';
import type { Clock, Listener } from '@corral/kit';
import { Disguise } from './calls/disguise.js';
import { LateStart } from './late-start.js';
import { beginLink } from './links/begin-link.js';
import { MemberProxy } from './links/member-proxy.js';
import { addressOf } from './links/address.js';
import type { Address } from './links/address.js';
import type { Tls } from './links/member-proxy.js';
import { Pair } from './links/pair.js';
import { turnAway } from './links/turn-away.js';
import type { FailureKind, Seen } from '../names/seen.js';
import type { NextFailure } from '../run/awaited-failures.js';
import { EtcdRun } from './run/run.js';
import type { RunOptions } from '../run/run.js';
import { Store } from './run/store.js';
import type { KillLeader } from './run/store.js';

export type WitnessOptions = {
  readonly members: readonly string[];
  readonly clock: Clock;
  /** For `leader-killed`, which hits no request without it. */
  readonly killLeader?: KillLeader;
  /** Programs speak TLS with the witness, which speaks plainly with the members. */
  readonly tls?: Tls | undefined;
};

export class Witness {
  readonly #clock: Clock;
  readonly #members: readonly string[];
  readonly #store: Store;
  readonly #proxies: MemberProxy[] = [];
  readonly #listeners = new Set<Listener>();
  /** Connections to servers that the program has started itself. */
  readonly #ownPairs = new Set<Pair>();
  #disguise: Disguise;
  #run: EtcdRun;
  #late: LateStart | undefined;
  #connections = 0;

  private constructor({ clock, members, killLeader = cannotKill }: WitnessOptions) {
    this.#clock = clock;
    this.#members = members;
    this.#store = new Store(() => members, killLeader);
    this.#disguise = new Disguise(members, []);
    this.#run = new EtcdRun(clock, this.#store);
  }

  /** Stands before each member (client URLs), on loopback with free ports; resolves when all of them listen. */
  static async open(options: WitnessOptions): Promise<Witness> {
    const witness = new Witness(options);
    try {
      await witness.#listen(options.members.map(addressOf), options.tls);
    } catch (error) {
      await witness.close();
      throw error;
    }
    return witness;
  }

  /** In the order of the members. */
  get urls(): readonly string[] {
    return this.#proxies.map(({ url }) => url);
  }

  /** What has passed since `begin`. It grows, and answers come later. */
  get seen(): readonly Seen[] {
    return this.#run.seen;
  }

  /** Of `late-start` and `unavailable`, in milliseconds since `begin`. Undefined while nobody has tried to connect. */
  get outage(): { readonly from: number } | undefined {
    const from = this.#late?.from;
    return from === undefined ? undefined : { from };
  }

  /** Accepted since `begin`. Some carry only requests that `seen` leaves out, such as health checks. */
  get connections(): number {
    return this.#connections;
  }

  /**
   * Leads the connections of `listener` to the first living one of `members` (default: all). The caller keeps the
   * listener, and closes it.
   */
  serve(listener: Listener, members = this.#members): void {
    const proxies = members.flatMap((url) => this.#proxies[this.#members.indexOf(url)] ?? []);
    this.#add(listener);
    listener.serve((wire) => {
      const proxy = proxies.find(({ isMemberUp }) => isMemberUp);
      if (proxy === undefined) turnAway(wire);
      else proxy.accept(wire);
    });
  }

  /**
   * Leads the connections of `listener` to a server that the program has started itself. Its requests belong to the
   * present run like all others. Gives what ends this; the caller closes the listener.
   */
  standBefore(server: string, listener: Listener): () => void {
    const { host, port } = addressOf(server);
    this.#store.ownServers.add(server);
    listener.serve((wire) => {
      if (!this.#admits()) {
        turnAway(wire);
        return;
      }
      const member = connect({ host, port, allowHalfOpen: true, noDelay: true });
      const pair = new Pair({ client: wire, member, wire }, server, () => Promise.resolve(true));
      this.#ownPairs.add(pair);
      wire.once('close', () => this.#ownPairs.delete(pair));
      // It advertises the listener's URLs by itself.
      this.#link(pair, new Disguise());
      wire.resume();
    });
    this.#add(listener);
    return () => {
      this.#listeners.delete(listener);
      this.#store.ownServers.delete(server);
    };
  }

  /** A new run begins: connections of the last one end, `seen` is empty. `failure` hits once. */
  begin(run: RunOptions = {}): void {
    this.#late?.end();
    this.#run = new EtcdRun(this.#clock, this.#store, run);
    this.#connections = 0;
    const isLate = run.failure?.kind === 'late-start';
    this.#late = isLate ? new LateStart(this.#clock, (isShut) => this.#shut(isShut)) : undefined;
    this.#run.restart.onBegin(() => {
      this.#late?.end();
      // `unavailable` closes the ports in the same way, at once.
      this.#late = new LateStart(this.#clock, (isShut) => this.#shut(isShut));
      this.#late.admits();
    });
    for (const proxy of this.#proxies) proxy.clear();
    for (const pair of this.#ownPairs) pair.destroy();
  }

  /** The program has ended: an outage that is still on ends now. Resolves when the members' ports listen again. */
  async end(): Promise<void> {
    if (this.#late?.isOn !== true) return;
    this.#late.end();
    await this.ready();
  }

  /** In the present run the `count`th request of that name from now on fails; a star in it stands for any text. */
  failNext(name: string, kind: FailureKind, count = 1): NextFailure {
    return this.#run.failNext(name, kind, count);
  }

  /** Resolves when programs reach each member that is there, also one that has just come back. */
  async ready(): Promise<void> {
    await Promise.all(this.#proxies.map((proxy) => proxy.follow()));
  }

  async close(): Promise<void> {
    this.#late?.end();
    for (const listener of this.#listeners) listener.serve(undefined);
    for (const pair of this.#ownPairs) pair.destroy();
    await Promise.all(this.#proxies.map((proxy) => proxy.close()));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #link(pair: Pair, disguise: Disguise): void {
    for (const socket of [pair.client, pair.member]) {
      socket.prependListener('data', () => (this.#store.current = pair.url));
    }
    beginLink(pair, this.#run, disguise);
  }

  #add(listener: Listener): void {
    this.#listeners.add(listener);
    if (this.#late?.isOn === true) listener.shut();
  }

  #admits(): boolean {
    this.#connections += 1;
    return this.#late?.admits() ?? true;
  }

  #shut(isShut: boolean): void {
    for (const proxy of this.#proxies) proxy.shut(isShut);
    for (const listener of this.#listeners) {
      if (isShut) listener.shut();
      // Its owner finds out before the next run if another program has taken the port.
      else listener.reopen().catch(() => undefined);
    }
  }

  async #listen(addresses: readonly Address[], tls: Tls | undefined): Promise<void> {
    for (const member of addresses) {
      const onPair = (pair: Pair): void => this.#link(pair, this.#disguise);
      const admits = (): boolean => this.#admits();
      this.#proxies.push(
        await MemberProxy.open({ clock: this.#clock, member, onPair, admits, tls }),
      );
    }
    this.#disguise = new Disguise(this.#members, this.urls);
  }
}

function cannotKill(): Promise<void> {
  return Promise.reject(
    new Error('the fault-injection proxy cannot kill the leader: it was opened without killLeader'),
  );
}
