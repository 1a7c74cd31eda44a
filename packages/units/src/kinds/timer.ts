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
import { isThere, resolveBelow } from '../files/rooted.js';
import { UnitError, parseTimeSpan } from '../files/unit-file.js';
import type { Assignment } from '../files/unit-file.js';
import type { Trigger } from '../manager/unit-manager.js';
import { readList, triggeredName } from './kind-options.js';
import type { KindOptions } from './kind-options.js';
import type { PassiveUnitFile, Watch, WatchParts } from './passive-unit.js';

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

const bases: Readonly<Record<string, Elapse['base']>> = {
  OnCalendar: 'calendar',
  OnActiveSec: 'active',
  OnBootSec: 'boot',
  // The node and its manager start together.
  OnStartupSec: 'boot',
  OnUnitActiveSec: 'unit-active',
  OnUnitInactiveSec: 'unit-inactive',
};

export function readTimer(options: KindOptions): PassiveUnitFile {
  const { unit, values, onIgnored } = options;
  const elapses = readList(options, 'Timer', bases, (one) => {
    const elapse = readElapse(one);
    const wanted = one.key === 'OnCalendar' ? 'daily or Mon..Fri 8:00' : '5 or 1min 30s';
    if (elapse === undefined) {
      const what = `${one.key}=${one.value} is ignored: expected a time such as ${wanted}`;
      onIgnored(`${one.file}:${one.line}: ${what}`);
    }
    return elapse;
  });
  if (elapses.length === 0) {
    const message = `${unit.name} never elapses: it needs OnCalendar=, OnActiveSec= or another time`;
    throw new UnitError('E_UNIT_FILE', message);
  }
  const timer: Timer = {
    elapses,
    // AccuracySec= is not read, because elapsing on time satisfies any accuracy.
    randomMs: values.span([['Timer', 'RandomizedDelaySec']], 0),
    isDelayFixed: values.isSet('FixedRandomDelay', false, 'Timer'),
    isPersistent: values.isSet('Persistent', false, 'Timer'),
    remainsAfterElapse: values.isSet('RemainAfterElapse', true, 'Timer'),
  };
  return {
    triggers: triggeredName(options, 'Timer'),
    watch: (parts) => new TimerWatch(timer, parts),
  };
}

function readElapse({ key, value }: Assignment): Elapse | undefined {
  const base = bases[key];
  if (base === undefined) return undefined;
  if (base === 'calendar') {
    const calendar = parseCalendar(value);
    return calendar && { base, calendar };
  }
  const ms = parseTimeSpan(value);
  return ms === undefined ? undefined : { base, ms };
}

/** `now` is on the monotonic clock, and is -Infinity for times before this boot. `wall` is since the Unix epoch. */
type Moment = { readonly now: number; readonly wall: number };

/**
 * The wall clock can be set, and it keeps running during a pause, so calendar timers recheck it at
 * this interval.
 */
const lookMs = 60_000;
/** Keeps a timer with a zero interval from busy-looping. */
const pauseMs = 100;

class TimerWatch implements Watch {
  readonly #timer: Timer;
  readonly #parts: WatchParts;
  #begun: Moment;
  #last: Moment | undefined;
  /** The one-shot elapses that have already fired. */
  readonly #over = new Set<Elapse>();
  /** The next elapse on each clock. The earlier one fires. */
  #next: { readonly now: number; readonly wall: number } = { now: Infinity, wall: Infinity };
  #alarm: ClockTimer | undefined;
  #stopListening: () => void = () => undefined;

  constructor(timer: Timer, parts: WatchParts) {
    this.#timer = timer;
    this.#parts = parts;
    this.#begun = this.#moment();
  }

