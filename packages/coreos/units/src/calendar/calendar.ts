// Parses the calendar expressions of OnCalendar=. (systemd.time(7), CALENDAR EVENTS)
import { isValidTimeZone } from './zone-time.js';

/** One element of a comma-separated list, which matches the values from `first` to `last` in steps of `step`. */
export type ValueRange = {
  readonly first: number;
  /** 0 for a single value. */
  readonly step: number;
  /** The end of the range. Undefined means that it runs to the end of the month. */
  readonly last: number | undefined;
};

export type CalendarSpec = {
  /** 0 is Sunday. */
  readonly weekdays: ReadonlySet<number>;
  readonly years: readonly ValueRange[];
  readonly months: readonly ValueRange[];
  readonly days: readonly ValueRange[];
  /** Whether `days` counts backward from the end of the month, where 1 is the last day. */
  readonly fromEnd: boolean;
  readonly hours: readonly ValueRange[];
  readonly minutes: readonly ValueRange[];
  /** In microseconds. */
  readonly seconds: readonly ValueRange[];
  /** Undefined means the node's local time zone. */
  readonly zone: string | undefined;
};

const microsPerSecond = 1_000_000;

const shorthands: Readonly<Record<string, string>> = {
  minutely: '*:*',
  hourly: '*:0',
  daily: '0:0',
  weekly: 'Mon',
  monthly: '*-1',
  quarterly: '1,4,7,10-1',
  semiannually: '1,7-1',
  'semi-annually': '1,7-1',
  biannually: '1,7-1',
  'bi-annually': '1,7-1',
  annually: '1-1',
  yearly: '1-1',
  anually: '1-1',
};

const dayNames = ['sunday', 'monday', 'tuesday', 'wednesday', 'thursday', 'friday', 'saturday'];
/** Weekday numbers in the order that ranges use. The week starts on Monday, so Sat..Mon is invalid. */
const weekdaysFromMonday = [1, 2, 3, 4, 5, 6, 0];

const dayPattern = `(?:${dayNames.map((name) => `${name}|${name.slice(0, 3)}`).join('|')})`;
const dayListPattern = `${dayPattern}(?:(?:\\.\\.|-)${dayPattern})?(?:,${dayPattern}(?:(?:\\.\\.|-)${dayPattern})?)*`;
const numberPattern = '\\d{1,10}(?:\\.\\d{1,6})?';
const rangePattern = `${numberPattern}(?:\\.\\.${numberPattern})?(?:/${numberPattern})?`;
const listPattern = `(?:\\*|${rangePattern}(?:,${rangePattern})*)`;
const calendarPattern = new RegExp(
  `^(?:(${dayListPattern})(?: +|$))?` +
    `(?:(?:(${listPattern})-)??(${listPattern})([-~])(${listPattern})(?: +|$))?` +
    `(?:(${listPattern}):(${listPattern})(?::(${listPattern}))?)?$`,
  'i',
);

/** Parses an expression such as "Mon *-*-* 04:00". Returns undefined if it is invalid. */
export function parseCalendar(text: string): CalendarSpec | undefined {
  const { rest, zone } = splitZone(text);
  const epoch = /^@(\d{1,10})$/.exec(text)?.[1];
  if (epoch !== undefined) return parseCalendar(formatEpoch(Number(epoch)));
  const match = calendarPattern.exec(shorthands[rest.toLowerCase()] ?? rest);
  if (match === null || rest === '') return undefined;
  const [, names, year, month, daySeparator, dayOfMonth, hour, minute, second] = match;
  const fromEnd = daySeparator === '~' && dayOfMonth !== '*';
  const hasTime = hour !== undefined;
  const fields = {
    weekdays: names === undefined ? new Set(weekdaysFromMonday) : parseWeekdays(names),
    years: parseField(year ?? '*', { from: 1970, to: 2199, isYear: true }),
    months: parseField(month ?? '*', { from: 1, to: 12 }),
    days: parseField(dayOfMonth ?? '*', { from: 1, to: fromEnd ? 28 : 31, fromEnd }),
    hours: parseField(hour ?? '0', { from: 0, to: 23 }),
    minutes: parseField(minute ?? '0', { from: 0, to: 59 }),
    seconds: parseField(hasTime ? (second ?? '0') : '0', {
      from: 0,
      to: 60 * microsPerSecond - 1,
      scale: microsPerSecond,
    }),
  };
  if (!areAllFieldsValid(fields)) return undefined;
  return { ...fields, fromEnd, zone };
}

