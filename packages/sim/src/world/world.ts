// A whole cluster in one process: machines, network, clients and faults over one heap of events on
// virtual time. A seed determines everything. Two phases: faults, during which nothing wrong may
// happen; then all is healed, and everything has to come right within a bounded time.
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
  /** Settings that replace what the seed drew. */
  readonly change?: ((drawn: SimOptions, prng: Prng) => SimOptions) | undefined;
  /** Hears what happens, line by line. */
  readonly onStory?: ((at: number, text: string) => void) | undefined;
  /** Hears each answer that members give to programs of other machines. */
  readonly onAnswer?: (at: number, answered: Answered) => void;
};

/** Something on the cluster of a world, with users and rules of its own. */
interface WorldPart {
  start(): void;
  /** The faults end. */
  heal?(): void;
  /** Its users ask for nothing new. */
  stop?(): void;
  /** Tells what is not yet as it should be when the faults are over. */
  unsettled(): string | undefined;
  /** Looks at everything, once all has come right. */
  check?(): void;
}

/** A removed member ends itself after this time, as main.ts of kv-raft has it. */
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

  /** Both phases. Rejects with Violation. */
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

  /** Members, clients and faults begin; whoever calls this moves the loop on. */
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
   * Of two voters one was removed, and the other one has never heard of it, or would have forgotten it
   * after a power cut: once the first is gone, only a person can help (README of raft). That person is
   * no part of this world, so it waits longer.
   */
  #aloneKnows({ core, role }: Machine): boolean {
    const [last, ...others] = core?.voters ?? [];
    if (last === undefined || role === undefined || others.length > 0) return false;
    const left = this.machines.find((machine) => machine.role?.id === last);
    // A server's members change when it is durable that they do; those of its core before that.
    const members = left?.server?.backend.members();
    return left !== undefined && members?.some(({ id }) => id === role.id) !== false;
  }

  /** As a supervisor does. */
  #restart(machine: Machine): void {
    machine.kill('process');
    this.later(restartMs, () => machine.start());
  }

  /** Looks after the cluster now and then. */
  #operate(): void {
    this.operator.repair();
    this.#lonely.look();
    this.later(operatorMs, () => this.#operate());
  }

  #look({ owner }: SimEvent): void {
    if (owner !== undefined) {
      const machine = this.machines.find(({ process }) => process === owner);
      const { host = '', process, view, core, serving } = machine ?? {};
      // While it starts, a member serves nobody.
      if (process !== undefined && serving === true) this.#turns?.ended(host, process);
      if (view !== undefined && core !== undefined) this.judge.raft.looked(view, core);
    }
    if (this.verdicts.first !== undefined) throw this.verdicts.first;
    this.#turns?.begin();
  }

  /** After healing: one leader, all members equal, everything that is asked gets its answer. */
  async #demandProgress(): Promise<void> {
    const timeoutMs = electionMsOf(this.options);
    const fleetMs = 10 * (this.options.fleet?.ttlMs ?? 0);
    const deadline = this.loop.now + 20 * timeoutMs + 10_000 + fleetMs;
    this.clients.stop();
    for (const part of this.#parts) part.stop?.();
    const acknowledged = this.clients.probe();
    let reason = this.#unsettled(acknowledged);
    // Out of step with the members: what one proposes every half second would always be on its way.
    const pauseMs = 0.93 * timeoutMs;
    while (reason !== undefined && this.loop.now < deadline) {
      await this.loop.runUntil(this.loop.now + pauseMs);
      reason = this.#unsettled(acknowledged);
    }
    if (reason !== undefined) throw new Violation('all comes right when the faults end', reason);
    const { core, role } = this.leader ?? {};
    const term = core?.term;
    await this.loop.runUntil(this.loop.now + 3 * timeoutMs);
    // A removal that somebody had asked for before may only now have been committed.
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

  /** The independent judge of what clients were told. */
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

  /** What is not as it should be, if anything. */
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

/** What a server that stops names as its reason when its disk has failed. */
function isDiskFailure(error: unknown): boolean {
  return ['E_STORAGE_FAILED', 'EIO'].includes(systemErrorCode(error) ?? '');
}
