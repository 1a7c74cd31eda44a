// Parses a unit's log into journal entries, and formats them. The log mixes lines from the unit's
// programs and from the supervisor. A line without a timestamp gets the time at which it was written.
import { estimateLineTimes } from '@corral/kit';
import type { WriteTime } from '@corral/kit';
import { isSupervisorLine } from '../services/unit-journal.js';

export type JournalEntry = {
  readonly unit: string;
  /** In milliseconds since the Unix epoch. */
  readonly time: number;
  readonly isFromSupervisor: boolean;
  readonly isWarning: boolean;
  readonly message: string;
};

/** The text of a log line, and the offset after that text. */
export type RawLine = { readonly text: string; readonly end: number };

type TimeContext = {
  /** The time of the line before the parsed lines, if known. */
  readonly previousTime: number | undefined;
  readonly writeTimes: readonly WriteTime[];
  readonly now: number;
};

/** Converts log lines to entries. A line whose write time is unknown inherits the previous line's time. */
export function parseEntries(
  unit: string,
  lines: readonly RawLine[],
  { previousTime, writeTimes, now }: TimeContext,
): readonly JournalEntry[] {
  const timedLines = lines
    .filter(({ text }) => text !== '')
    .map(({ text, end }) => ({ text, end, timestamp: parseTimestamp(text) }));
  const times = estimateLineTimes(timedLines, writeTimes, previousTime);
  let time = previousTime ?? times.find((candidate) => candidate !== undefined) ?? now;
  return timedLines.map(({ text: line }, i) => {
    time = times[i] ?? time;
    const fields = isSupervisorLine(line) ? parseFields(line) : undefined;
    if (fields === undefined) {
      return { unit, time, isFromSupervisor: false, isWarning: false, message: line };
    }
    const { msg, reason, level } = fields;
    const message = `${msg ?? ''}${reason === undefined ? '' : ` (${reason})`}`;
    return { unit, time, isFromSupervisor: true, isWarning: level !== 'info', message };
  });
}

/**
 * Parses a supervisor's JSON log line. Returns undefined if it is not valid JSON, because a program
 * can print a line that looks similar.
 */
function parseFields(line: string): Readonly<Record<string, string | undefined>> | undefined {
  try {
    return JSON.parse(line) as Readonly<Record<string, string | undefined>>;
  } catch {
    return undefined;
  }
}

/** Extracts the timestamp from a JSON log line. Corral's own programs write it as the first field. */
function parseTimestamp(line: string): number | undefined {
  const [, text] = /^\{"time":"([^"]+)"/.exec(line) ?? [];
  const time = Date.parse(text ?? '');
  return Number.isNaN(time) ? undefined : time;
}

export const outputFormats = ['short', 'short-iso', 'cat', 'json'] as const;
export type OutputFormat = (typeof outputFormats)[number];

/** Formats an entry like journalctl(1) with --output. */
export function formatEntry(entry: JournalEntry, format: OutputFormat, hostname: string): string {
  const { unit, time, message } = entry;
  const name = entry.isFromSupervisor ? 'systemd[1]' : unit.replace(/\.[a-z]+$/, '');
  switch (format) {
    case 'cat':
      return message;
    case 'short':
      return `${shortTime(time)} ${hostname} ${name}: ${message}`;
    case 'short-iso':
      return `${isoTime(time)} ${hostname} ${name}: ${message}`;
    case 'json':
      return JSON.stringify({
        __REALTIME_TIMESTAMP: String(time * 1000),
        _HOSTNAME: hostname,
        PRIORITY: entry.isWarning ? '4' : '6',
        SYSLOG_IDENTIFIER: name.replace('[1]', ''),
        ...(entry.isFromSupervisor ? { _PID: '1', UNIT: unit } : { _SYSTEMD_UNIT: unit }),
        MESSAGE: message,
      });
    default:
      return format satisfies never;
  }
}

/** Formats a time like `Dec 20 11:36:48`. */
function shortTime(time: number): string {
  const [, month = '', day = '', , clock = ''] = new Date(time).toString().split(' ');
  return `${month} ${day} ${clock}`;
}

/** Formats a time like `2026-12-20T11:36:48+0000`. */
function isoTime(time: number): string {
  const date = new Date(time);
  const offset = /GMT([+-]\d{4})/.exec(date.toString())?.[1] ?? '+0000';
  const local = new Date(time - date.getTimezoneOffset() * 60_000);
  return `${local.toISOString().slice(0, 19)}${offset}`;
}