type CalendarFields = {
  readonly [Name in Exclude<keyof CalendarSpec, 'fromEnd' | 'zone'>]: CalendarSpec[Name];
};

function areAllFieldsValid(fields: {
  readonly [Name in keyof CalendarFields]: CalendarFields[Name] | undefined;
}): fields is CalendarFields {
  return Object.values(fields).every((field) => field !== undefined);
}

/** Splits off the time zone, which is the last word of the expression. */
function splitZone(text: string): { readonly rest: string; readonly zone?: string } {
  const [, rest, name = ''] = /^(.*) ([A-Za-z][\w+-]*(?:\/[\w+-]+)*)$/s.exec(text) ?? [];
  if (rest === undefined) return { rest: text };
  if (name.toUpperCase() === 'UTC') return { rest, zone: 'UTC' };
  return isValidTimeZone(name) ? { rest, zone: name } : { rest: text };
}

function formatEpoch(epochSeconds: number): string {
  return `${new Date(epochSeconds * 1000).toISOString().slice(0, 19).replace('T', ' ')} UTC`;
}

function parseWeekdays(text: string): ReadonlySet<number> | undefined {
  const weekdays = new Set<number>();
  for (const range of text.toLowerCase().split(',')) {
    const [first = 0, last = first] = range
      .split(/\.\.|-/)
      .map((name) =>
        weekdaysFromMonday.indexOf(dayNames.findIndex((dayName) => dayName.startsWith(name))),
      );
    if (last < first) return undefined;
    for (const weekday of weekdaysFromMonday.slice(first, last + 1)) weekdays.add(weekday);
  }
  return weekdays;
}

type Bounds = {
  readonly from: number;
  readonly to: number;
  /**
   * The factor that converts a parsed value to the stored unit. Only seconds use it, because they
   * can be fractional and are stored as microseconds.
   */
  readonly scale?: number;
  readonly isYear?: boolean;
  readonly fromEnd?: boolean;
};

/** Parses one field, such as "1,5..10/2" or "*". Returns undefined if a value is out of bounds. */
function parseField(text: string, bounds: Bounds): readonly ValueRange[] | undefined {
  const { from, to, scale = 1, fromEnd = false } = bounds;
  if (text === '*') return [{ first: from, step: scale, last: to }];
  if (scale === 1 && /\d\.\d/.test(text)) return undefined;
  const ranges = text.split(',').map((rangeText) => parseValueRange(rangeText, bounds));
  if (!ranges.every((range) => isWithinBounds(range, bounds))) return undefined;
  return fromEnd ? ranges : ranges.map((range) => ({ ...range, last: range.last ?? to }));
}

function parseValueRange(text: string, { scale = 1, isYear = false }: Bounds): ValueRange {
  const [range = '', step] = text.split('/');
  const [first = 0, last] = range.split('..').map((bound) => {
    const value = Math.round(Number(bound) * scale);
    if (!isYear || value > 99) return value;
    return value + (value < 70 ? 2000 : 1900);
  });
  const stepSize = step === undefined ? scale : Math.round(Number(step) * scale) || NaN;
  if (last === undefined) return { first, step: step === undefined ? 0 : stepSize, last };
  // Round the end down to the last value that a step reaches.
  const end = last - ((last - first) % stepSize);
  return { first, step: end === first ? 0 : stepSize, last: end };
}

/** Whether the range lies within the bounds. A repeating range must also match at least two values. */
function isWithinBounds(
  { first, step, last }: ValueRange,
  { from, to, fromEnd = false }: Bounds,
): boolean {
  if (!(first >= from && first <= to && step <= to - from)) return false;
  if (last !== undefined) return last <= to && first + step <= last;
  return fromEnd ? first - step >= from : first + step <= to;
}
