// Formats the status, the events and the daemon's log for an export, without the fields that may quote a cloud-config.
// Does no I/O.
import { isSecretName, redactedText, tryOrUndefined } from '@corral/kit';
import type { Redactor } from '@corral/kit';

/**
 * The fields of the status and of the daemon's log that are hidden entirely. They may quote any part of a
 * cloud-config, so no pattern could find all secrets in them.
 */
const quotingFields = ['warnings', 'reason', 'cause', 'notes'];

type LogEntry = Readonly<Record<string, unknown>>;

export function formatStatus(status: unknown, redactor: Redactor, indent = 2): string {
  return JSON.stringify(status, createReplacer(redactor, quotingFields), indent);
}

export function formatRecord(record: unknown, redactor: Redactor): string {
  return JSON.stringify(record, createReplacer(redactor, []));
}

export function formatDaemonLine(line: string, redactor: Redactor): string {
  const entry = tryOrUndefined(() => JSON.parse(line) as LogEntry | null);
  if (entry === undefined || entry === null) return redactor.redact(line);
  const { time, level, node, msg, ...details } = entry;
  if (node === undefined) return formatStatus(entry, redactor, 0);
  // Drop the extra fields of an entry about a node, because they may quote its cloud-config. A warning
  // without such fields has its details in the message, so that message is hidden too.
  const hasFixedMessage = level !== 'warn' || Object.keys(details).length > 0;
  return formatRecord(
    { time, level, msg: hasFixedMessage ? msg : redactedText, node, unit: details['unit'] },
    redactor,
  );
}

function createReplacer(
  redactor: Redactor,
  hiddenFields: readonly string[],
): (key: string, value: unknown) => unknown {
  return (key, value) => {
    if (hiddenFields.includes(key) || isSecretName(key))
      return Array.isArray(value) ? value.map(() => redactedText) : redactedText;
    return typeof value === 'string' ? redactor.redact(value) : value;
  };
}
