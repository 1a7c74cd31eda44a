// Wires fleetd's components together. The process, its signals and its sockets are handled in main.ts.
import type { RequestListener } from 'node:http';
import { EtcdClient, HttpTransport } from '@corral/etcd-client';
import type { EtcdClientOptions, Transport } from '@corral/etcd-client';
import { collectProcessMetrics, errorFields, renderMetricFamily } from '@corral/kit';
import type { Clock, Logger, ProblemListener } from '@corral/kit';
import type { UnitManager } from '@corral/units';
import { Agent } from '../agent/agent.js';
import type { FenceStorage } from '../agent/fence.js';
import { EtcdMemberProber } from '../agent/etcd-member-prober.js';
import { ClaimStore } from '../registry/claim-store.js';
import { HeartbeatHistory } from '../registry/heartbeat-history.js';
import { ClusterView } from '../registry/cluster-view.js';
import { Engine } from '../engine/engine.js';
import { LeaderElection } from '../engine/leader-election.js';
import { EngineLeaseStore } from '../registry/engine-lease-store.js';
import { Placements } from '../registry/placements.js';
import { AgentRegistry } from '../registry/agent-registry.js';
import { Registry } from '../registry/registry.js';
import { fleetVersion } from '../model/version.js';
import { OutageVoter } from '../peers/outage-voter.js';
import { PeerQuorum } from '../peers/peer-quorum.js';
import type { FleetdConfig } from './config.js';
import { MachineReports } from './unit-reports.js';
import { createLazyApi } from '../api/lazy-api.js';
import { withVoteRoute } from '../peers/vote-route.js';

export type FleetdOptions = {
  readonly config: Pick<
    FleetdConfig,
    | 'keyPrefix'
    | 'engineIntervalMs'
    | 'agentTtlMs'
    | 'metadata'
    | 'isEngineDisabled'
    | 'isWatching'
    | 'isFencing'
    | 'movesInMinority'
    | 'pageLimit'
    | 'reportsPort'
  >;
  readonly etcd: EtcdClientOptions;
  /** Carries outage votes to the reports port of other machines. Defaults to HTTP. */
  readonly peerTransport?: Transport;
  readonly machineId: string;
  readonly publicIp: () => string;
  readonly units: UnitManager;
  /** Reads the file of a unit that an earlier daemon loaded. Defaults to the file system. */
  readonly readUnitFile?: (path: string) => Promise<string>;
  /** Where the fence saves its countdown across daemon restarts. */
  readonly fenceMemory: FenceStorage;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Notified while the machine's heartbeats fail. */
  readonly onProblem?: ProblemListener;
};

/**
 * How often to verify the view even if the watch reports no change. The watch may be hanging on
 * a broken connection. A shorter agent TTL takes its place, so that a failover is not much slower then.
 */
const verifyIntervalMs = 30_000;
/** How often to poll the registry when watches are disabled. The original fleet uses the same interval. */
const pollIntervalMs = 5_000;

/** The timeout for probing a store member. It is short enough to allow retries within one TTL. */
const probeTimeoutMs = (agentTtlMs: number): number => Math.min(1_000, agentTtlMs / 30);

/** The engine lease lasts five intervals, rounded down because etcd TTLs are whole seconds. */
const engineLeaseMs = (intervalMs: number): number =>
  Math.max(1, Math.floor((5 * intervalMs) / 1_000)) * 1_000;

export class Fleetd {
  /** Responds to outage votes. `report` serves it over HTTP. */
  readonly voter: OutageVoter;
  readonly #logger: Logger;
  readonly #etcd: EtcdClient;
  readonly #view: ClusterView;
  readonly #peers: PeerQuorum;
  readonly #agent: Agent;
  readonly #engine: Engine | undefined;

  /** Handles API requests from this machine's clients. */
  readonly answer: RequestListener;
  /** Handles report requests from the daemons of other machines. */
  readonly report: RequestListener;

