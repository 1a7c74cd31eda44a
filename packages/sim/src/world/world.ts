// Simulates a whole cluster in one process. Machines, network, clients and faults share one event
// queue on virtual time, and the seed determines everything. A run has two phases. First faults are
// injected, and no invariant may be violated. Then all faults are healed, and the cluster must
// recover within a bounded time.
import { checkHistory } from '@corral/checker';
import { errorMessage, seededPrng, systemErrorCode } from '@corral/kit';
import type { Prng } from '@corral/kit';
import { DiskError, peerSilenceTimeoutMs } from '@corral/kv-raft/parts';
import { RaftChecker, CheckResults, Violation } from '@corral/raft/testing';
import { Clients } from '../clients/clients.js';
import { LargeDirectory } from '../clients/large-directory.js';
import { Leases } from '../clients/leases.js';
import { Watcher } from '../clients/watcher.js';
import { Nemesis } from '../faults/nemesis.js';
import { Operator } from '../faults/operator.js';
import type { Answered } from '../fleet/exchange.js';
import { FleetCluster } from '../fleet/fleet.js';
import { ClientJudge } from '../judges/client-judge.js';
import { StoreJudge } from '../judges/store-judge.js';
import { TurnJudge } from '../judges/turn-judge.js';
import { Machine } from '../machine/machine.js';
import type { Supervisor } from '../machine/machine.js';
import { Network } from '../network/network.js';
import { drawOptions, electionMsOf } from '../options/options.js';
import type { SimOptions } from '../options/options.js';
import { Loop } from '../time/loop.js';
import type { SimEvent } from '../time/loop.js';
import { SimProcess, epoch } from '../time/process.js';
import type { ClockState } from '../time/process.js';
import { V3Cluster } from '../v3/v3.js';
import { LonelyLeaders } from './lonely-leaders.js';

export type WorldOptions = {
  readonly seed: number;
  /** Adjusts the settings that the seed has chosen. */
  readonly change?: ((base: SimOptions, prng: Prng) => SimOptions) | undefined;
  /** Called for each line of the event log. */
  readonly onStory?: ((time: number, text: string) => void) | undefined;
  /** Called for each response that a member sends to a client on another machine. */
  readonly onAnswer?: (time: number, response: Answered) => void;
};

/** An optional workload on the simulated cluster, with its own clients and invariants. */
interface Workload {
  start(): void;
  /** Heals the workload's own faults. */
  heal?(): void;
  /** Stops the workload's clients from sending new requests. */
  stop?(): void;
  /** Describes what has not yet recovered after the faults, or returns undefined if everything has. */
  unsettled(): string | undefined;
  /** Runs the final checks, once everything has recovered. */
  check?(): void;
}

/** A removed member exits after this delay, as in kv-raft's main.ts. */
const removedGraceMs = 1_000;
const restartMs = 300;
const maintenanceIntervalMs = 500;

export class World implements Supervisor {
  readonly loop = new Loop();
  readonly prng: Prng;
  readonly options: SimOptions;
  readonly verdicts = new CheckResults((text) => this.tell(text));
  readonly judge: {
    readonly raft: RaftChecker;
    readonly store: StoreJudge;
    readonly clients: ClientJudge;
  };
  readonly network: Network;
  readonly machines: readonly Machine[];
  readonly clients: Clients;
  readonly watchers: readonly Watcher[];
  readonly leases: Leases;
  readonly operator: Operator;
  readonly nemesis: Nemesis;
  readonly v3: V3Cluster | undefined;
  readonly #workloads: readonly Workload[];
  readonly #onLog: WorldOptions['onStory'];
  readonly #onResponse: WorldOptions['onAnswer'];
  readonly #leaderQuorumChecker: LonelyLeaders;
  #eventLoopChecker: TurnJudge | undefined;
  #lastId = 0;
  #clockOffsetMaxMs = 0;

