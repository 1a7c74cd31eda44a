// Reboot windows: the daily or weekly periods, in the machine's time zone, during which it may
// reboot. Error messages match locksmith 0.6.
import { parseGoDuration } from '@corral/kit';
import type { Clock } from '@corral/kit';
import { LocksmithError } from './errors.js';

export type RebootWindow = {
  /** 0 is Sunday. Undefined means every day. */
  readonly weekday: number | undefined;
  readonly hour: number;
  readonly minute: number;
  readonly lengthMs: number;
};

/** A time range in milliseconds since the Unix epoch. Both ends are inclusive. */
export type Period = { readonly begin: number; readonly end: number };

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
    throw refused(`Either both or neither ${names} must be set`);
  }
  const begin = parseStart(start);
  const lengthMs = parseGoDuration(length);
  if (lengthMs === undefined) {
    throw unreadable(`unable to parse duration: invalid duration ${JSON.stringify(length)}`);
  }
  if (lengthMs < 0) throw unreadable('duration cannot be negative');
  const periodMs = begin.weekday === undefined ? dayMs : 7 * dayMs;
  if (lengthMs >= periodMs) throw unreadable('duration cannot exceed period');
  return { ...begin, lengthMs };
}

/**
 * Returns the window that is open now, or else the next one. A start time that is skipped by a
 * daylight saving change moves later by the size of the gap. If the start time occurs twice, the
 * first occurrence is used.
 */
export function currentOrNext(window: RebootWindow, clock: Pick<Clock, 'wallTime'>): Period {
  const { weekday, hour, minute, lengthMs } = window;
  const now = clock.wallTime();
  const today = new Date(now);
  const [year, month, date] = [today.getFullYear(), today.getMonth(), today.getDate()];
  // Start a week back, because a window that opened then may still be open.
  for (let day = date - 7; ; day += 1) {
    const begin = new Date(year, month, day, hour, minute);
    const end = begin.getTime() + lengthMs;
    const isOnDay = weekday === undefined || begin.getDay() === weekday;
    if (isOnDay && end >= now) return { begin: begin.getTime(), end };
  }
}

function parseStart(text: string): Omit<RebootWindow, 'lengthMs'> {
  const fields = text.split(/\s+/).filter((field) => field !== '');
  const [time = '', day] = [...fields].reverse();
  if (fields.length < 1 || fields.length > 2) throw badStart('wrong number of fields');
  const weekday = day === undefined ? undefined : weekdays.indexOf(day.toLowerCase());
  if (weekday === -1) throw badStart(`invalid day of week ${JSON.stringify(day)}`);
  const badTime = (why: string): LocksmithError =>
    badStart(`invalid time of day ${JSON.stringify(time)}: ${why}`);
  const parts = /^(-?\d+):(-?\d+)$/.exec(time);
  if (parts === null) throw badTime('write it as 14:00');
  const [hour, minute] = [Number(parts[1]), Number(parts[2])];
  if (hour < 0 || hour > 23) throw badTime('hour must be >= 0 and <= 23');
  if (minute < 0 || minute > 59) throw badTime('minute must be >= 0 and <= 59');
  return { weekday, hour, minute };
}

function badStart(why: string): LocksmithError {
  return unreadable(`unable to parse start: ${why}`);
}

function unreadable(why: string): LocksmithError {
  return refused(`Error parsing reboot window: ${why}`);
}

function refused(message: string): LocksmithError {
  return new LocksmithError('E_REBOOT_WINDOW', message);
}
