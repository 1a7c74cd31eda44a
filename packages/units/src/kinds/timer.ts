// Timer units. An active timer waits, starts its unit, and is rescheduled when that unit stops. The
// sub-states are systemd's: waiting, running and elapsed. (systemd.timer(5))
import { createHash } from 'node:crypto';
import { mkdirSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { randomPrng } from '@corral/kit';
import type { Timer as ClockTimer } from '@corral/kit';
import { parseCalendar } from '../calendar/calendar.js';
import type { Calendar } from '../calendar/calendar.js';
import { nextElapse } from '../calendar/next-elapse.js';
import { localZone } from '../calendar/zone-time.js';
import { pathExists, resolveInRoot } from '../files/root-paths.js';
import { UnitError, parseTimeSpan } from '../files/unit-file.js';
import type { Assignment } from '../files/unit-file.js';
import type { Trigger } from '../manager/unit-manager.js';
import { readList, triggeredUnitName } from './kind-options.js';
import type { KindOptions } from './kind-options.js';
import type { PassiveUnitFile, Watcher, WatcherContext } from './passive-unit.js';

type Elapse =
  | { readonly base: 'calendar'; readonly calendar: Calendar }
  | { readonly base: 'active' | 'boot' | 'unit-active' | 'unit-inactive'; readonly ms: number };

type Timer = {
  readonly elapses: readonly Elapse[];
  readonly randomMs: number;
  /** Whether the random delay is the same every time. */
  readonly isDelayFixed: boolean;
  readonly isPersistent: boolean;
  readonly remainsAfterElapse: boolean;
};

const baseByOption: Readonly<Record<string, Elapse['base']>> = {
  OnCalendar: 'calendar',
  OnActiveSec: 'active',
  OnBootSec: 'boot',
  // Equivalent to OnBootSec=, because the node and its unit manager start together.
  OnStartupSec: 'boot',
  OnUnitActiveSec: 'unit-active',
  OnUnitInactiveSec: 'unit-inactive',
};

export function readTimerUnit(options: KindOptions): PassiveUnitFile {
  const { unit, values, onIgnored } = options;
  const elapses = readList(options, 'Timer', baseByOption, (assignment) => {
    const elapse = readElapse(assignment);
    const example = assignment.key === 'OnCalendar' ? 'daily or Mon..Fri 8:00' : '5 or 1min 30s';
    if (elapse === undefined) {
      const message = `${assignment.key}=${assignment.value} is ignored: expected a time such as ${example}`;
      onIgnored(`${assignment.file}:${assignment.line}: ${message}`);
    }
    return elapse;
  });
  if (elapses.length === 0) {
    const message = `${unit.name} never elapses: it needs OnCalendar=, OnActiveSec= or another time`;
    throw new UnitError('E_UNIT_FILE', message);
  }
  const timer: Timer = {
    elapses,
    // AccuracySec= is ignored. The timer fires exactly on time, which satisfies any accuracy.
    randomMs: values.timeSpan([['Timer', 'RandomizedDelaySec']], 0),
    isDelayFixed: values.boolean('FixedRandomDelay', false, 'Timer'),
    isPersistent: values.boolean('Persistent', false, 'Timer'),
    remainsAfterElapse: values.boolean('RemainAfterElapse', true, 'Timer'),
  };
  return {
    triggers: triggeredUnitName(options, 'Timer'),
    createWatcher: (context) => new TimerWatcher(timer, context),
  };
}

function readElapse({ key, value }: Assignment): Elapse | undefined {
  const base = baseByOption[key];
  if (base === undefined) return undefined;
  if (base === 'calendar') {
    const calendar = parseCalendar(value);
    return calendar && { base, calendar };
  }
  const ms = parseTimeSpan(value);
  return ms === undefined ? undefined : { base, ms };
}

/**
 * A point in time on both clocks. `monotonic` is -Infinity for a time before this boot. `wall` is
 * in milliseconds since the Unix epoch.
 */
type Timestamp = { readonly now: number; readonly wall: number };

/**
 * How often a calendar timer rechecks the wall clock, which can be set and keeps running while the
 * node is paused.
 */
const wallClockCheckMs = 60_000;
/** The minimum interval of a repeating timer, so that an interval of zero does not cause a busy loop. */
const intervalMinMs = 100;

class TimerWatcher implements Watcher {
  readonly #timer: Timer;
  readonly #context: WatcherContext;
  #startedAt: Timestamp;
  #lastElapse: Timestamp | undefined;
  /** The one-shot schedules (OnActiveSec=, OnBootSec=) that have already fired. */
  readonly #expired = new Set<Elapse>();
  /** The next due time on each clock. The timer fires at whichever comes first. */
  #nextElapse: { readonly now: number; readonly wall: number } = { now: Infinity, wall: Infinity };
  #alarm: ClockTimer | undefined;
  #unsubscribe: () => void = () => undefined;

  constructor(timer: Timer, context: WatcherContext) {
    this.#timer = timer;
    this.#context = context;
    this.#startedAt = this.#timestamp();
  }

  get times(): Omit<Trigger, 'unit'> {
    const { now, wall } = this.#timestamp();
    const next = Math.min(this.#nextElapse.wall, wall + this.#nextElapse.now - now);
    return { next: Number.isFinite(next) ? next : undefined, last: this.#lastElapse?.wall };
  }

  start(): Promise<void> {
    this.#startedAt = this.#timestamp();
    if (this.#timer.isPersistent) this.#lastElapse = this.#readStamp();
    this.#unsubscribe = this.#context.triggered.onChange(() => this.#onTriggeredChange());
    this.#schedule();
    return Promise.resolve();
  }

  stop(): void {
    this.#unsubscribe();
    this.#alarm?.cancel();
  }

  pause(): void {
    this.#alarm?.cancel();
  }

  resume(): void {
    if (this.#context.state.sub === 'waiting') this.#arm();
  }

  #timestamp(): Timestamp {
    const { clock } = this.#context;
    return { now: clock.now(), wall: clock.wallTime() };
  }

  /** Called when the triggered unit starts or stops, possibly independently of this timer. */
  #onTriggeredChange(): void {
    const { state, triggered } = this.#context;
    if (state.active !== 'active') return;
    if (state.sub !== 'running' || !triggered.activity.isUp) this.#schedule();
  }

  #schedule(): void {
    const { state, triggered } = this.#context;
    const { elapses, remainsAfterElapse } = this.#timer;
    const now = this.#timestamp();
    const times = elapses.map((elapse) => this.#nextTime(elapse, now));
    const delay = this.#randomDelayMs();
    this.#nextElapse = {
      now: Math.min(...times.map((time) => time.now ?? Infinity)) + delay,
      wall: Math.min(...times.map((time) => time.wall ?? Infinity)) + delay,
    };
    this.#alarm?.cancel();
    if (this.#nextElapse.now !== Infinity || this.#nextElapse.wall !== Infinity) {
      state.set('active', 'waiting', { reason: undefined });
      this.#arm();
      return;
    }
    const isRelativeToUnit = elapses.some(({ base }) => base.startsWith('unit-'));
    if (isRelativeToUnit || remainsAfterElapse) {
      const reason = isRelativeToUnit
        ? `relative to the first start of ${triggered.name}`
        : undefined;
      state.set('active', 'elapsed', { reason });
      return;
    }
    this.#unsubscribe();
    state.set('inactive', 'dead', { reason: 'it has elapsed' });
  }

  /** Returns when `schedule` is next due, or an empty object if it has no due time. */
  #nextTime(elapse: Elapse, { now }: Timestamp): Partial<Timestamp> {
    const { triggered, bootedAt, root } = this.#context;
    if (this.#expired.has(elapse)) return {};
    if (elapse.base === 'calendar') {
      const afterMs = (this.#lastElapse ?? this.#startedAt).wall;
      const wall = nextElapse(elapse.calendar, afterMs, localZone(root));
      return wall === undefined ? {} : { wall };
    }
    const { startedAt, stoppedAt } = triggered.activity;
    const { base, ms } = elapse;
    if (base === 'active' || base === 'boot') {
      const dueAt = (base === 'boot' ? bootedAt : this.#startedAt.now) + ms;
      if ((this.#lastElapse?.now ?? -Infinity) === -Infinity || dueAt > now) return { now: dueAt };
      this.#expired.add(elapse);
      return {};
    }
    const from = Math.max(
      (base === 'unit-active' ? startedAt : stoppedAt) ?? -Infinity,
      this.#lastElapse?.now ?? -Infinity,
    );
    return from === -Infinity ? {} : { now: from + Math.max(ms, intervalMinMs) };
  }

  #randomDelayMs(): number {
    const { isDelayFixed, randomMs } = this.#timer;
    const { name, machineId } = this.#context;
    if (randomMs === 0) return 0;
    if (!isDelayFixed) return randomPrng().next() * randomMs;
    const hash = createHash('sha256').update(`${machineId} ${name}`).digest();
    return (hash.readUInt32LE() / 2 ** 32) * randomMs;
  }

  #arm(): void {
    const { clock } = this.#context;
    const { now, wall } = this.#timestamp();
    const remainingMs = Math.min(this.#nextElapse.now - now, this.#nextElapse.wall - wall);
    const isCalendar = this.#nextElapse.wall !== Infinity;
    const delayMs = Math.max(0, isCalendar ? Math.min(remainingMs, wallClockCheckMs) : remainingMs);
    this.#alarm = clock.setTimer(delayMs, () => this.#checkDue());
  }

  #checkDue(): void {
    const { now, wall } = this.#timestamp();
    if (now >= this.#nextElapse.now || wall >= this.#nextElapse.wall) this.#elapse();
    else this.#arm();
  }

  #elapse(): void {
    const { state, triggered } = this.#context;
    this.#lastElapse = this.#timestamp();
    this.#nextElapse = { now: Infinity, wall: Infinity };
    try {
      if (this.#timer.isPersistent) this.#writeStamp(this.#lastElapse.wall);
    } catch {
      // The write can fail, for example on a full disk. At worst, the timer fires an extra time
      // after the next boot.
    }
    state.set('active', 'running', { reason: undefined });
    const onEnd = (): void => {
      if (state.sub === 'running') this.#onTriggeredChange();
    };
    triggered.start().then(onEnd, onEnd);
  }

  get #stampPath(): string {
    const path = `/var/lib/systemd/timers/stamp-${this.#context.name}`;
    return resolveInRoot(this.#context.root, path);
  }

  /**
   * Reads the time of the last elapse from the stamp file of a Persistent= timer. On first
   * activation, creates the file with the current time.
   */
  #readStamp(): Timestamp {
    const { wall } = this.#startedAt;
    if (!pathExists(this.#stampPath)) this.#writeStamp(wall);
    const last = Math.min(statSync(this.#stampPath).mtimeMs, wall);
    return { now: -Infinity, wall: last };
  }

  #writeStamp(wall: number): void {
    mkdirSync(dirname(this.#stampPath), { recursive: true });
    writeFileSync(this.#stampPath, '');
    utimesSync(this.#stampPath, wall / 1000, wall / 1000);
  }
}
