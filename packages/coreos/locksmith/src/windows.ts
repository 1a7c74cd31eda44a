// Reboot windows: the daily or weekly periods, in the machine's time zone, during which it may
// reboot. Error messages match locksmith 0.6.
import { parseGoDuration } from '@corral/kit';
import type { Clock } from '@corral/kit';
import { LocksmithError } from './errors.js';

export type RebootWindow = {
  /** The day of the week (0 is Sunday), or undefined for every day. */
  readonly weekday: number | undefined;
  readonly hour: number;
  readonly minute: number;
  readonly lengthMs: number;
};

/** A time range in milliseconds since the Unix epoch. Both ends are inclusive. */
type Period = { readonly begin: number; readonly end: number };

const dayMs = 24 * 3_600_000;
const weekdays = ['sun', 'mon', 'tue', 'wed', 'thu', 'fri', 'sat'];

/**
 * Parses a `start` such as `14:00` or `Thu 23:00`, and a `length` that is a Go duration such as
 * `1h30m`. Returns undefined if both are empty, meaning that the machine may reboot at any time.
 * Throws LocksmithError (E_REBOOT_WINDOW).
 */
export function parseWindow(start: string, length: string): RebootWindow | undefined {
  if (start === '' && length === '') return undefined;
  if (start === '' || length === '') {
    const names = '$REBOOT_WINDOW_START and $REBOOT_WINDOW_LENGTH';
    throw windowError(`Either both or neither ${names} must be set`);
  }
  const startTime = parseStart(start);
  const lengthMs = parseGoDuration(length);
  if (lengthMs === undefined) {
    throw parseError(`unable to parse duration: invalid duration ${JSON.stringify(length)}`);
  }
  if (lengthMs < 0) throw parseError('duration cannot be negative');
  const periodMs = startTime.weekday === undefined ? dayMs : 7 * dayMs;
  if (lengthMs >= periodMs) throw parseError('duration cannot exceed period');
  return { ...startTime, lengthMs };
}

/**
 * Returns the window that is open now, or else the next one. A start time that is skipped by a
 * daylight saving change moves later by the size of the gap. If the start time occurs twice, the
 * first occurrence is used.
 */
export function currentOrNextPeriod(window: RebootWindow, clock: Pick<Clock, 'wallTime'>): Period {
  const { weekday, hour, minute, lengthMs } = window;
  const now = clock.wallTime();
  const today = new Date(now);
  const [year, month, date] = [today.getFullYear(), today.getMonth(), today.getDate()];
  // Start a week back, because a window that opened then may still be open.
  for (let day = date - 7; ; day += 1) {
    const start = new Date(year, month, day, hour, minute);
    const end = start.getTime() + lengthMs;
    const isOnDay = weekday === undefined || start.getDay() === weekday;
    if (isOnDay && end >= now) return { begin: start.getTime(), end };
  }
}

function parseStart(text: string): Omit<RebootWindow, 'lengthMs'> {
  const fields = text.split(/\s+/).filter((field) => field !== '');
  const [time = '', day] = [...fields].reverse();
  if (fields.length < 1 || fields.length > 2) throw invalidStartError('wrong number of fields');
  const weekday = day === undefined ? undefined : weekdays.indexOf(day.toLowerCase());
  if (weekday === -1) throw invalidStartError(`invalid day of week ${JSON.stringify(day)}`);
  const invalidTimeError = (reason: string): LocksmithError =>
    invalidStartError(`invalid time of day ${JSON.stringify(time)}: ${reason}`);
  const parts = /^(-?\d+):(-?\d+)$/.exec(time);
  if (parts === null) throw invalidTimeError('write it as 14:00');
  const [hour, minute] = [Number(parts[1]), Number(parts[2])];
  if (hour < 0 || hour > 23) throw invalidTimeError('hour must be >= 0 and <= 23');
  if (minute < 0 || minute > 59) throw invalidTimeError('minute must be >= 0 and <= 59');
  return { weekday, hour, minute };
}

function invalidStartError(reason: string): LocksmithError {
  return parseError(`unable to parse start: ${reason}`);
}

function parseError(reason: string): LocksmithError {
  return windowError(`Error parsing reboot window: ${reason}`);
}

function windowError(message: string): LocksmithError {
  return new LocksmithError('E_REBOOT_WINDOW', message);
}
