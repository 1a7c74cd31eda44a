// Structured logging. Each line is a JSON object with a fixed message, and with the details as
// fields. User input cannot forge a log line: control characters are escaped, and no field can
// override the time, level or message. Logging never throws.
import { errorMessage } from '../errors/errors.js';
import type { Clock } from './clock.js';

export type LogLevel = 'debug' | 'info' | 'warn' | 'error';
export type LogFields = Readonly<Record<string, unknown>>;

export interface Logger {
  debug(message: string, fields?: LogFields): void;
  info(message: string, fields?: LogFields): void;
  warn(message: string, fields?: LogFields): void;
  error(message: string, fields?: LogFields): void;
  /** A logger that adds `fields` to every line. */
  child(fields: LogFields): Logger;
}

/** A logger that writes JSON lines through `write` (one call per line, newline included). */
export function jsonLogger(options: {
  readonly clock: Clock;
  readonly write: (line: string) => void;
  /**
   * Decides whether a level is logged. It is called for each line, so the level can change at run
   * time. Defaults to info and above.
   */
  readonly enabled?: (level: LogLevel) => boolean;
  readonly fields?: LogFields;
}): Logger {
  const enabled = options.enabled ?? ((level) => level !== 'debug');
  const emit = (level: LogLevel, message: string, fields?: LogFields): void => {
    if (!enabled(level)) return;
    const time = new Date(options.clock.wallTime()).toISOString();
    const baseFields = { time, level, msg: message };
    options.write(`${formatLine(baseFields, { ...options.fields, ...fields })}\n`);
  };
  return {
    debug: (message, fields) => emit('debug', message, fields),
    info: (message, fields) => emit('info', message, fields),
    warn: (message, fields) => emit('warn', message, fields),
    error: (message, fields) => emit('error', message, fields),
    child: (fields) => jsonLogger({ ...options, fields: { ...options.fields, ...fields } }),
  };
}

export const silentLogger: Logger = {
  debug: () => undefined,
  info: () => undefined,
  warn: () => undefined,
  error: () => undefined,
  child: () => silentLogger,
};

/**
 * Matches characters that `JSON.stringify` leaves unescaped, but that terminals and line readers
 * interpret: DEL, the C1 controls, U+2028 and U+2029.
 */
const unescapedControlPattern = /[\u007f-\u009f\u2028\u2029]/g;

function formatLine(baseFields: LogFields, fields: LogFields): string {
  let text: string;
  try {
    text = JSON.stringify({ ...baseFields, ...fields, ...baseFields }, jsonReplacer);
  } catch (error) {
    text = JSON.stringify({ ...baseFields, unprintable: errorMessage(error) });
  }
  return text.replace(
    unescapedControlPattern,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}

function jsonReplacer(_key: string, value: unknown): unknown {
  if (typeof value === 'bigint') return value.toString();
  if (value instanceof Error) return errorMessage(value);
  return value;
}

/** Returns only the path of a request target, so that query values and credentials stay out of logs. */
export function pathForLog(target = ''): string {
  return target.replace(/^[a-z]+:\/\/[^/]*/i, '').replace(/\?[^]*$/, '');
}