  constructor({ seed, change, onStory: onLog, onAnswer: onResponse }: WorldOptions) {
    this.prng = seededPrng(seed);
    const seedOptions = drawOptions(this.prng.fork('options'));
    this.options = change?.(seedOptions, this.prng.fork('profile')) ?? seedOptions;
    this.#onLog = onLog;
    this.#onResponse = onResponse;
    const { network: times, members, spares, watchers, fleet } = this.options;
    this.network = new Network(this.loop, {
      prng: this.prng.fork('network'),
      times,
      silenceMs: peerSilenceTimeoutMs(this.options.failover, electionMsOf(this.options)),
      noticeMs: electionMsOf(this.options),
    });
    const store = new StoreJudge(this.verdicts, () => {
      return epoch + this.loop.now + this.#clockOffsetMaxMs;
    });
    this.judge = {
      raft: new RaftChecker(this.verdicts),
      store,
      clients: new ClientJudge(store, this.verdicts),
    };
    this.machines = Array.from(
      { length: members + spares },
      (_, i) => new Machine(this, `n${i + 1}`),
    );
    this.clients = new Clients(this, this.judge.clients);
    this.watchers = Array.from({ length: watchers }, (_, i) => new Watcher(this, store, i + 1));
    this.leases = new Leases(this);
    this.operator = new Operator(this, this.judge.raft);
    this.nemesis = new Nemesis(this);
    this.v3 = this.options.v3 === true ? new V3Cluster(this) : undefined;
    this.#workloads = [
      ...(fleet === undefined ? [] : [new FleetCluster(this, this.nemesis, fleet)]),
      ...(this.v3 === undefined ? [] : [this.v3]),
      ...((this.options.largeKeys ?? 0) > 0 ? [new LargeDirectory(this)] : []),
    ];
    this.#leaderQuorumChecker = new LonelyLeaders(this);
    this.loop.afterEvent = (event) => this.#afterEvent(event);
  }

  /** Runs both phases. Rejects with a `Violation` if an invariant is violated. */
  async run(): Promise<void> {
    using eventLoopChecker = new TurnJudge(this.verdicts);
    this.#eventLoopChecker = eventLoopChecker;
    this.begin();
    await this.loop.runUntil(this.options.faultyMs);
    this.tell('all faults are healed');
    this.nemesis.heal();
    for (const workload of this.#workloads) workload.heal?.();
    await this.#expectRecovery();
  }

  /** Starts the members, clients and faults. The caller must run the event loop. */
  begin(): void {
    this.operator.boot();
    this.clients.start();
    for (const watcher of this.watchers) watcher.start();
    if (this.options.leaseMs > 0) this.leases.start();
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
      if (machine.leads && (leader?.core?.term ?? -1) < (machine.core?.term ?? 0)) leader = machine;
    }
    return leader;
  }

  later(delayMs: number, run: () => void): void {
    this.loop.at(this.loop.now + delayMs, run);
  }

  pause(ms: number): Promise<void> {
    return new Promise((resolve) => this.later(ms, resolve));
  }

  stepClock(machine: Machine, deltaMs: number): void {
    machine.clocks.offsetMs += deltaMs;
    this.#clockOffsetMaxMs = Math.max(this.#clockOffsetMaxMs, machine.clocks.offsetMs);
  }

  begins(clocks: ClockState): SimProcess {
    const { passMs } = this.options;
    return new SimProcess(this.loop, { number: this.nextNumber(), state: clocks, passMs });
  }

  nextNumber(): number {
    this.#lastId += 1;
    return this.#lastId;
  }

  tell(text: string): void {
    this.#onLog?.(this.loop.now, text);
  }

  answers(response: Answered): void {
    this.#onResponse?.(this.loop.now, response);
  }

  failedToStart(machine: Machine, error: unknown): void {
    const description = `${machine.host}: ${errorMessage(error)}`;
    if (machine.damaged && error instanceof DiskError) {
      this.tell(`${machine.host} fails to start: ${error.code}`);
      this.verdicts.count(`refused to start ${error.code}`);
      machine.kill('process');
      machine.broken = true;
      return;
    }
    const { troubled: hadIoError, lackedSpace: ranOutOfSpace } = machine.disk;
    const isExpected = hadIoError || ranOutOfSpace;
    this.verdicts.expect(isExpected, 'a member that nobody damaged starts', () => description);
    this.#restart(machine);
  }

  ended(machine: Machine, error: unknown): void {
    const { disk, forgot: lostData } = machine;
    const text = error instanceof Error ? (error.stack ?? error.message) : String(error);
    machine.broken = lostData && systemErrorCode(error) === 'E_BOOTSTRAPPED_BEFORE';
    if (machine.broken) this.verdicts.count('refused to start E_BOOTSTRAPPED_BEFORE');
    const isExpected = machine.broken || (disk.troubled && isDiskFailure(error));
    this.verdicts.expect(isExpected, 'a member goes on', () => `${machine.host}: ${text}`);
    this.tell(`${machine.host} exits: ${errorMessage(error)}`);
    this.#restart(machine);
  }

  wasRemoved(machine: Machine, process: SimProcess): void {
    this.later(removedGraceMs, () => {
      if (!process.alive) return;
      if (this.#isRemovalUnknownToLastVoter(machine)) {
        this.wasRemoved(machine, process);
        return;
      }
      this.tell(`${machine.host} has left the cluster`);
      machine.retire();
    });
  }

  /**
   * Whether this member was removed from a two-voter cluster, and the remaining voter has not
   * durably learned of it. If the removed member exits now, only manual intervention can help (see
   * raft's README). The simulation has none, so the member stays up longer.
   */
  #isRemovalUnknownToLastVoter({ core, role: memberSpec }: Machine): boolean {
    const [lastVoter, ...others] = core?.voters ?? [];
    if (lastVoter === undefined || memberSpec === undefined || others.length > 0) return false;
    const lastVoterMachine = this.machines.find((machine) => machine.role?.id === lastVoter);
    // The server's member list changes only once the change is durable, whereas the Raft core's
    // changes earlier.
    const members = lastVoterMachine?.server?.backend.members();
    return (
      lastVoterMachine !== undefined && members?.some(({ id }) => id === memberSpec.id) !== false
    );
  }

  /** Restarts a member after a delay, as a process supervisor would. */
  #restart(machine: Machine): void {
    machine.kill('process');
    this.later(restartMs, () => machine.start());
  }

  /** Periodically repairs the membership and checks for isolated leaders. */
  #runMaintenance(): void {
    this.operator.repair();
    this.#leaderQuorumChecker.look();
    this.later(maintenanceIntervalMs, () => this.#runMaintenance());
  }

  #afterEvent({ owner }: SimEvent): void {
    if (owner !== undefined) {
      const machine = this.machines.find(({ process }) => process === owner);
      const { host = '', process, view, core, serving } = machine ?? {};
      // A member that is still starting serves no clients, so it may block its event loop.
      if (process !== undefined && serving === true) this.#eventLoopChecker?.ended(host, process);
      if (view !== undefined && core !== undefined) this.judge.raft.looked(view, core);
    }
    if (this.verdicts.first !== undefined) throw this.verdicts.first;
    this.#eventLoopChecker?.begin();
  }

  /**
   * Checks that the cluster recovers after the faults are healed. There must be one stable leader,
   * identical stores, and a response to every request.
   */
  async #expectRecovery(): Promise<void> {
    const timeoutMs = electionMsOf(this.options);
    const fleetMs = 10 * (this.options.fleet?.ttlMs ?? 0);
    const deadline = this.loop.now + 20 * timeoutMs + 10_000 + fleetMs;
    this.clients.stop();
    for (const workload of this.#workloads) workload.stop?.();
    const isAcknowledged = this.clients.probe();
    let reason = this.#findRecoveryProblem(isAcknowledged);
    // Poll out of phase with the members. Otherwise a proposal that recurs every half second could
    // be pending at every poll.
    const pollIntervalMs = 0.93 * timeoutMs;
    while (reason !== undefined && this.loop.now < deadline) {
      await this.loop.runUntil(this.loop.now + pollIntervalMs);
      reason = this.#findRecoveryProblem(isAcknowledged);
    }
    if (reason !== undefined) throw new Violation('all comes right when the faults end', reason);
    const { core, role: memberSpec } = this.leader ?? {};
    const term = core?.term;
    await this.loop.runUntil(this.loop.now + 3 * timeoutMs);
    // The leader may change if an earlier request to remove it has only just been committed.
    const isVoter =
      memberSpec === undefined || this.leader?.core?.voters.has(memberSpec.id) !== false;
    if (this.leader?.core?.term !== term && isVoter) {
      throw new Violation(
        'a leader stays',
        `the leader of term ${term} was deposed although no fault was active`,
      );
    }
    for (const { host, backend } of this.machines) {
      if (backend !== undefined) this.judge.store.compare(host, backend.store);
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
      { committed: (operation) => this.judge.store.fateOf(operation) },
    );
    if (verdict.kind === 'linearizable') return;
    const invariant = 'the history is linearizable';
    if (verdict.kind === 'unknown')
      throw new Violation(invariant, `the checker reached no verdict for ${verdict.key}`);
    const history = verdict.operations.map((operation) => JSON.stringify(operation)).join('\n');
    throw new Violation(invariant, `${verdict.key}: ${verdict.reason}\n${history}`);
  }

  /** Describes what has not yet recovered, or returns undefined if everything has. */
  #findRecoveryProblem(isAcknowledged: () => boolean): string | undefined {
    let reason = this.#findStoreProblem(isAcknowledged);
    for (const workload of this.#workloads) reason ??= workload.unsettled();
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
    const missing = this.watchers.find((watcher) => watcher.missing !== undefined)?.missing;
    if (missing !== undefined) return `a watcher has not received ${missing}`;
    const overdueKey = this.leases.overdue(leader);
    if (overdueKey !== undefined) return `${overdueKey} still exists although its TTL has expired`;
    const stopping = this.machines.find((machine) => machine.stopping);
    if (stopping !== undefined) return `${stopping.host} is still shutting down`;
    const { commit, voters, learners, term } = leader.core;
    for (const id of [...voters, ...learners]) {
      const machine = this.machines.find(({ role: memberSpec }) => memberSpec?.id === id);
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

/** Whether a server's fatal error reports a disk failure. */
function isDiskFailure(error: unknown): boolean {
  return ['E_STORAGE_FAILED', 'EIO'].includes(systemErrorCode(error) ?? '');
}
