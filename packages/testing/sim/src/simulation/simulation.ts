// Simulates a whole cluster in one process. Machines, network, clients and faults share one event
// queue on virtual time, and the seed determines everything. A run has two phases. First faults are
// injected, and no invariant may be violated. Then all faults are healed, and the cluster must
// recover within a bounded time.
import { checkHistory } from '@corral/history-checker';
import { errorMessage, seededPrng, systemErrorCode } from '@corral/kit';
import type { Prng } from '@corral/kit';
import { DiskError, peerSilenceTimeoutMs } from '@corral/kv-raft/parts';
import { RaftChecker, CheckResults, Violation } from '@corral/raft/testing';
import { TraceRecorder } from '@corral/raft/trace';
import { Clients } from '../clients/clients.js';
import { LargeDirectoryClient } from '../clients/large-directory.js';
import { TtlClient } from '../clients/ttl-client.js';
import { Watcher } from '../clients/watcher.js';
import { Nemesis } from '../faults/nemesis.js';
import { Operator } from '../faults/operator.js';
import type { ResponseRecord } from '../fleet/client-transport.js';
import { FleetWorkload } from '../fleet/workload.js';
import { ClientChecker } from '../checkers/client-checker.js';
import { StoreChecker } from '../checkers/store-checker.js';
import { EventLoopChecker } from '../checkers/event-loop-checker.js';
import { Machine } from '../machine/machine.js';
import type { MachineSupervisor } from '../machine/machine.js';
import { Network } from '../network/network.js';
import { drawOptions, electionTimeoutMs } from '../options/options.js';
import type { SimOptions } from '../options/options.js';
import { EventLoop } from '../time/event-loop.js';
import type { SimEvent } from '../time/event-loop.js';
import { SimProcess, epoch } from '../time/process.js';
import type { ClockState } from '../time/process.js';
import { V3Workload } from '../v3/workload.js';
import { LeaderQuorumChecker } from './leader-quorum-checker.js';

export type SimulationOptions = {
  readonly seed: number;
  /** Adjusts the settings that the seed has chosen. */
  readonly change?: ((base: SimOptions, prng: Prng) => SimOptions) | undefined;
  /** Records a trace, which keeps the entries at `pinnedIndex` in view. */
  readonly record?: { readonly pinnedIndex?: number | undefined } | undefined;
  /** Called for each response that a member sends to a client on another machine. */
  readonly onResponse?: (time: number, response: ResponseRecord) => void;
};

/** An optional workload on the simulated cluster, with its own clients and invariants. */
interface Workload {
  start(): void;
  /** Heals the workload's own faults. */
  heal?(): void;
  stop?(): void;
  /** Describes what has not yet recovered after the faults, or returns undefined if everything has. */
  findRecoveryProblem(): string | undefined;
  /** Runs the final checks, once everything has recovered. */
  check?(): void;
}

/** A removed member exits after this delay, as in kv-raft's server-main.ts. */
const removedGraceMs = 1_000;
const restartMs = 300;
const maintenanceIntervalMs = 500;

export class Simulation implements MachineSupervisor {
  readonly loop = new EventLoop();
  readonly prng: Prng;
  readonly options: SimOptions;
  readonly verdicts: CheckResults = new CheckResults((text) => {
    // The event that has caused a violation must stay the last one.
    if (this.verdicts.first === undefined) this.log(text);
  });
  readonly hosts = new Map<string, string>();
  readonly recorder: TraceRecorder | undefined;
  readonly checkers: {
    readonly raft: RaftChecker;
    readonly store: StoreChecker;
    readonly clients: ClientChecker;
  };
  readonly network: Network;
  readonly machines: readonly Machine[];
  readonly clients: Clients;
  readonly watchers: readonly Watcher[];
  readonly ttlClient: TtlClient;
  readonly operator: Operator;
  readonly nemesis: Nemesis;
  readonly v3: V3Workload | undefined;
  readonly #workloads: readonly Workload[];
  readonly #onResponse: SimulationOptions['onResponse'];
  readonly #leaderQuorumChecker: LeaderQuorumChecker;
  #eventLoopChecker: EventLoopChecker | undefined;
  #lastId = 0;
  #clockOffsetMaxMs = 0;