  get times(): Omit<Trigger, 'unit'> {
    const { now, wall } = this.#moment();
    const next = Math.min(this.#next.wall, wall + this.#next.now - now);
    return { next: Number.isFinite(next) ? next : undefined, last: this.#last?.wall };
  }

  begin(): Promise<void> {
    this.#begun = this.#moment();
    if (this.#timer.isPersistent) this.#last = this.#readStamp();
    this.#stopListening = this.#parts.triggered.onChange(() => this.#onTriggered());
    this.#wait();
    return Promise.resolve();
  }

  end(): void {
    this.#stopListening();
    this.#alarm?.cancel();
  }

  pause(): void {
    this.#alarm?.cancel();
  }

  goOn(): void {
    if (this.#parts.state.sub === 'waiting') this.#arm();
  }

  #moment(): Moment {
    const { clock } = this.#parts;
    return { now: clock.now(), wall: clock.wallTime() };
  }

  /** Called when the triggered unit starts or stops, possibly independently of this timer. */
  #onTriggered(): void {
    const { state, triggered } = this.#parts;
    if (state.active !== 'active') return;
    if (state.sub !== 'running' || !triggered.activity.isUp) this.#wait();
  }

  #wait(): void {
    const { state, triggered } = this.#parts;
    const { elapses, remainsAfterElapse } = this.#timer;
    const now = this.#moment();
    const times = elapses.map((elapse) => this.#timeOf(elapse, now));
    const delay = this.#delay();
    this.#next = {
      now: Math.min(...times.map((time) => time.now ?? Infinity)) + delay,
      wall: Math.min(...times.map((time) => time.wall ?? Infinity)) + delay,
    };
    this.#alarm?.cancel();
    if (this.#next.now !== Infinity || this.#next.wall !== Infinity) {
      state.set('active', 'waiting', { reason: undefined });
      this.#arm();
      return;
    }
    const counted = elapses.some(({ base }) => base.startsWith('unit-'));
    if (counted || remainsAfterElapse) {
      const reason = counted ? `relative to the first start of ${triggered.name}` : undefined;
      state.set('active', 'elapsed', { reason });
      return;
    }
    this.#stopListening();
    state.set('inactive', 'dead', { reason: 'it has elapsed' });
  }

  /** Returns when `elapse` is next due, or an empty object if it is not due again. */
  #timeOf(elapse: Elapse, { now }: Moment): Partial<Moment> {
    const { triggered, bootedAt, root } = this.#parts;
    if (this.#over.has(elapse)) return {};
    if (elapse.base === 'calendar') {
      const after = (this.#last ?? this.#begun).wall;
      const wall = nextElapse(elapse.calendar, after, localZone(root));
      return wall === undefined ? {} : { wall };
    }
    const { begunAt, endedAt } = triggered.activity;
    const { base, ms } = elapse;
    if (base === 'active' || base === 'boot') {
      const at = (base === 'boot' ? bootedAt : this.#begun.now) + ms;
      if ((this.#last?.now ?? -Infinity) === -Infinity || at > now) return { now: at };
      this.#over.add(elapse);
      return {};
    }
    const from = Math.max(
      (base === 'unit-active' ? begunAt : endedAt) ?? -Infinity,
      this.#last?.now ?? -Infinity,
    );
    return from === -Infinity ? {} : { now: from + Math.max(ms, pauseMs) };
  }

  #delay(): number {
    const { isDelayFixed, randomMs } = this.#timer;
    const { name, machineId } = this.#parts;
    if (randomMs === 0) return 0;
    if (!isDelayFixed) return randomPrng().next() * randomMs;
    const hash = createHash('sha256').update(`${machineId} ${name}`).digest();
    return (hash.readUInt32LE() / 2 ** 32) * randomMs;
  }

  #arm(): void {
    const { clock } = this.#parts;
    const { now, wall } = this.#moment();
    const left = Math.min(this.#next.now - now, this.#next.wall - wall);
    const isCalendar = this.#next.wall !== Infinity;
    const delayMs = Math.max(0, isCalendar ? Math.min(left, lookMs) : left);
    this.#alarm = clock.setTimer(delayMs, () => this.#look());
  }

  #look(): void {
    const { now, wall } = this.#moment();
    if (now >= this.#next.now || wall >= this.#next.wall) this.#elapse();
    else this.#arm();
  }

  #elapse(): void {
    const { state, triggered } = this.#parts;
    this.#last = this.#moment();
    this.#next = { now: Infinity, wall: Infinity };
    try {
      if (this.#timer.isPersistent) this.#writeStamp(this.#last.wall);
    } catch {
      // The disk may be full. The only effect is that this elapse repeats after the next boot.
    }
    state.set('active', 'running', { reason: undefined });
    const onEnd = (): void => {
      if (state.sub === 'running') this.#onTriggered();
    };
    triggered.start().then(onEnd, onEnd);
  }

  get #stamp(): string {
    const path = `/var/lib/systemd/timers/stamp-${this.#parts.name}`;
    return resolveBelow(this.#parts.root, path);
  }

  /** Returns the last elapse before this boot, or else the time of the timer's first activation. */
  #readStamp(): Moment {
    const { wall } = this.#begun;
    if (!isThere(this.#stamp)) this.#writeStamp(wall);
    const last = Math.min(statSync(this.#stamp).mtimeMs, wall);
    return { now: -Infinity, wall: last };
  }

  #writeStamp(wall: number): void {
    mkdirSync(dirname(this.#stamp), { recursive: true });
    writeFileSync(this.#stamp, '');
    utimesSync(this.#stamp, wall / 1000, wall / 1000);
  }
}