  /**
   * Creates the daemon and starts it immediately, even if the store is unavailable. On a reload, it
   * takes over the votes and peers of the abandoned `previous` daemon.
   */
  constructor(options: FleetdOptions, previous?: Fleetd) {
    const { config, machineId, publicIp, units, clock, logger } = options;
    const { keyPrefix: prefix, agentTtlMs, isWatching: enableWatches, isEngineDisabled } = config;
    const etcd = new EtcdClient(options.etcd);
    const registry = new Registry({ etcd, prefix, logger });
    const shared = { etcd, prefix, machineId, registry, clock, logger };
    const view = new ClusterView({
      ...shared,
      enableWatches,
      hasSlowHeartbeats: () => this.#agent.hasSlowHeartbeats,
      verifyIntervalMs: enableWatches ? Math.min(verifyIntervalMs, agentTtlMs) : pollIntervalMs,
    });
    this.#logger = logger;
    this.#etcd = etcd;
    this.#view = view;
    this.voter = new OutageVoter(
      { machineId, clock, ttlMs: agentTtlMs, countdownAgeMs: options.fenceMemory.ageMs() },
      previous?.voter,
    );
    const peerOptions = {
      machineId,
      view,
      clock,
      voter: this.voter,
      transport: options.peerTransport ?? new HttpTransport({ dialMap: options.etcd.dialMap }),
      port: config.reportsPort,
      ttlMs: agentTtlMs,
      leaseMs: engineLeaseMs(config.engineIntervalMs),
      movesInMinority: config.movesInMinority,
    };
    this.#peers = new PeerQuorum(peerOptions, previous && previous.#peers);
    this.#agent = new Agent({
      ...shared,
      view,
      peers: this.#peers,
      units,
      ttlMs: agentTtlMs,
      readUnitFile: options.readUnitFile,
      fenceStorage: options.fenceMemory,
      onProblem: options.onProblem,
      onHeartbeat: () => this.#engine?.recordHeartbeat(),
      storeMembers: config.isFencing
        ? new EtcdMemberProber({
            etcd,
            connect: options.etcd,
            timeoutMs: probeTimeoutMs(agentTtlMs),
          })
        : undefined,
      machine: () => {
        const { metadata } = config;
        const version = `v${fleetVersion}`;
        const canVote = config.reportsPort !== 0;
        return {
          id: machineId,
          publicIp: publicIp(),
          metadata,
          isEngineDisabled,
          canVote,
          version,
        };
      },
      presence: new AgentRegistry({
        etcd,
        prefix,
        machineId,
        ttlMs: agentTtlMs,
        onWrite: (index) => this.#engine?.recordIndex(index),
      }),
      claims: new ClaimStore(shared),
      placements: new Placements(shared),
    });
    if (!isEngineDisabled) this.#engine = this.#startEngine(options, { etcd, view });
    const reports = new MachineReports({
      machineId,
      port: config.reportsPort,
      dialMap: options.etcd.dialMap ?? String,
      clock,
      addressOf: (id) => view.latest?.machines.get(id)?.publicIp,
    });
    const apiOptions = { registry, clock, logger, reports, version: fleetVersion };
    const reportsApi = createLazyApi((api) => api.createReportsApi(apiOptions), logger);
    this.report = withVoteRoute(this.voter, reportsApi);
    const clientOptions = {
      ...apiOptions,
      pageLimit: config.pageLimit,
      metrics: () => this.#metrics(),
    };
    this.answer = createLazyApi((api) => api.createFleetApi(clientOptions), logger);
  }

  /** Stops all fleet units on this machine, and removes the machine from the registry if the store responds. */
  async close(): Promise<void> {
    await this.#shutDown([this.#agent.close(), this.#engine?.close() ?? Promise.resolve()]);
  }

  /** Stops the daemon, leaving the units and the registry untouched for this machine's next fleetd. */
  async abandon(): Promise<void> {
    // Stop the agent last. The engine's and the view's pending requests can take seconds, and the agent
    // must still stop the units if the machine's TTL runs out meanwhile.
    await Promise.all([this.#engine?.abandon(), this.#view.close()]);
    await this.#shutDown([this.#agent.abandon()]);
  }

  describe(): Readonly<Record<string, unknown>> {
    return this.#agent.describe();
  }

  async #shutDown(shutdowns: readonly Promise<void>[]): Promise<void> {
    for (const result of await Promise.allSettled(shutdowns)) {
      if (result.status === 'fulfilled') continue;
      this.#logger.warn(
        'could not remove all entries from the registry; they will expire or be revoked',
        {
          ...errorFields(result.reason),
        },
      );
    }
    this.#peers.close();
    await this.#view.close();
    this.#etcd.close();
  }

  async #metrics(): Promise<string> {
    const processLines = [...(await collectProcessMetrics())].flatMap(([name, value]) =>
      renderMetricFamily(name, name.endsWith('_total') ? 'counter' : 'gauge', [['', value]]),
    );
    return `${[...processLines, ...(this.#engine?.metrics.render() ?? [])].join('\n')}\n`;
  }

  #startEngine(
    { config, machineId, clock, logger }: FleetdOptions,
    { etcd, view }: { readonly etcd: EtcdClient; readonly view: ClusterView },
  ): Engine {
    const { keyPrefix: prefix, engineIntervalMs: intervalMs, agentTtlMs, movesInMinority } = config;
    const ttlMs = engineLeaseMs(intervalMs);
    const keys = new EngineLeaseStore({ etcd, prefix });
    return new Engine({
      machineId,
      view,
      clock,
      logger,
      intervalMs,
      agentTtlMs,
      movesInMinority,
      peers: this.#peers,
      leadership: new LeaderElection({ keys, clock, machineId, ttlMs }),
      placements: new Placements({ etcd, prefix }),
      claims: new ClaimStore({ etcd, prefix }),
      history: new HeartbeatHistory({
        etcd,
        prefix,
        clock,
        timeoutMs: Math.min(ttlMs, agentTtlMs) / 5,
      }),
    });
  }
}
