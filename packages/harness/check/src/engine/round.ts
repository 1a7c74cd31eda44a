// Injects and heals the faults of one round in their order, and observes whether they have the intended effect.
import {
  ClusterError,
  KeyedSerialQueue,
  errorMessage,
  hasErrorCode,
  systemClock,
} from '@corral/kit';
import { describeDamage, getAffectedNodes } from '../faults.js';
import type { Fault, FaultRecord } from '../faults.js';
import type { Gap } from '../report/facts.js';
import { isProgress, listEndedSince, listSentSince, nameRequests } from '../workload/traffic.js';
import { eventually, hold } from '../workload/waits.js';
import { toReachGap } from './coverage.js';
import type { Miss } from './coverage.js';
import { toFaultSpecs } from './layout.js';
import { describeScheduledFault, isInstant } from './schedule.js';
import type { Round, ScheduledFault, ScheduledKind } from './schedule.js';
import type { NodeControl, Target } from './target.js';

/** The limit of each wait for an effect. It outlasts a lease of 30 s and the failover that follows, as with Patroni. */
export const longHoldMs = 45_000;
/** A fault hits during writes if one was acknowledged at most this long before it. */
export const writeGapMsMax = 1_000;
/** A node that returns before the others may be unable to start alone, so the round continues after this time. */
const headStartMsMax = 30_000;
const missedWritesMin = 10;
const downKinds: ReadonlySet<ScheduledKind> = new Set([
  'kill',
  'pause',
  'stop',
  'power-loss',
  'ip-change',
]);
/** Faults heal by themselves this long after their planned end, in case this process dies first. */
const autoHealMarginMs = { etcd: 20_000, service: 120_000 };

type RoundContext = Pick<Target, 'layout' | 'clients'> & {
  readonly control: NodeControl;
  readonly seed: number;
  readonly isReplay: boolean;
  /** Receives what the round is doing or waiting for. */
  readonly onProgress: (progress: string) => void;
  /** Heals the faults, and ends the round. */
  readonly signal: AbortSignal | undefined;
};

export class RoundExecution {
  /** The injected faults with the times that they really had, by their index in the round. */
  readonly injected = new Map<number, ScheduledFault>();
  /** What the injected faults have not reached. */
  readonly gaps: Gap[] = [];
  readonly damage: string[] = [];
  /** The time spent holding and waiting. Injections do not count, so that a slow host does not shorten the faults. */
  elapsedMs = 0;
  /** Whether the round ran to its end, with all its faults and waits. */
  isComplete = false;
  miss: Miss | undefined;
  readonly #round: Round;
  readonly #context: RoundContext;
  readonly #active = new Map<number, FaultRecord[]>();
  readonly #healings: Promise<void>[] = [];
  /** Set if a node was not seen to return before the others. The round then continues, but does not count. */
  #lateStart: Miss | undefined;
  /** Set if a fault found nothing to hit. The round then continues too. */
  #emptyHit: Miss | undefined;
  #hasCaughtUp: ((node: string) => Promise<boolean>) | undefined;

  /** The round's roles must have been resolved. */
  constructor(round: Round, context: RoundContext) {
    this.#round = round;
    this.#context = context;
  }

