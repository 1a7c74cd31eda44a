// The fault proxy for etcd. It listens on one port per member, and tracks the current run of the
// application.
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
  /** Kills the leader for the `leader-killed` fault, which cannot be injected without this callback. */
  readonly killLeader?: KillLeader;
  /** If set, applications connect to the proxy over TLS. Connections to the members are always unencrypted. */
  readonly tls?: Tls | undefined;
};

export class Witness {
  readonly #clock: Clock;
  readonly #members: readonly string[];
  readonly #store: Store;
  readonly #proxies: MemberProxy[] = [];
  readonly #listeners = new Set<Listener>();
  /** Connections to etcd servers that the application started itself. */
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

  /**
   * Opens a proxy on a free loopback port for each client URL in `members`. Resolves once all ports
   * are listening.
   */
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

  /** The proxy's URLs, in the same order as `members`. */
  get urls(): readonly string[] {
    return this.#proxies.map(({ url }) => url);
  }

  /** The requests recorded since `begin`. The array keeps growing, and responses are filled in as they arrive. */
  get seen(): readonly Seen[] {
    return this.#run.seen;
  }

  /**
   * The outage caused by `late-start` or `unavailable`. `from` is in milliseconds since `begin`.
   * Undefined until an outage starts, which for `late-start` is at the first connection attempt.
   */
  get outage(): { readonly from: number } | undefined {
    const from = this.#late?.from;
    return from === undefined ? undefined : { from };
  }

  /**
   * The number of connections accepted since `begin`. Some carry only unrecorded requests, such as
   * health checks.
   */
  get connections(): number {
    return this.#connections;
  }

  /**
   * Forwards connections from `listener` to the first of `members` that is up (default: all
   * members). The caller still owns the listener and must close it.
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
   * Forwards connections from `listener` to an etcd server that the application started itself.
   * Requests to that server are part of the current run, like all others. Returns a function that
   * unregisters the server. The caller must close the listener.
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
      // This server already advertises the listener's URLs, so there is nothing to rewrite.
      this.#link(pair, new Disguise());
      wire.resume();
    });
    this.#add(listener);
    return () => {
      this.#listeners.delete(listener);
      this.#store.ownServers.delete(server);
    };
  }

  /**
   * Starts a new run: closes the previous run's connections and clears the recorded requests. The
   * fault in `options.failure` is injected once.
   */
  begin(run: RunOptions = {}): void {
    this.#late?.end();
    this.#run = new EtcdRun(this.#clock, this.#store, run);
    this.#connections = 0;
    const isLate = run.failure?.kind === 'late-start';
    this.#late = isLate ? new LateStart(this.#clock, (isShut) => this.#shut(isShut)) : undefined;
    this.#run.restart.onBegin(() => {
      this.#late?.end();
      // The `unavailable` fault closes the ports like `late-start`, but without waiting for a
      // connection.
      this.#late = new LateStart(this.#clock, (isShut) => this.#shut(isShut));
      this.#late.admits();
    });
    for (const proxy of this.#proxies) proxy.clear();
    for (const pair of this.#ownPairs) pair.destroy();
  }

  /**
   * Ends any ongoing outage after the application has exited. Resolves once the members' ports are
   * listening again.
   */
  async end(): Promise<void> {
    if (this.#late?.isOn !== true) return;
    this.#late.end();
    await this.ready();
  }

  /**
   * Injects a fault into the `count`th request from now on in this run that matches `name`, in
   * which `*` matches any text.
   */
  failNext(name: string, kind: FailureKind, count = 1): NextFailure {
    return this.#run.failNext(name, kind, count);
  }

  /**
   * Resolves once every running member is reachable through the proxy, including a member that has
   * just restarted.
   */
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
      // If another process has taken the port, the listener's owner finds out before the next run.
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
