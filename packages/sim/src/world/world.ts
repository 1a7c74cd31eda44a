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
  readonly change?: ((drawn: SimOptions, prng: Prng) => SimOptions) | undefined;
  /** Called for each line of the event log. */
  readonly onStory?: ((at: number, text: string) => void) | undefined;
  /** Called for each response that a member sends to a client on another machine. */
  readonly onAnswer?: (at: number, answered: Answered) => void;
};

/** An optional workload on the simulated cluster, with its own clients and invariants. */
interface WorldPart {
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
const operatorMs = 500;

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
  readonly #parts: readonly WorldPart[];
  readonly #onStory: WorldOptions['onStory'];
  readonly #onAnswer: WorldOptions['onAnswer'];
  readonly #lonely: LonelyLeaders;
  #turns: TurnJudge | undefined;
  #numbers = 0;
  #offsetMax = 0;

  constructor({ seed, change, onStory, onAnswer }: WorldOptions) {
    this.prng = seededPrng(seed);
    const drawn = drawOptions(this.prng.fork('options'));
    this.options = change?.(drawn, this.prng.fork('profile')) ?? drawn;
    this.#onStory = onStory;
    this.#onAnswer = onAnswer;
    const { network: times, members, spares, watchers, fleet } = this.options;
    this.network = new Network(this.loop, {
      prng: this.prng.fork('network'),
      times,
      silenceMs: peerSilenceTimeoutMs(this.options.failover, electionMsOf(this.options)),
      noticeMs: electionMsOf(this.options),
    });
    const store = new StoreJudge(this.verdicts, () => {
      return epoch + this.loop.now + this.#offsetMax;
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
    this.#parts = [
      ...(fleet === undefined ? [] : [new FleetCluster(this, this.nemesis, fleet)]),
      ...(this.v3 === undefined ? [] : [this.v3]),
      ...((this.options.largeKeys ?? 0) > 0 ? [new LargeDirectory(this)] : []),
    ];
    this.#lonely = new LonelyLeaders(this);
    this.loop.afterEvent = (event) => this.#look(event);
  }

  /** Runs both phases. Rejects with a `Violation` if an invariant is violated. */
  async run(): Promise<void> {
    using turns = new TurnJudge(this.verdicts);
    this.#turns = turns;
    this.begin();
    await this.loop.runUntil(this.options.faultyMs);
    this.tell('all faults are healed');
    this.nemesis.heal();
    for (const part of this.#parts) part.heal?.();
    await this.#demandProgress();
  }

  /** Starts the members, clients and faults. The caller must run the event loop. */
  begin(): void {
    this.operator.boot();
    this.clients.start();
    for (const watcher of this.watchers) watcher.start();
    if (this.options.leaseMs > 0) this.leases.start();
    this.nemesis.start();
    for (const part of this.#parts) part.start();
    this.#operate();
  }

  machine(host: string): Machine {
    const machine = this.machines.find((one) => one.host === host);
    if (machine === undefined) throw new Error(`there is no machine ${host}`);
    return machine;
  }

  get leader(): Machine | undefined {
    let best: Machine | undefined;
    for (const machine of this.machines) {
      if (machine.leads && (best?.core?.term ?? -1) < (machine.core?.term ?? 0)) best = machine;
    }
    return best;
  }

  later(delayMs: number, run: () => void): void {
    this.loop.at(this.loop.now + delayMs, run);
  }

  pause(ms: number): Promise<void> {
    return new Promise((resolve) => this.later(ms, resolve));
  }

  stepClock(machine: Machine, byMs: number): void {
    machine.clocks.offsetMs += byMs;
    this.#offsetMax = Math.max(this.#offsetMax, machine.clocks.offsetMs);
  }

  begins(clocks: ClockState): SimProcess {
    const { passMs } = this.options;
    return new SimProcess(this.loop, { number: this.nextNumber(), state: clocks, passMs });
  }

  nextNumber(): number {
    this.#numbers += 1;
    return this.#numbers;
  }

  tell(text: string): void {
    this.#onStory?.(this.loop.now, text);
  }

  answers(answered: Answered): void {
    this.#onAnswer?.(this.loop.now, answered);
  }

  failedToStart(machine: Machine, error: unknown): void {
    const what = `${machine.host}: ${errorMessage(error)}`;
    if (machine.damaged && error instanceof DiskError) {
      this.tell(`${machine.host} fails to start: ${error.code}`);
      this.verdicts.count(`refused to start ${error.code}`);
      machine.kill('process');
      machine.broken = true;
      return;
    }
    const { troubled, lackedSpace } = machine.disk;
    const excused = troubled || lackedSpace;
    this.verdicts.expect(excused, 'a member that nobody damaged starts', () => what);
    this.#restart(machine);
  }

  ended(machine: Machine, error: unknown): void {
    const { disk, forgot } = machine;
    const text = error instanceof Error ? (error.stack ?? error.message) : String(error);
    machine.broken = forgot && systemErrorCode(error) === 'E_BOOTSTRAPPED_BEFORE';
    if (machine.broken) this.verdicts.count('refused to start E_BOOTSTRAPPED_BEFORE');
    const excused = machine.broken || (disk.troubled && isDiskFailure(error));
    this.verdicts.expect(excused, 'a member goes on', () => `${machine.host}: ${text}`);
    this.tell(`${machine.host} exits: ${errorMessage(error)}`);
    this.#restart(machine);
  }

  wasRemoved(machine: Machine, process: SimProcess): void {
    this.later(removedGraceMs, () => {
      if (!process.alive) return;
      if (this.#aloneKnows(machine)) {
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
  #aloneKnows({ core, role }: Machine): boolean {
    const [last, ...others] = core?.voters ?? [];
    if (last === undefined || role === undefined || others.length > 0) return false;
    const left = this.machines.find((machine) => machine.role?.id === last);
    // The server's member list changes only once the change is durable, whereas the Raft core's
    // changes earlier.
    const members = left?.server?.backend.members();
    return left !== undefined && members?.some(({ id }) => id === role.id) !== false;
  }

  /** Restarts a member after a delay, as a process supervisor would. */
  #restart(machine: Machine): void {
    machine.kill('process');
    this.later(restartMs, () => machine.start());
  }

  /** Periodically repairs the membership and checks for isolated leaders. */
  #operate(): void {
    this.operator.repair();
    this.#lonely.look();
    this.later(operatorMs, () => this.#operate());
  }

  #look({ owner }: SimEvent): void {
    if (owner !== undefined) {
      const machine = this.machines.find(({ process }) => process === owner);
      const { host = '', process, view, core, serving } = machine ?? {};
      // A member that is still starting serves no clients, so it may block its event loop.
      if (process !== undefined && serving === true) this.#turns?.ended(host, process);
      if (view !== undefined && core !== undefined) this.judge.raft.looked(view, core);
    }
    if (this.verdicts.first !== undefined) throw this.verdicts.first;
    this.#turns?.begin();
  }

  /**
   * Checks that the cluster recovers after the faults are healed. There must be one stable leader,
   * identical stores, and a response to every request.
   */
  async #demandProgress(): Promise<void> {
    const timeoutMs = electionMsOf(this.options);
    const fleetMs = 10 * (this.options.fleet?.ttlMs ?? 0);
    const deadline = this.loop.now + 20 * timeoutMs + 10_000 + fleetMs;
    this.clients.stop();
    for (const part of this.#parts) part.stop?.();
    const acknowledged = this.clients.probe();
    let reason = this.#unsettled(acknowledged);
    // Poll out of phase with the members. Otherwise a proposal that recurs every half second could
    // be pending at every poll.
    const pauseMs = 0.93 * timeoutMs;
    while (reason !== undefined && this.loop.now < deadline) {
      await this.loop.runUntil(this.loop.now + pauseMs);
      reason = this.#unsettled(acknowledged);
    }
    if (reason !== undefined) throw new Violation('all comes right when the faults end', reason);
    const { core, role } = this.leader ?? {};
    const term = core?.term;
    await this.loop.runUntil(this.loop.now + 3 * timeoutMs);
    // The leader may change if an earlier request to remove it has only just been committed.
    const isVoter = role === undefined || this.leader?.core?.voters.has(role.id) !== false;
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
    for (const part of this.#parts) part.check?.();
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
    const rule = 'the history is linearizable';
    if (verdict.kind === 'unknown')
      throw new Violation(rule, `the checker reached no verdict for ${verdict.key}`);
    const part = verdict.operations.map((operation) => JSON.stringify(operation)).join('\n');
    throw new Violation(rule, `${verdict.key}: ${verdict.reason}\n${part}`);
  }

  /** Describes what has not yet recovered, or returns undefined if everything has. */
  #unsettled(acknowledged: () => boolean): string | undefined {
    let reason = this.#unsettledStore(acknowledged);
    for (const part of this.#parts) reason ??= part.unsettled();
    return reason;
  }

  #unsettledStore(acknowledged: () => boolean): string | undefined {
    const { leader } = this;
    const backend = leader?.backend;
    if (leader?.core === undefined || backend === undefined) return 'there is no leader';
    if (!acknowledged()) return 'a new write was not acknowledged';
    const waiting = this.machines.find(({ backend: one }) => {
      return (one?.counters().get('etcd_server_proposals_pending') ?? 0) > 0;
    });
    if (waiting !== undefined) return `${waiting.host} still has pending proposals`;
    if (this.clients.pending > 0) return `${this.clients.pending} requests got no response`;
    const missing = this.watchers.find((watcher) => watcher.missing !== undefined)?.missing;
    if (missing !== undefined) return `a watcher has not received ${missing}`;
    const due = this.leases.overdue(leader);
    if (due !== undefined) return `${due} still exists although its TTL has expired`;
    const stopping = this.machines.find((machine) => machine.stopping);
    if (stopping !== undefined) return `${stopping.host} is still shutting down`;
    const { commit, voters, learners, term } = leader.core;
    for (const id of [...voters, ...learners]) {
      const machine = this.machines.find(({ role }) => role?.id === id);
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
