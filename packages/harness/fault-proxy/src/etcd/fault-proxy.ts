// The fault proxy for etcd. It listens on one port per member, and tracks the current run of the
// application.
import { connect } from 'node:net';
import type { Clock, Listener } from '@corral/kit';
import { MemberUrlRewriter } from './calls/member-url-rewriter.js';
import { LateStartOutage } from './late-start-outage.js';
import { startRelay } from './connections/start-relay.js';
import { MemberProxy } from './connections/member-proxy.js';
import { parseMemberAddress } from './connections/address.js';
import type { Address } from './connections/address.js';
import type { ProxyTlsOptions } from './connections/member-proxy.js';
import { ProxiedConnection } from './connections/proxied-connection.js';
import { rejectConnection } from './connections/reject-connection.js';
import type { RequestFaultKind, RecordedRequest } from '../requests/types.js';
import type { PendingFault } from '../injection/pending-faults.js';
import { EtcdRun } from './injection/etcd-run.js';
import type { EtcdRunOptions } from './injection/etcd-run.js';
import { StoreAdmin } from './injection/store-admin.js';
import type { KillLeader } from './injection/store-admin.js';

type FaultProxyOptions = {
  readonly members: readonly string[];
  readonly clock: Clock;
  /** Kills the cluster's leader. The `leader-killed` fault requires this option. */
  readonly killLeader?: KillLeader;
  /** If set, applications connect to the proxy over TLS. Connections to the members are always unencrypted. */
  readonly tls?: ProxyTlsOptions | undefined;
};

export class FaultProxy {
  readonly #clock: Clock;
  readonly #members: readonly string[];
  readonly #storeAdmin: StoreAdmin;
  readonly #proxies: MemberProxy[] = [];
  readonly #listeners = new Set<Listener>();
  /** Connections to etcd servers that the application started itself. */
  readonly #appServerConnections = new Set<ProxiedConnection>();
  #urlRewriter: MemberUrlRewriter;
  #run: EtcdRun;
  #outage: LateStartOutage | undefined;
  #connectionCount = 0;

  private constructor({ clock, members, killLeader = rejectKillLeader }: FaultProxyOptions) {
    this.#clock = clock;
    this.#members = members;
    this.#storeAdmin = new StoreAdmin(() => members, killLeader);
    this.#urlRewriter = new MemberUrlRewriter(members, []);
    this.#run = new EtcdRun(clock, this.#storeAdmin);
  }

  /** Listens on one free loopback port for each client URL in `members`. */
  static async open(options: FaultProxyOptions): Promise<FaultProxy> {
    const proxy = new FaultProxy(options);
    try {
      await proxy.#listen(options.members.map(parseMemberAddress), options.tls);
    } catch (error) {
      await proxy.close();
      throw error;
    }
    return proxy;
  }

  /** The proxy's URLs, in the same order as `members`. */
  get urls(): readonly string[] {
    return this.#proxies.map(({ url }) => url);
  }

  /** The requests recorded since `begin`. The array keeps growing, and responses are filled in as they arrive. */
  get seen(): readonly RecordedRequest[] {
    return this.#run.requests;
  }

  /**
   * If the messages of some stream are missing from `seen`, this is the reason, worded as part of a message to
   * the user. Otherwise it is undefined.
   */
  get unrecordedStream(): string | undefined {
    return this.#run.unrecordedStream;
  }

  /**
   * The outage that a `late-start` or `unavailable` fault caused, or undefined if none has started.
   * For `late-start`, `from` is the time of the first connection attempt, in milliseconds since
   * `begin`.
   */
  get outage(): { readonly from: number } | undefined {
    const startedAtMs = this.#outage?.startedAtMs;
    return startedAtMs === undefined ? undefined : { from: startedAtMs };
  }

  /**
   * The number of connections accepted since `begin`. Some carry only unrecorded requests, such as
   * health checks.
   */
  get connections(): number {
    return this.#connectionCount;
  }