  constructor({ seed, change, record, onResponse }: SimulationOptions) {
    const nameOf = (id: string): string => this.hosts.get(id) ?? id;
    this.recorder = record && new TraceRecorder({ ...record, nameOf, now: () => this.loop.now });
    this.prng = seededPrng(seed);
    const seedOptions = drawOptions(this.prng.fork('options'));
    this.options = change?.(seedOptions, this.prng.fork('profile')) ?? seedOptions;
    this.#onResponse = onResponse;
    const { network: times, members, spares, watchers, fleet } = this.options;
    this.network = new Network(this.loop, {
      prng: this.prng.fork('network'),
      times,
      silenceMs: peerSilenceTimeoutMs(this.options.failover, electionTimeoutMs(this.options)),
      noticeMs: electionTimeoutMs(this.options),
    });
    const store = new StoreChecker(this.verdicts, () => {
      return epoch + this.loop.now + this.#clockOffsetMaxMs;
    });
    this.checkers = {
      raft: new RaftChecker(this.verdicts),
      store,
      clients: new ClientChecker(store, this.verdicts),
    };
    this.machines = Array.from(
      { length: members + spares },
      (_, i) => new Machine(this, `n${i + 1}`),
    );
    this.clients = new Clients(this, this.checkers.clients);
    this.watchers = Array.from({ length: watchers }, (_, i) => new Watcher(this, store, i + 1));
    this.ttlClient = new TtlClient(this);
    this.operator = new Operator(this, this.checkers.raft);
    this.nemesis = new Nemesis(this);
    this.v3 = this.options.v3 === true ? new V3Workload(this) : undefined;
    this.#workloads = [
      ...(fleet === undefined ? [] : [new FleetWorkload(this, this.nemesis, fleet)]),
      ...(this.v3 === undefined ? [] : [this.v3]),
      ...((this.options.largeKeys ?? 0) > 0 ? [new LargeDirectoryClient(this)] : []),
    ];
    this.#leaderQuorumChecker = new LeaderQuorumChecker(this);
    this.loop.afterEvent = (event) => this.#afterEvent(event);
  }

  /** Runs the fault phase and the recovery phase. Rejects with a `Violation` if an invariant is violated. */
  async run(): Promise<void> {
    using eventLoopChecker = new EventLoopChecker(this.verdicts);
    this.#eventLoopChecker = eventLoopChecker;
    this.start();
    await this.loop.runUntil(this.options.faultyMs);
    this.log('all faults are healed');
    this.nemesis.heal();
    for (const workload of this.#workloads) workload.heal?.();
    await this.#expectRecovery();
  }

  /** Starts the members, clients and faults. The caller must run the event loop. */
  start(): void {
    this.operator.boot();
    this.clients.start();
    for (const watcher of this.watchers) watcher.start();
    if (this.options.leaseMs > 0) this.ttlClient.start();
    this.nemesis.start();
    for (const workload of this.#workloads) workload.start();
    this.#runMaintenance();
  }

  machine(host: string): Machine {
    const machine = this.machines.find((candidate) => candidate.host === host);
    if (machine === undefined) throw new Error(`there is no machine ${host}`);
    return machine;
  }

  get leader(): Machine | undefined {
    let leader: Machine | undefined;
    for (const machine of this.machines) {
      if (machine.isLeader && (leader?.core?.term ?? -1) < (machine.core?.term ?? 0))
        leader = machine;
    }
    return leader;
  }

  schedule(delayMs: number, run: () => void): void {
    this.loop.scheduleAt(this.loop.now + delayMs, run);
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.schedule(ms, resolve));
  }

  stepClock(machine: Machine, deltaMs: number): void {
    machine.clockState.offsetMs += deltaMs;
    this.#clockOffsetMaxMs = Math.max(this.#clockOffsetMaxMs, machine.clockState.offsetMs);
  }

  spawn(clocks: ClockState): SimProcess {
    const { passMs } = this.options;
    return new SimProcess(this.loop, { number: this.nextId(), state: clocks, passMs });
  }

  nextId(): number {
    this.#lastId += 1;
    return this.#lastId;
  }

  log(text: string): void {
    this.recorder?.begin(undefined, this.nameNodes(text));
  }

  /** Replaces each member ID in `text` with the name of the member's machine. */
  nameNodes(text: string): string {
    return text.replace(/\w+/g, (word) => this.hosts.get(word) ?? word);
  }

  recordResponse(response: ResponseRecord): void {
    this.#onResponse?.(this.loop.now, response);
  }

  onStartFailed(machine: Machine, error: unknown): void {
    const description = `${machine.host}: ${errorMessage(error)}`;
    if (machine.damaged && error instanceof DiskError) {
      this.log(`${machine.host} fails to start: ${error.code}`);
      this.verdicts.count(`refused to start ${error.code}`);
      machine.kill('process');
      machine.needsReplacement = true;
      return;
    }
    const { hadIoError, ranOutOfSpace } = machine.disk;
    const isExpected = hadIoError || ranOutOfSpace;
    this.verdicts.expect(isExpected, 'a member that nobody damaged starts', () => description);
    this.#restart(machine);
  }

  onFatal(machine: Machine, error: unknown): void {
    const { disk, lostData } = machine;
    const text = error instanceof Error ? (error.stack ?? error.message) : String(error);
    machine.needsReplacement = lostData && systemErrorCode(error) === 'E_BOOTSTRAPPED_BEFORE';
    if (machine.needsReplacement) this.verdicts.count('refused to start E_BOOTSTRAPPED_BEFORE');
    const isExpected = machine.needsReplacement || (disk.hadIoError && isDiskFailure(error));
    this.verdicts.expect(isExpected, 'a member goes on', () => `${machine.host}: ${text}`);
    this.log(`${machine.host} exits: ${errorMessage(error)}`);
    this.#restart(machine);
  }

  onRemoved(machine: Machine, process: SimProcess): void {
    this.schedule(removedGraceMs, () => {
      if (!process.alive) return;
      if (this.#isRemovalUnknownToLastVoter(machine)) {
        this.onRemoved(machine, process);
        return;
      }
      this.log(`${machine.host} has left the cluster`);
      machine.retire();
    });
  }

  /**
   * Whether this member was removed from a two-voter cluster before the other voter durably
   * recorded the removal. If it exited now, the cluster would need manual repair (see raft's
   * README). The simulation cannot do that, so it keeps the member running longer.
   */
  #isRemovalUnknownToLastVoter({ core, memberSpec }: Machine): boolean {
    const [lastVoter, ...others] = core?.voters ?? [];
    if (lastVoter === undefined || memberSpec === undefined || others.length > 0) return false;
    const lastVoterMachine = this.machines.find((machine) => machine.memberSpec?.id === lastVoter);
    // Use the server's member list, which reflects only durable changes. The Raft core's list
    // changes earlier.
    const members = lastVoterMachine?.server?.backend.members();
    return (
      lastVoterMachine !== undefined && members?.some(({ id }) => id === memberSpec.id) !== false
    );
  }

  /** Restarts a member after a delay, as a process supervisor would. */
  #restart(machine: Machine): void {
    machine.kill('process');
    this.schedule(restartMs, () => machine.start());
  }

  #runMaintenance(): void {
    this.operator.repair();
    this.#leaderQuorumChecker.check();
    this.schedule(maintenanceIntervalMs, () => this.#runMaintenance());
  }

  #afterEvent({ owner }: SimEvent): void {
    if (owner !== undefined) {
      const machine = this.machines.find(({ process }) => process === owner);
      const { host = '', process, view, core, serving } = machine ?? {};
      // A member that is still starting serves no clients, so it may block its event loop.
      if (process !== undefined && serving === true)
        this.#eventLoopChecker?.checkIteration(host, process);
      if (view !== undefined && core !== undefined) this.checkers.raft.looked(view, core);
    }
    if (this.verdicts.first !== undefined) throw this.verdicts.first;
    this.#eventLoopChecker?.reset();
  }

  /**
   * Checks that the cluster recovers after the faults are healed. There must be one stable leader,
   * identical stores, and a response to every request.
   */
  async #expectRecovery(): Promise<void> {
    const timeoutMs = electionTimeoutMs(this.options);
    const fleetMs = 10 * (this.options.fleet?.ttlMs ?? 0);
    const deadline = this.loop.now + 20 * timeoutMs + 10_000 + fleetMs;
    this.clients.stop();
    for (const workload of this.#workloads) workload.stop?.();
    const isAcknowledged = this.clients.probe();
    let reason = this.#findRecoveryProblem(isAcknowledged);
    // Use an uneven poll interval. Otherwise a proposal that recurs every half second could be
    // pending at every poll.
    const pollIntervalMs = 0.93 * timeoutMs;
    while (reason !== undefined && this.loop.now < deadline) {
      await this.loop.runUntil(this.loop.now + pollIntervalMs);
      reason = this.#findRecoveryProblem(isAcknowledged);
    }
    // A trace marks its last event as the violation, so these checks need events of their own.
    this.log('the wait for the recovery ends');
    if (reason !== undefined) throw new Violation('all comes right when the faults end', reason);
    const { core, memberSpec } = this.leader ?? {};
    const term = core?.term;
    await this.loop.runUntil(this.loop.now + 3 * timeoutMs);
    this.log('the final checks run');
    // A leader change is allowed if the old leader was removed, by an earlier request that was
    // committed only now.
    const isVoter =
      memberSpec === undefined || this.leader?.core?.voters.has(memberSpec.id) !== false;
    if (this.leader?.core?.term !== term && isVoter) {
      throw new Violation(
        'a leader stays',
        `the leader of term ${term} was deposed although no fault was active`,
      );
    }
    for (const { host, backend } of this.machines) {
      if (backend !== undefined) this.checkers.store.checkHash(host, backend.store);
    }
    this.#checkHistory();
    for (const workload of this.#workloads) workload.check?.();
    if (this.verdicts.first !== undefined) throw this.verdicts.first;
  }

  /** Verifies the clients' history with the independent linearizability checker. */
  #checkHistory(): void {
    const { operations } = this.clients;
    const verdict = checkHistory(
      { operations, marks: [] },
      { committed: (operation) => this.checkers.store.findWriteIndex(operation) },
    );
    if (verdict.kind === 'linearizable') return;
    const invariant = 'the history is linearizable';
    if (verdict.kind === 'unknown')
      throw new Violation(invariant, `the checker reached no verdict for ${verdict.key}`);
    const history = verdict.operations.map((operation) => JSON.stringify(operation)).join('\n');
    throw new Violation(invariant, `${verdict.key}: ${verdict.reason}\n${history}`);
  }

  #findRecoveryProblem(isAcknowledged: () => boolean): string | undefined {
    let reason = this.#findStoreProblem(isAcknowledged);
    for (const workload of this.#workloads) reason ??= workload.findRecoveryProblem();
    return reason;
  }

  #findStoreProblem(isAcknowledged: () => boolean): string | undefined {
    const { leader } = this;
    const backend = leader?.backend;
    if (leader?.core === undefined || backend === undefined) return 'there is no leader';
    if (!isAcknowledged()) return 'a new write was not acknowledged';
    const busyMachine = this.machines.find(({ backend: memberBackend }) => {
      return (memberBackend?.counters().get('etcd_server_proposals_pending') ?? 0) > 0;
    });
    if (busyMachine !== undefined) return `${busyMachine.host} still has pending proposals`;
    if (this.clients.pending > 0) return `${this.clients.pending} requests got no response`;
    const missing = this.watchers.find(
      (watcher) => watcher.missingIndex !== undefined,
    )?.missingIndex;
    if (missing !== undefined) return `a watcher has not received ${missing}`;
    const overdueKey = this.ttlClient.findOverdueKey(leader);
    if (overdueKey !== undefined) return `${overdueKey} still exists although its TTL has expired`;
    const stopping = this.machines.find((machine) => machine.stopping);
    if (stopping !== undefined) return `${stopping.host} is still shutting down`;
    const { commit, voters, learners, term } = leader.core;
    for (const id of [...voters, ...learners]) {
      const machine = this.machines.find(({ memberSpec }) => memberSpec?.id === id);
      const core = machine?.core;
      if (core === undefined) return `${machine?.host ?? id} is down`;
      if (core.term !== term || core.leader === undefined)
        return `${id} does not follow the current leader`;
      const applied = machine?.backend?.raft.appliedIndex;
      if (applied !== commit)
        return `${id} has applied index ${applied}; the commit index is ${commit}`;
    }
    return undefined;
  }
}

function isDiskFailure(error: unknown): boolean {
  return ['E_STORAGE_FAILED', 'EIO'].includes(systemErrorCode(error) ?? '');
}
