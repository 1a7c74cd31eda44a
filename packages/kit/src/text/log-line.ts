// Formats a JSON log line from Corral's programs or etcd for human readers, as time, message and
// fields. Piped output stays JSON.
import { escapeControls } from './format.js';

/** The parts of a log line, with control characters escaped. */
type LogLineParts = {
  /** The time of day in UTC: `15:01:39.725`. */
  readonly clock: string;
  /** `info`, `warn` or `error`. etcd also has `fatal`. */
  readonly level: string;
  readonly message: string;
  /** The remaining fields, such as `term=4 leader=n3 (63a079a38431d44c)`. */
  readonly facts: string;
};

/**
 * Formats a line as "15:01:39.725 lost leader term=4 leader=n3 (63a079a38431d44c)". Lines of other
 * programs are returned unchanged. A stack trace follows on indented lines.
 */
export function formatLogLine(text: string): string {
  const record = parseRecord(text);
  if (record === undefined) return text;
  const { stack } = record;
  const stackLines = typeof stack === 'string' ? stack.split('\n') : [];
  const parts = splitRecord(stackLines.length === 0 ? record : { ...record, stack: undefined });
  const { clock, level, message, facts: fields } = parts;
  const levelPrefix = level === 'info' ? '' : `${level.toUpperCase()} `;
  const firstLine = [clock, `${levelPrefix}${message}`, fields].join('  ').trimEnd();
  return [firstLine, ...stackLines.map((line) => `    ${escapeControls(line)}`)].join('\n');
}

/** Splits a JSON log line from Corral or etcd into its parts. Returns undefined for any other line. */
export function splitLogLine(text: string): LogLineParts | undefined {
  const record = parseRecord(text);
  return record === undefined ? undefined : splitRecord(record);
}

function splitRecord({ time, level, msg, ...fields }: LogRecord): LogLineParts {
  const pairs = Object.entries(fields).flatMap(([key, value]) => {
    if (key === 'pkg' || value === undefined) return [];
    if (key.endsWith('Name') && key.slice(0, -4) in fields) return [];
    const name = fields[`${key}Name`];
    return [
      `${key}=${typeof name === 'string' ? `${name} (${formatValue(value)})` : formatValue(value)}`,
    ];
  });
  return {
    clock: escapeControls(time.replace(/^.*T|Z$/g, '')),
    level: escapeControls(level),
    message: escapeControls(msg),
    facts: escapeControls(pairs.join(' ')),
  };
}

type LogRecord = Readonly<Record<string, unknown>> & {
  readonly time: string;
  readonly level: string;
  readonly msg: string;
};

function parseRecord(text: string): LogRecord | undefined {
  if (!/^\{"(time|level)":"/.test(text)) return undefined;
  try {
    const record = normalizeEtcdRecord(JSON.parse(text) as Readonly<Record<string, unknown>>);
    const isLogRecord = ['time', 'level', 'msg'].every((key) => typeof record[key] === 'string');
    return isLogRecord ? (record as LogRecord) : undefined;
  } catch {
    return undefined;
  }
}

/**
 * Converts a record of etcd 3.4 or later to Corral's format. Its `ts` field (a string, or seconds)
 * becomes `time`, and its `caller` field is dropped.
 */
function normalizeEtcdRecord(
  record: Readonly<Record<string, unknown>>,
): Readonly<Record<string, unknown>> {
  const { ts, ...others } = record;
  if (typeof ts !== 'string' && typeof ts !== 'number') return record;
  const time = new Date(typeof ts === 'string' ? ts : ts * 1_000);
  return { ...others, time: time.toISOString(), caller: undefined };
}

function formatValue(value: unknown): string {
  return typeof value === 'string' && /^[\w.:/@+-]+$/.test(value) ? value : JSON.stringify(value);
}