  /**
   * Forwards connections from `listener` to the first running member in `members` (default: all).
   * The caller still owns the listener and must close it.
   */
  serve(listener: Listener, members = this.#members): void {
    const proxies = members.flatMap((url) => this.#proxies[this.#members.indexOf(url)] ?? []);
    this.#addListener(listener);
    listener.serve((rawSocket) => {
      const proxy = proxies.find(({ isMemberUp }) => isMemberUp);
      if (proxy === undefined) rejectConnection(rawSocket);
      else proxy.accept(rawSocket);
    });
  }

  /**
   * Puts the proxy in front of `server`, an etcd server that the application started itself.
   * Connections from `listener` are forwarded to it, and their requests count toward the current
   * run. Returns a function that unregisters the server. The caller must close the listener.
   */
  standBefore(server: string, listener: Listener): () => void {
    const { host, port } = parseMemberAddress(server);
    this.#storeAdmin.appServers.add(server);
    listener.serve((rawSocket) => {
      if (!this.#admitConnection()) {
        rejectConnection(rawSocket);
        return;
      }
      const member = connect({ host, port, allowHalfOpen: true, noDelay: true });
      const connection = new ProxiedConnection(
        { client: rawSocket, member, rawSocket },
        server,
        () => Promise.resolve(true),
      );
      this.#appServerConnections.add(connection);
      rawSocket.once('close', () => this.#appServerConnections.delete(connection));
      // This server already advertises the listener's URLs, so there is nothing to rewrite.
      this.#startRelay(connection, new MemberUrlRewriter());
      rawSocket.resume();
    });
    this.#addListener(listener);
    return () => {
      this.#listeners.delete(listener);
      this.#storeAdmin.appServers.delete(server);
    };
  }

  /**
   * Starts a new run: closes the previous run's connections and clears the recorded requests. The
   * fault in `options.failure` is injected once.
   */
  begin(options: EtcdRunOptions = {}): void {
    this.#outage?.stop();
    this.#run = new EtcdRun(this.#clock, this.#storeAdmin, options);
    this.#connectionCount = 0;
    const isLateStart = options.failure?.kind === 'late-start';
    this.#outage = isLateStart
      ? new LateStartOutage(this.#clock, (isClosed) => this.#setPortsClosed(isClosed))
      : undefined;
    this.#run.restartOutage.onStart(() => {
      this.#outage?.stop();
      // An `unavailable` fault reuses the `late-start` outage, but starts it now instead of at the
      // next connection.
      this.#outage = new LateStartOutage(this.#clock, (isClosed) => this.#setPortsClosed(isClosed));
      this.#outage.admitConnection();
    });
    for (const proxy of this.#proxies) proxy.closeConnections();
    for (const connection of this.#appServerConnections) connection.destroy();
  }

  /**
   * Records the open watches as ended by their client. Call this as soon as the application has
   * exited, so that stopping its servers does not count as an interruption.
   */
  endWatches(): void {
    this.#run.details?.endAllWatches();
  }

  /**
   * Call this after the application has exited. Ends any ongoing outage, and resolves once the
   * members' ports are listening again.
   */
  async end(): Promise<void> {
    if (this.#outage?.isActive !== true) return;
    this.#outage.stop();
    await this.ready();
  }

  /** Ends any outage, and forwards the requests that an `overtaken` fault is delaying. Connections stay open. */
  endOngoingFaults(): Promise<void> {
    this.#run.endOngoingFaults();
    return this.end();
  }

  /**
   * Injects a fault into the `count`th upcoming request of this run that matches `name`. A `*` in
   * `name` matches any text.
   */
  failNext(name: string, kind: RequestFaultKind, count = 1): PendingFault {
    return this.#run.failNext(name, kind, count);
  }

  /**
   * Resolves once every running member is reachable through the proxy, including a member that has
   * just restarted.
   */
  async ready(): Promise<void> {
    await Promise.all(this.#proxies.map((proxy) => proxy.syncWithMember()));
  }

  async close(): Promise<void> {
    this.#outage?.stop();
    for (const listener of this.#listeners) listener.serve(undefined);
    for (const connection of this.#appServerConnections) connection.destroy();
    await Promise.all(this.#proxies.map((proxy) => proxy.close()));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #startRelay(connection: ProxiedConnection, urlRewriter: MemberUrlRewriter): void {
    for (const socket of [connection.client, connection.member]) {
      socket.prependListener('data', () => (this.#storeAdmin.currentServer = connection.url));
    }
    startRelay(connection, this.#run, urlRewriter);
  }

  #addListener(listener: Listener): void {
    this.#listeners.add(listener);
    if (this.#outage?.isActive === true) listener.shut();
  }

  #admitConnection(): boolean {
    this.#connectionCount += 1;
    // Notify the run before admitting the connection, because the first connection starts the outage of a
    // `late-start` fault.
    if (this.#outage !== undefined) this.#run.beforeFault();
    return this.#outage?.admitConnection() ?? true;
  }

  #setPortsClosed(isClosed: boolean): void {
    for (const proxy of this.#proxies) proxy.setPortClosed(isClosed);
    for (const listener of this.#listeners) {
      if (isClosed) listener.shut();
      // Ignore a failure to reopen, which happens if another process has taken the port. The listener's owner
      // detects that before the next run.
      else listener.reopen().catch(() => undefined);
    }
  }

  async #listen(addresses: readonly Address[], tls: ProxyTlsOptions | undefined): Promise<void> {
    for (const member of addresses) {
      const onConnection = (connection: ProxiedConnection): void =>
        this.#startRelay(connection, this.#urlRewriter);
      const admitConnection = (): boolean => this.#admitConnection();
      this.#proxies.push(
        await MemberProxy.open({ clock: this.#clock, member, onConnection, admitConnection, tls }),
      );
    }
    this.#urlRewriter = new MemberUrlRewriter(this.#members, this.urls);
  }
}

function rejectKillLeader(): Promise<void> {
  return Promise.reject(
    new Error('the fault-injection proxy cannot kill the leader: it was opened without killLeader'),
  );
}