  /** Runs the round up to its final healing. Call `heal` afterward, even if this rejects. */
  async run(): Promise<void> {
    const { faults, holdMs } = this.#round;
    const events = faults
      .flatMap((fault, i) => [
        { atMs: fault.atMs, run: () => this.#start(fault, i) },
        { atMs: fault.healAtMs ?? Infinity, run: () => this.#healEarly(i) },
      ])
      .filter(({ atMs }) => atMs <= holdMs)
      .sort((a, b) => a.atMs - b.atMs);
    const { signal, isReplay, onProgress } = this.#context;
    let scheduledMs = 0;
    for (const { atMs, run } of [...events, { atMs: holdMs, run: undefined }]) {
      const startedAt = systemClock.now();
      if (atMs > scheduledMs) onProgress(this.#describeHold());
      await hold(atMs - scheduledMs, signal);
      const isAborted = signal?.aborted === true;
      this.elapsedMs += isAborted ? Math.round(systemClock.now() - startedAt) : atMs - scheduledMs;
      scheduledMs = atMs;
      if (isAborted) return;
      await run?.();
      // A fault that came at the wrong moment is still held in full, because its repetition may be no luckier.
      if (this.miss === undefined || this.miss.isRepeatable) continue;
      // A replay that leaves out faults must not pass as if the bug were fixed.
      if (isReplay && this.injected.size < faults.length)
        throw new ClusterError(
          'E_FAILED',
          `cannot replay the rest of the round: ${this.miss.reason}`,
        );
      return;
    }
    this.miss ??= this.#emptyHit ?? this.#lateStart;
    this.isComplete = this.injected.size === faults.length;
  }

  /** Heals the remaining faults, and then those whose early healing has failed while other nodes were down. */
  async heal(): Promise<void> {
    const healActive = (): Promise<unknown> => {
      const records = [...this.#active.values()].flat();
      this.#active.clear();
      return this.#context.control.heal(records);
    };
    await Promise.all([healActive(), ...this.#healings]);
    if (this.#active.size > 0) await healActive();
  }

  async #start(fault: ScheduledFault, index: number): Promise<void> {
    const { when, until, healAtMs: _healAtMs, ...plain } = fault;
    const { control, clients } = this.#context;
    const names = fault.nodes.join(' ');
    const noun = nameRequests(clients);
    let since = systemClock.now();
    const countWrites = (): number => listSentSince(clients, since).filter(isProgress).length;
    if (
      when === 'writing' &&
      !(await this.#expect(() => countWrites() > 0, `a successful ${noun}`, `no ${noun} succeeded`))
    ) {
      this.miss &&= { ...this.miss, kinds: [fault.kind] };
      return;
    }
    if (when === 'caught-up') {
      const hasCaughtUp = this.#hasCaughtUp ?? (await control.createCatchUpTest());
      const areBack = async (): Promise<boolean> => {
        await Promise.all(this.#healings);
        return isTrueForAll(fault.nodes, hasCaughtUp);
      };
      if (!(await this.#expect(areBack, `${names} to catch up`, `${names} did not catch up`)))
        return;
    }
    const requestedAt = systemClock.now();
    if (!(await this.#inject(fault, index))) return;
    this.injected.set(index, { ...plain, atMs: this.elapsedMs });
    since = systemClock.now();
    if (when === 'writing' && !this.#hitWrites(requestedAt))
      this.miss = {
        reason: `the ${noun}s had stalled before the fault took effect`,
        isRepeatable: true,
      };
    const { group } = this.#round;
    const isolation = { nodes: fault.nodes, group, since, areDown: downKinds.has(fault.kind) };
    // A round without a group may come from a release that always waited in full.
    const explainFutility = (): string | undefined =>
      group && until && control.explainFutileWait?.(until, isolation);
    if (until === 'replaced')
      await this.#expect(
        () => control.isReplaced(isolation),
        `another node to take over from ${names}`,
        'no other node was seen to take over',
        explainFutility,
      );
    if (until === 'behind')
      await this.#expect(
        () => countWrites() >= missedWritesMin,
        `${noun}s without ${names}`,
        `${noun}s did not continue without ${names}`,
        explainFutility,
      );
  }

  #describeHold(): string {
    const faults = [...this.#active.keys()].flatMap((index) => this.injected.get(index) ?? []);
    return faults.length === 0
      ? 'running without faults'
      : `holding ${faults.map(describeScheduledFault).join(' + ')}`;
  }

  /** An injection can take seconds, so this uses the time at which the cluster recorded the fault. */
  #hitWrites(requestedAt: number): boolean {
    const { clients } = this.#context;
    const mark = clients[0]?.history.marks.findLast(({ kind }) => kind === 'fault');
    const faultAt = Math.max(requestedAt, mark?.at ?? 0);
    return listEndedSince(clients, faultAt - writeGapMsMax).some(isProgress);
  }

  async #healEarly(index: number): Promise<void> {
    const { control } = this.#context;
    const [fault, records = []] = [this.injected.get(index), this.#active.get(index)];
    if (fault === undefined) return;
    const awaitsCatchUp = this.#round.faults.some(({ when }) => when === 'caught-up');
    if (awaitsCatchUp) this.#hasCaughtUp = await control.createCatchUpTest();
    this.injected.set(index, { ...fault, healAtMs: this.elapsedMs });
    this.#active.delete(index);
    // Do not await the healing, because it lasts until the node is ready, which may need the other nodes.
    let isHealed = false;
    this.#healings.push(
      control.heal(records).then(
        () => void (isHealed = true),
        () => void this.#active.set(index, records),
      ),
    );
    const areUp = () => isTrueForAll(fault.nodes, (node) => control.isUp(node, isHealed));
    if (
      (await this.#wait(areUp, `${fault.nodes.join(' ')} to start`, headStartMsMax)) ||
      awaitsCatchUp
    )
      return;
    const reason = `${fault.nodes.join(' ')} was not seen to start within ${headStartMsMax / 1_000} s while other nodes were down`;
    this.#lateStart ??= { reason, isRepeatable: false };
  }

  async #expect(
    holds: () => boolean | Promise<boolean>,
    what: string,
    failure: string,
    explainFutility = (): string | undefined => undefined,
  ): Promise<boolean> {
    let futility: string | undefined;
    const isOver = async (): Promise<boolean> =>
      (await holds()) || (futility = explainFutility()) !== undefined;
    if ((await this.#wait(isOver, what, longHoldMs)) && futility === undefined) return true;
    if (this.#context.signal?.aborted !== true)
      this.miss = {
        reason: futility ?? `${failure} within ${longHoldMs / 1_000} s`,
        isRepeatable: false,
      };
    return false;
  }

  async #wait(
    holds: () => boolean | Promise<boolean>,
    what: string,
    limitMs: number,
  ): Promise<boolean> {
    const { signal, onProgress } = this.#context;
    onProgress(`waiting for ${what}`);
    const startedAt = systemClock.now();
    const isMet = await eventually(holds, limitMs, signal);
    this.elapsedMs +=
      isMet || signal?.aborted === true ? Math.round(systemClock.now() - startedAt) : limitMs;
    return isMet;
  }

  /** Returns false if the fault found nothing to hit. */
  async #inject(fault: ScheduledFault, index: number): Promise<boolean> {
    const { control, layout, seed, isReplay } = this.#context;
    const { holdMs, faults } = this.#round;
    const text = describeScheduledFault(fault);
    this.#context.onProgress(`injecting ${text}`);
    const waits = faults
      .flatMap(({ when, until, healAtMs }) => [when, until, healAtMs])
      .filter((wait) => wait !== undefined);
    const forMs =
      holdMs +
      waits.length * longHoldMs +
      autoHealMarginMs[layout.unit === undefined ? 'etcd' : 'service'];
    const records: FaultRecord[] = [];
    this.#active.set(index, records);
    const toError = (cause: unknown) =>
      new ClusterError('E_FAILED', `cannot inject ${text}: ${errorMessage(cause)}`, { cause });
    const specs = toFaultSpecs(fault, layout, seed, this.#round.group);
    const misses: unknown[] = [];
    const injectPart = async (spec: Fault): Promise<void> => {
      try {
        const record = await control.inject(spec, {
          forMs: isInstant(fault) ? 0 : forMs,
          // The check reports what a fault misses as a gap in its coverage.
          allowMisses: true,
          onReach: ({ missed }) =>
            this.gaps.push(...missed.map((miss) => toReachGap(fault.kind, miss, layout))),
        });
        this.damage.push(...(record?.damage ?? []).map(describeDamage));
        if (record !== undefined) records.push(record);
      } catch (cause) {
        // Skip a fault that finds no process to kill or no file to corrupt. The unit may have exited because of
        // an overlapping fault or with another unit, and its files may not exist yet.
        const hasNoTarget =
          (fault.kind === 'kill-unit' &&
            cause instanceof ClusterError &&
            'isUnitDown' in cause.details) ||
          (fault.kind === 'corrupt' && hasErrorCode(cause, 'E_FAULT_UNAVAILABLE'));
        if (!hasNoTarget) throw toError(cause);
        misses.push(cause);
      }
    };
    // Parts on one node take turns, because the kill of one unit may restart the next, which then has to be found again.
    const queue = new KeyedSerialQueue();
    const nodes = specs.flatMap(getAffectedNodes);
    const sharesNodes = new Set(nodes).size < nodes.length;
    const injections = specs.map((spec, i) =>
      queue.run(sharesNodes ? '' : `${i}`, () => injectPart(spec)),
    );
    // A failure must wait for the other parts, because they have to be healed.
    await Promise.allSettled(injections);
    await Promise.all(injections);
    const isInjected = misses.length < specs.length;
    // Never skip a fault in a replay, because the run could then pass as if the bug were fixed.
    if (!isInjected && isReplay) throw toError(misses[0]);
    for (const reason of misses.map(errorMessage)) {
      if (isInjected) this.gaps.push({ kind: 'limit', subject: `part of ${text}`, reason });
      else this.#emptyHit = { reason, isRepeatable: true, kinds: [fault.kind] };
    }
    return isInjected;
  }
}

async function isTrueForAll(
  nodes: readonly string[],
  test: (node: string) => Promise<boolean>,
): Promise<boolean> {
  return !(await Promise.all(nodes.map(test))).includes(false);
}
