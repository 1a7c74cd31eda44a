// Computes when a calendar expression next elapses. It has no side effects. (systemd.time(7))
import type { CalendarSpec, ValueRange } from './calendar.js';
import { toInstant, toWallTime } from './zone-time.js';

const dayMs = 86_400_000;
const hourUs = 3_600_000_000;
const minuteUs = 60_000_000;
const lastDay = Date.UTC(2199, 11, 31) / dayMs;

/**
 * Returns the first matching time after `afterMs`, in milliseconds since the Unix epoch, or
 * undefined if there is none. `localZone` applies if the calendar has no time zone.
 */
export function nextElapse(
  calendar: CalendarSpec,
  afterMs: number,
  localZone: string,
): number | undefined {
  const zone = calendar.zone ?? localZone;
  const afterUs = Math.floor(afterMs * 1000);
  let from = toWallTime(afterUs, zone) + 1;
  for (;;) {
    const wallUs = nextWallTime(calendar, from);
    if (wallUs === undefined) return undefined;
    const instant = toInstant(wallUs, zone, afterUs);
    if (instant !== undefined) return instant / 1000;
    // This wall-clock time does not exist, because a clock change skipped it. Clocks change on full
    // minutes, so try the next minute.
    from = (Math.floor(wallUs / minuteUs) + 1) * minuteUs;
  }
}

function nextWallTime(calendar: CalendarSpec, fromUs: number): number | undefined {
  const dayUs = dayMs * 1000;
  const firstDay = Math.floor(fromUs / dayUs);
  for (let day = firstDay; day <= lastDay; day += 1) {
    if (!matchesDay(calendar, new Date(day * dayMs))) continue;
    const time = nextTimeOfDay(calendar, day === firstDay ? fromUs - day * dayUs : 0);
    if (time !== undefined) return day * dayUs + time;
  }
  return undefined;
}

function matchesDay({ weekdays, years, months, days, fromEnd }: CalendarSpec, date: Date): boolean {
  const year = date.getUTCFullYear();
  const month = date.getUTCMonth();
  if (!weekdays.has(date.getUTCDay())) return false;
  if (!matchesValue(years, year) || !matchesValue(months, month + 1)) return false;
  if (!fromEnd) return matchesValue(days, date.getUTCDate());
  const daysInMonth = new Date(Date.UTC(year, month + 1, 0)).getUTCDate();
  return matchesValue(
    days.map((range) => toDaysFromMonthStart(range, daysInMonth)),
    date.getUTCDate(),
  );
}

/**
 * Converts a range of days counted from the end of the month to ordinary days of the month. For
 * example, 1..3 becomes 29..31 in a 31-day month.
 */
function toDaysFromMonthStart({ first, step, last }: ValueRange, daysInMonth: number): ValueRange {
  const mirroredFirst = daysInMonth + 1 - first;
  return last === undefined
    ? { first: mirroredFirst, step, last }
    : { first: daysInMonth + 1 - last, step, last: mirroredFirst };
}

function matchesValue(ranges: readonly ValueRange[], value: number): boolean {
  return nextValue(ranges, value) === value;
}

/** Returns the first matching time at or after `fromUs`. Both are in microseconds since midnight. */
function nextTimeOfDay(
  { hours, minutes, seconds }: CalendarSpec,
  fromUs: number,
): number | undefined {
  let from = fromUs;
  for (;;) {
    const hour = nextValue(hours, Math.floor(from / hourUs));
    if (hour === undefined) return undefined;
    from = Math.max(from, hour * hourUs);
    const minute = nextValue(minutes, Math.floor((from % hourUs) / minuteUs));
    if (minute === undefined) {
      from = (hour + 1) * hourUs;
      continue;
    }
    from = Math.max(from, hour * hourUs + minute * minuteUs);
    const second = nextValue(seconds, from % minuteUs);
    if (second !== undefined) return hour * hourUs + minute * minuteUs + second;
    from = hour * hourUs + (minute + 1) * minuteUs;
  }
}

/** Returns the smallest value in `ranges` that is at least `from`. */
function nextValue(ranges: readonly ValueRange[], from: number): number | undefined {
  let next: number | undefined;
  for (const { first, step, last } of ranges) {
    const steps = step === 0 ? 0 : Math.ceil(Math.max(0, from - first) / step);
    const value = first + steps * step;
    if (value < from || (last !== undefined && value > last)) continue;
    if (next === undefined || value < next) next = value;
  }
  return next;
}
