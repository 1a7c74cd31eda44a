// A member's startup and graceful shutdown. The clock, disk and network are injected: server.ts
// passes real ones, and the simulation fake ones.
import { setPauseAwareTimer } from '@corral/kit';
import type { Clock } from '@corral/kit';
import type { FailoverMode } from './config/failover.js';
import { EtcdServer } from './member/etcd-server.js';
import type { EtcdServerOptions } from './member/etcd-server-options.js';
import { requestTimeoutMs } from './member/common/limits.js';
import { createApp } from './api/v2/app.js';
import type { App, AppOptions } from './api/v2/app.js';
import type { V3Service } from './api/v2/http/v3-service.js';
import type { Backend } from './member/common/backend.js';

/**
 * How long in-flight requests may take during shutdown in the `quick` failover mode. The `etcd`
 * mode allows the full request timeout.
 */
const quickGraceMs = 5_000;
const transferTimeoutMs = 1_000;
/**
 * A stopping member keeps its connections open and rejects new requests, until no request has
 * arrived for this long. Otherwise a request that is already in transit would get no response. The
 * whole wait is limited to `quietWaitMsMax`.
 */
const quietPeriodMs = 100;
const quietWaitMsMax = 1_000;
/**
 * How long a stopped member keeps responding to v2 clients with "server stopped". etcd takes about
 * this long to exit.
 */
const shutdownLingerMs = 100;
const pollIntervalMs = 5;

export function stopGraceMs(failover: FailoverMode, electionTimeoutMs: number): number {
  return failover === 'quick' ? quickGraceMs : requestTimeoutMs(electionTimeoutMs);
}

type MemberLifecycleOptions = {
  readonly server: EtcdServerOptions;
  readonly app: Omit<AppOptions, 'backend' | 'clock' | 'v3'>;
  readonly makeV3?: ((backend: Backend) => V3Service) | undefined;
  /** Stops accepting client connections, and closes each open one after its current request. */
  readonly refuseClients?: () => void;
  /** Closes the client listeners. Called after all requests have received their responses. */
  readonly closeListeners?: () => Promise<void>;
};

const noop = (): void => undefined;
const asyncNoop = (): Promise<void> => Promise.resolve();

export class MemberLifecycle {
  readonly server: EtcdServer;
  readonly app: App;
  readonly v3: V3Service | undefined;
  readonly #storage: EtcdServerOptions['storage'];
  readonly #listenerHooks: Required<
    Pick<MemberLifecycleOptions, 'refuseClients' | 'closeListeners'>
  >;
  readonly #clock: Clock;
  #failure: { readonly error: unknown } | undefined;
  #isReady = false;
  #isRemoved = false;
  #isStopping = false;

  constructor(options: MemberLifecycleOptions) {
    const { server, app, refuseClients = noop, closeListeners = asyncNoop } = options;
    // Do not capture `options` or `server` in a closure, because they hold all the recovered data.
    const { onFatal, onRemoved } = server;
    this.#storage = server.storage;
    this.#listenerHooks = { refuseClients, closeListeners };
    this.#clock = server.clock;
    this.server = new EtcdServer({
      ...server,
      onFatal: (error) => {
        this.#failure = { error };
        onFatal(error);
      },
      onRemoved: () => {
        this.#isRemoved = true;
        onRemoved();
      },
    });
    const { backend } = this.server;
    this.v3 = options.makeV3?.(backend);
    this.app = createApp({ ...app, v3: this.v3?.routes, backend, clock: server.clock });
  }

