// Timer units. An active timer waits, starts its unit, and is rescheduled when that unit stops. The
// sub-states are systemd's: waiting, running and elapsed. (systemd.timer(5))
import { createHash } from 'node:crypto';
import { mkdirSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { randomPrng } from '@corral/kit';
import type { Timer as ClockTimer } from '@corral/kit';
import { parseCalendar } from '../calendar/calendar.js';
import type { CalendarSpec } from '../calendar/calendar.js';
import { nextElapse } from '../calendar/next-elapse.js';
import { readLocalTimeZone } from '../calendar/zone-time.js';
import { pathExists, resolveInRoot } from '../files/root-paths.js';
import { UnitError, parseTimeSpan } from '../files/unit-file.js';
import type { Assignment } from '../files/unit-file.js';
import type { Trigger } from '../manager/unit-manager.js';
import { readSharedList, readTriggeredUnitName } from './kind-options.js';
import type { UnitParseContext } from './kind-options.js';
import type { PassiveUnitConfig, TriggerWatcher, TriggerWatcherContext } from './passive-unit.js';

type Schedule =
  | { readonly base: 'calendar'; readonly calendar: CalendarSpec }
  | { readonly base: 'active' | 'boot' | 'unit-active' | 'unit-inactive'; readonly ms: number };

type TimerSettings = {
  readonly schedules: readonly Schedule[];
  readonly randomDelayMaxMs: number;
  /** Whether the random delay is the same every time. */
  readonly isDelayFixed: boolean;
  readonly isPersistent: boolean;
  readonly remainsAfterElapse: boolean;
};

const baseByOption: Readonly<Record<string, Schedule['base']>> = {
  OnCalendar: 'calendar',
  OnActiveSec: 'active',
  OnBootSec: 'boot',
  // Equivalent to OnBootSec=, because the node and its unit manager start together.
  OnStartupSec: 'boot',
  OnUnitActiveSec: 'unit-active',
  OnUnitInactiveSec: 'unit-inactive',
};

export function readTimerUnit(options: UnitParseContext): PassiveUnitConfig {
  const { unit, values, onIgnored } = options;
  const schedules = readSharedList(options, 'Timer', baseByOption, (assignment) => {
    const schedule = readSchedule(assignment);
    const example = assignment.key === 'OnCalendar' ? 'daily or Mon..Fri 8:00' : '5 or 1min 30s';
    if (schedule === undefined) {
      const message = `${assignment.key}=${assignment.value} is ignored: expected a time such as ${example}`;
      onIgnored(`${assignment.file}:${assignment.line}: ${message}`);
    }
    return schedule;
  });
  if (schedules.length === 0) {
    const message = `${unit.name} never elapses: it needs OnCalendar=, OnActiveSec= or another time`;
    throw new UnitError('E_UNIT_FILE', message);
  }
  const settings: TimerSettings = {
    schedules,
    // AccuracySec= is ignored. The timer fires exactly on time, which satisfies any accuracy.
    randomDelayMaxMs: values.timeSpan([['Timer', 'RandomizedDelaySec']], 0),
    isDelayFixed: values.boolean('FixedRandomDelay', false, 'Timer'),
    isPersistent: values.boolean('Persistent', false, 'Timer'),
    remainsAfterElapse: values.boolean('RemainAfterElapse', true, 'Timer'),
  };
  return {
    triggeredUnitName: readTriggeredUnitName(options, 'Timer'),
    createWatcher: (context) => new TimerWatcher(settings, context),
  };
}

function readSchedule({ key, value }: Assignment): Schedule | undefined {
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
type Timestamp = { readonly monotonic: number; readonly wall: number };

/**
 * How often a calendar timer rechecks the wall clock. This is needed because the wall clock can be
 * adjusted, and keeps running while the node is paused.
 */
const wallClockCheckMs = 60_000;
/** The minimum interval of a repeating timer, so that an interval of zero does not cause a busy loop. */
const intervalMinMs = 100;

class TimerWatcher implements TriggerWatcher {
  readonly #settings: TimerSettings;
  readonly #context: TriggerWatcherContext;
  #startedAt: Timestamp;
  #lastElapse: Timestamp | undefined;
  /** The one-shot schedules (OnActiveSec=, OnBootSec=) that have already fired. */
  readonly #expired = new Set<Schedule>();
  /** The next due time on each clock. The timer fires at whichever comes first. */
  #nextElapse: { readonly monotonic: number; readonly wall: number } = {
    monotonic: Infinity,
    wall: Infinity,
  };
  #clockTimer: ClockTimer | undefined;
  #unsubscribe: () => void = () => undefined;

  constructor(settings: TimerSettings, context: TriggerWatcherContext) {
    this.#settings = settings;
    this.#context = context;
    this.#startedAt = this.#timestamp();
  }

  get elapseTimes(): Omit<Trigger, 'unit'> {
    const { monotonic, wall } = this.#timestamp();
    const next = Math.min(this.#nextElapse.wall, wall + this.#nextElapse.monotonic - monotonic);
    return { next: Number.isFinite(next) ? next : undefined, last: this.#lastElapse?.wall };
  }

  start(): Promise<void> {
    this.#startedAt = this.#timestamp();
    if (this.#settings.isPersistent) this.#lastElapse = this.#readStampFile();
    this.#unsubscribe = this.#context.triggered.onChange(() => this.#onTriggeredChange());
    this.#schedule();
    return Promise.resolve();
  }

  stop(): void {
    this.#unsubscribe();
    this.#clockTimer?.cancel();
  }

  pause(): void {
    this.#clockTimer?.cancel();
  }

  resume(): void {
    if (this.#context.state.sub === 'waiting') this.#arm();
  }

  #timestamp(): Timestamp {
    const { clock } = this.#context;
    return { monotonic: clock.now(), wall: clock.wallTime() };
  }

  /** Called when the triggered unit starts or stops, possibly independently of this timer. */
  #onTriggeredChange(): void {
    const { state, triggered } = this.#context;
    if (state.active !== 'active') return;
    if (state.sub !== 'running' || !triggered.runHistory.isUp) this.#schedule();
  }

  #schedule(): void {
    const { state, triggered } = this.#context;
    const { schedules, remainsAfterElapse } = this.#settings;
    const now = this.#timestamp();
    const times = schedules.map((schedule) => this.#nextTime(schedule, now));
    const delay = this.#randomDelayMs();
    this.#nextElapse = {
      monotonic: Math.min(...times.map((time) => time.monotonic ?? Infinity)) + delay,
      wall: Math.min(...times.map((time) => time.wall ?? Infinity)) + delay,
    };
    this.#clockTimer?.cancel();
    if (this.#nextElapse.monotonic !== Infinity || this.#nextElapse.wall !== Infinity) {
      state.set('active', 'waiting', { reason: undefined });
      this.#arm();
      return;
    }
    const isRelativeToUnit = schedules.some(({ base }) => base.startsWith('unit-'));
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
  #nextTime(schedule: Schedule, { monotonic }: Timestamp): Partial<Timestamp> {
    const { triggered, bootedAt, root } = this.#context;
    if (this.#expired.has(schedule)) return {};
    if (schedule.base === 'calendar') {
      const afterMs = (this.#lastElapse ?? this.#startedAt).wall;
      const wall = nextElapse(schedule.calendar, afterMs, readLocalTimeZone(root));
      return wall === undefined ? {} : { wall };
    }
    const { startedAt, stoppedAt } = triggered.runHistory;
    const { base, ms } = schedule;
    if (base === 'active' || base === 'boot') {
      const dueAt = (base === 'boot' ? bootedAt : this.#startedAt.monotonic) + ms;
      if ((this.#lastElapse?.monotonic ?? -Infinity) === -Infinity || dueAt > monotonic)
        return { monotonic: dueAt };
      this.#expired.add(schedule);
      return {};
    }
    const from = Math.max(
      (base === 'unit-active' ? startedAt : stoppedAt) ?? -Infinity,
      this.#lastElapse?.monotonic ?? -Infinity,
    );
    return from === -Infinity ? {} : { monotonic: from + Math.max(ms, intervalMinMs) };
  }

  #randomDelayMs(): number {
    const { isDelayFixed, randomDelayMaxMs } = this.#settings;
    const { name, machineId } = this.#context;
    if (randomDelayMaxMs === 0) return 0;
    if (!isDelayFixed) return randomPrng().next() * randomDelayMaxMs;
    const hash = createHash('sha256').update(`${machineId} ${name}`).digest();
    return (hash.readUInt32LE() / 2 ** 32) * randomDelayMaxMs;
  }

  #arm(): void {
    const { clock } = this.#context;
    const { monotonic, wall } = this.#timestamp();
    const remainingMs = Math.min(
      this.#nextElapse.monotonic - monotonic,
      this.#nextElapse.wall - wall,
    );
    const isCalendar = this.#nextElapse.wall !== Infinity;
    const delayMs = Math.max(0, isCalendar ? Math.min(remainingMs, wallClockCheckMs) : remainingMs);
    this.#clockTimer = clock.setTimer(delayMs, () => this.#checkDue());
  }

  #checkDue(): void {
    const { monotonic, wall } = this.#timestamp();
    if (monotonic >= this.#nextElapse.monotonic || wall >= this.#nextElapse.wall) this.#elapse();
    else this.#arm();
  }

  #elapse(): void {
    const { state, triggered } = this.#context;
    this.#lastElapse = this.#timestamp();
    this.#nextElapse = { monotonic: Infinity, wall: Infinity };
    try {
      if (this.#settings.isPersistent) this.#writeStampFile(this.#lastElapse.wall);
    } catch {
      // The write can fail, for example on a full disk. At worst, the timer fires an extra time
      // after the next boot.
    }
    state.set('active', 'running', { reason: undefined });
    const onStartSettled = (): void => {
      if (state.sub === 'running') this.#onTriggeredChange();
    };
    triggered.start().then(onStartSettled, onStartSettled);
  }

  get #stampPath(): string {
    const path = `/var/lib/systemd/timers/stamp-${this.#context.name}`;
    return resolveInRoot(this.#context.root, path);
  }

  /**
   * Reads the time of the last elapse from the stamp file of a Persistent= timer. On first
   * activation, creates the file with the current time.
   */
  #readStampFile(): Timestamp {
    const { wall } = this.#startedAt;
    if (!pathExists(this.#stampPath)) this.#writeStampFile(wall);
    const last = Math.min(statSync(this.#stampPath).mtimeMs, wall);
    return { monotonic: -Infinity, wall: last };
  }

  #writeStampFile(wall: number): void {
    mkdirSync(dirname(this.#stampPath), { recursive: true });
    writeFileSync(this.#stampPath, '');
    utimesSync(this.#stampPath, wall / 1000, wall / 1000);
  }
}
