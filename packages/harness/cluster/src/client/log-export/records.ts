// Removes secrets from the status, events and logs that are exported. Does no I/O.
import { redactSecrets } from '@corral/cloudinit';
import { tryOrUndefined } from '@corral/kit';

const placeholder = '(not shown)';
/**
 * Shorter tokens are not redacted. They are made-up values in a cloud-config, such as `test`, and would match
 * ordinary words.
 */
const tokenLengthMin = 8;
/**
 * The fields of the status and of the daemon's log that are hidden entirely. They may quote any part of a
 * cloud-config, so no pattern could find all secrets in them.
 */
const quotingFields = ['warnings', 'reason', 'cause', 'notes'];

type LogEntry = Readonly<Record<string, unknown>>;

export class Redactor {
  readonly #tokens: readonly string[];

  constructor(tokens: readonly string[]) {
    this.#tokens = tokens.filter((token) => token.length >= tokenLengthMin);
  }

  /**
   * Replaces the cluster's tokens in a unit's log, and nothing else. etcd logs a token as part of its
   * discovery URL. Decoding the log as Latin-1 preserves all other bytes.
   */
  redactUnitLog(data: Buffer): Buffer {
    return Buffer.from(this.#redactTokens(data.toString('latin1')), 'latin1');
  }

  formatStatus(status: unknown, indent = 2): string {
    return JSON.stringify(status, this.#createReplacer(quotingFields), indent);
  }

  formatRecord(record: unknown): string {
    return JSON.stringify(record, this.#createReplacer([]));
  }

  redactDaemonLine(line: string): string {
    const entry = tryOrUndefined(() => JSON.parse(line) as LogEntry | null);
    if (entry === undefined || entry === null) return this.redactText(line);
    const { time, level, node, msg, ...details } = entry;
    if (node === undefined) return this.formatStatus(entry, 0);
    // Drop the extra fields of an entry about a node, because they may quote its cloud-config. A warning
    // without such fields has its details in the message, so that message is hidden too.
    const hasFixedMessage = level !== 'warn' || Object.keys(details).length > 0;
    return this.formatRecord({
      time,
      level,
      msg: hasFixedMessage ? msg : placeholder,
      node,
      unit: details['unit'],
    });
  }

  redactText(text: string): string {
    return this.#redactTokens(redactSecrets(text));
  }

  #redactTokens(text: string): string {
    return this.#tokens.reduce((rest, token) => rest.replaceAll(token, placeholder), text);
  }

  #createReplacer(hiddenFields: readonly string[]): (key: string, value: unknown) => unknown {
    return (key, value) => {
      if (hiddenFields.includes(key) || /token|password|secret/i.test(key))
        return Array.isArray(value) ? value.map(() => placeholder) : placeholder;
      return typeof value === 'string' ? this.redactText(value) : value;
    };
  }
}