  /**
   * Resolves when clients may be served, which is once everything committed before the last stop
   * has been applied.
   */
  async start(): Promise<void> {
    this.server.start();
    while (!this.server.backend.caughtUp) {
      if (this.#failure !== undefined) throw this.#failure.error;
      await this.#clock.sleep(1);
    }
    this.v3?.start?.();
  }

  /**
   * Resolves when the member is ready in etcd's sense: it has a leader, and has applied everything
   * that the cluster had committed, including its own published name. Rejects if the member stops
   * first.
   */
  async ready(): Promise<void> {
    const { server } = this;
    while (!server.isAnnounced || !(await server.backend.readBarrierV3()).ok)
      await this.#waitOrThrow();
    this.#isReady = true;
  }

  /**
   * Detects a start without a quorum. Resolves to true if, after `timeoutMs`, too few members are
   * connected to elect a leader. Resolves to false once the member is ready.
   */
  async staysAlone(timeoutMs: number): Promise<boolean> {
    const deadline = this.#clock.now() + timeoutMs;
    while (!this.#isReady) {
      if (this.#clock.now() >= deadline && this.server.isAlone) return true;
      await this.#waitOrThrow();
    }
    return false;
  }

  /** Transfers leadership and shuts down. In-flight requests get up to `graceMs`. */
  async stop(graceMs: number): Promise<void> {
    this.#isStopping = true;
    if (this.server.backend.failover === 'etcd') await this.#stopLikeEtcd(graceMs);
    else await this.#stopGracefully(graceMs);
  }

  /**
   * Shuts down in the same order as etcd. If the v3 API is enabled, open requests finish before the
   * leadership transfer. Otherwise clients are served until the transfer completes, and then get an
   * error.
   */
  async #stopLikeEtcd(graceMs: number): Promise<void> {
    const { app, v3, server } = this;
    // A removed member exits without draining its clients.
    if (v3 !== undefined && !this.#isRemoved) await this.#drainClients(v3, graceMs);
    v3?.drain();
    await server.handOver(Math.min(transferTimeoutMs, graceMs));
    await server.close();
    await this.#storage.close();
    await this.#clock.sleep(shutdownLingerMs);
    await this.#listenerHooks.closeListeners();
    app.endWatches();
    await app.close();
  }

  /**
   * Stops accepting clients and waits for open requests, while the member keeps participating in
   * the cluster. An open v3 watch delays this for the whole grace period. (etcd, embed/etcd.go,
   * stopServers)
   */
  async #drainClients(v3: V3Service, graceMs: number): Promise<void> {
    const deadline = this.#clock.now() + graceMs;
    this.#listenerHooks.refuseClients();
    v3.retire();
    const pending = (): number => this.app.pending + v3.pending;
    while (pending() > 0 && this.#clock.now() < deadline) await this.#clock.sleep(pollIntervalMs);
  }

  async #stopGracefully(graceMs: number): Promise<void> {
    const { app, v3, server } = this;
    const clock = this.#clock;
    const deadline = clock.now() + graceMs;
    app.drain();
    app.endWatches();
    v3?.drain();
    await server.handOver(Math.min(transferTimeoutMs, graceMs));
    const pending = (): number => app.pending + (v3?.pending ?? 0);
    while (pending() > 0 && clock.now() < deadline) await clock.sleep(5);
    await this.#rejectUntilQuiet(Math.min(deadline, clock.now() + quietWaitMsMax));
    await server.close();
    await app.close();
    await this.#listenerHooks.closeListeners();
    await this.#storage.close();
  }

  async #waitOrThrow(): Promise<void> {
    if (this.#failure !== undefined) throw this.#failure.error;
    if (this.#isStopping) throw new Error('the member stopped before it was ready');
    await this.#clock.sleep(pollIntervalMs);
  }

  async #rejectUntilQuiet(deadline: number): Promise<void> {
    const clock = this.#clock;
    let rejectedBefore: number;
    do {
      rejectedBefore = this.app.turnedAway;
      const tailMs = Math.min(quietPeriodMs, Math.max(0, deadline - clock.now()));
      await new Promise<void>((resolve) => setPauseAwareTimer(clock, tailMs, resolve));
    } while (this.app.turnedAway > rejectedBefore && clock.now() < deadline);
  }
}
