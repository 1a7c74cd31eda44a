// Adds member names to log lines, because people know members by name rather than by ID.
import type { LogFields, LogLevel, Logger } from '@corral/kit';

/**
 * Wraps a logger so that each field with a member ID is followed by the member's name: `leader`
 * gets `leaderName`. If `nameOf` returns '' or undefined for a value, no field is added.
 */
export function withMemberNames(
  logger: Logger,
  nameOf: (id: string) => string | undefined,
  baseFields: LogFields = {},
): Logger {
  const addNames = (fields: LogFields): LogFields =>
    Object.fromEntries(
      Object.entries(fields).flatMap(([key, value]) => {
        const name = typeof value === 'string' ? (nameOf(value) ?? '') : '';
        return name === '' ? [[key, value]] : [[key, value] as const, [`${key}Name`, name]];
      }),
    );
  const emit =
    (level: LogLevel) =>
    (message: string, fields?: LogFields): void =>
      logger[level](message, addNames({ ...baseFields, ...fields }));
  return {
    debug: emit('debug'),
    info: emit('info'),
    warn: emit('warn'),
    error: emit('error'),
    child: (fields) => withMemberNames(logger, nameOf, { ...baseFields, ...fields }),
  };
}
