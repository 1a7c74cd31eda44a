// How a member begins to serve and how it ends in order, on whatever clock, disk and network it runs:
// server.ts gives it sockets, the simulation gives it none.
import { setAwakeTimer } from '@corral/kit';
import type { Clock } from '@corral/kit';
import type { Failover } from './config/failover.js';
import { EtcdServer } from './member/etcd-server.js';
import type { EtcdServerOptions } from './member/etcd-server-options.js';
import { requestMsMax } from './member/limits.js';
import { createApp } from './api/v2/app.js';
import type { App, AppOptions } from './api/v2/app.js';
import type { V3Service } from './api/v2/v3-service.js';
import type { Backend } from './member/backend.js';

/** With the quick failover; an etcd gives what is in flight the time that a request may take. */
const quickGraceMs = 5_000;
const handOverMs = 1_000;
/**
 * Newcomers are told to go elsewhere until nobody has come for so long, but for `drainTailMsMax` at the most. A
 * request that is on its way while its connection ends is lost without an answer.
 */
const drainTailMs = 100;
const drainTailMsMax = 1_000;
/** About as long as an etcd takes to end. Until then clients of its v2 API hear that it has stopped. */
const endMs = 100;
/** The pause between looks at whether others have done their part. */
const lookMs = 5;

/** How long what is in flight may take when a member is told to stop. */
export function stopGraceMs(failover: Failover, electionTimeoutMs: number): number {
  return failover === 'quick' ? quickGraceMs : requestMsMax(electionTimeoutMs);
}

export type MemberLifeOptions = {
  readonly server: EtcdServerOptions;
  readonly app: Omit<AppOptions, 'backend' | 'clock' | 'v3'>;
  readonly makeV3?: ((backend: Backend) => V3Service) | undefined;
  /** Takes no new connections of clients, and ends each behind the request that it has. */
  readonly refuseClients?: () => void;
  /** Ends the ways by which clients come; by then all have their answers. */
  readonly closeListeners?: () => Promise<void>;
};

const nothing = (): void => undefined;
const nothingToEnd = (): Promise<void> => Promise.resolve();

export class MemberLife {
  readonly server: EtcdServer;
  readonly app: App;
  readonly v3: V3Service | undefined;
  readonly #storage: EtcdServerOptions['storage'];
  readonly #ways: Required<Pick<MemberLifeOptions, 'refuseClients' | 'closeListeners'>>;
  readonly #clock: Clock;
  #failure: { readonly error: unknown } | undefined;
  #isReady = false;
  #isRemoved = false;
  #isEnding = false;

  constructor(options: MemberLifeOptions) {
    const { server, app, refuseClients = nothing, closeListeners = nothingToEnd } = options;
    // The options hold all that was recovered: nothing here may keep them.
    const { onFatal, onRemoved } = server;
    this.#storage = server.storage;
    this.#ways = { refuseClients, closeListeners };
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

  /** Resolves when clients may be served: what was committed before the last stop is there. */
  async start(): Promise<void> {
    this.server.start();
    while (!this.server.backend.caughtUp) {
      if (this.#failure !== undefined) throw this.#failure.error;
      await this.#clock.sleep(1);
    }
    this.v3?.start?.();
  }

  /**
   * Resolves when it is what etcd calls ready: it has a leader, and itself all that the cluster had committed, its own
   * name among it. Rejects when the member ends before.
   */
  async ready(): Promise<void> {
    const { server } = this;
    while (!server.isAnnounced || !(await server.backend.readBarrierV3()).ok) await this.#look();
    this.#isReady = true;
  }

  /** Whether `timeoutMs` go by with too few members for a leader, before it is ready. */
  async staysAlone(patienceMs: number): Promise<boolean> {
    const deadline = this.#clock.now() + patienceMs;
    while (!this.#isReady) {
      if (this.#clock.now() >= deadline && this.server.isAlone) return true;
      await this.#look();
    }
    return false;
  }

  /** Hands leadership over and ends. Requests in flight may take `graceMs`. */
  async stop(graceMs: number): Promise<void> {
    this.#isEnding = true;
    if (this.server.backend.failover === 'etcd') await this.#stopAsEtcd(graceMs);
    else await this.#stopWithCare(graceMs);
  }

  /**
   * With the v3 API, clients leave first, and hear nothing of the hand-over. Without it they are served until another
   * member leads, and then hear of an error.
   */
  async #stopAsEtcd(graceMs: number): Promise<void> {
    const { app, v3, server } = this;
    // The process of a removed member just ends.
    if (v3 !== undefined && !this.#isRemoved) await this.#letGo(v3, graceMs);
    v3?.drain();
    await server.handOver(Math.min(handOverMs, graceMs));
    await server.close();
    await this.#storage.close();
    await this.#clock.sleep(endMs);
    await this.#ways.closeListeners();
    app.endWatches();
    await app.close();
  }

  /**
   * New clients have to go to another member; open requests go on, and the member does its part in the cluster. A
   * watch of the v3 API has no end of its own, so it lasts as long as it may. (etcd, embed/etcd.go, stopServers)
   */
  async #letGo(v3: V3Service, graceMs: number): Promise<void> {
    const deadline = this.#clock.now() + graceMs;
    this.#ways.refuseClients();
    v3.retire();
    const pending = (): number => this.app.pending + v3.pending;
    while (pending() > 0 && this.#clock.now() < deadline) await this.#clock.sleep(lookMs);
  }

  async #stopWithCare(graceMs: number): Promise<void> {
    const { app, v3, server } = this;
    const clock = this.#clock;
    const deadline = clock.now() + graceMs;
    app.drain();
    app.endWatches();
    v3?.drain();
    await server.handOver(Math.min(handOverMs, graceMs));
    const pending = (): number => app.pending + (v3?.pending ?? 0);
    while (pending() > 0 && clock.now() < deadline) await clock.sleep(5);
    await this.#turnAway(Math.min(deadline, clock.now() + drainTailMsMax));
    await server.close();
    await app.close();
    await this.#ways.closeListeners();
    await this.#storage.close();
  }

  async #look(): Promise<void> {
    if (this.#failure !== undefined) throw this.#failure.error;
    if (this.#isEnding) throw new Error('the member stopped before it was ready');
    await this.#clock.sleep(lookMs);
  }

  async #turnAway(deadline: number): Promise<void> {
    const clock = this.#clock;
    let before: number;
    do {
      before = this.app.turnedAway;
      const tailMs = Math.min(drainTailMs, Math.max(0, deadline - clock.now()));
      await new Promise<void>((resolve) => setAwakeTimer(clock, tailMs, resolve));
    } while (this.app.turnedAway > before && clock.now() < deadline);
  }
}
