// A daemon's revision tells a command whether it can work with that daemon. It is the prefix of the
// daemon's secret: every release rewrites the secret at its start, so a stale revision is impossible.
import { randomBytes } from 'node:crypto';

/**
 * Increase this when a running daemon cannot serve the new commands, or when a file that it loads by
 * path moves. The next command then replaces the daemon. A rebuild alone replaces nothing.
 */
const revision = 7;
/** The length must not change, because the secret's file is overwritten in place. */
const secretLength = 32;

export function createSecret(): string {
  return `${revision}-${randomBytes(secretLength / 2).toString('hex')}`.slice(0, secretLength);
}

/** The secrets of the first releases have no prefix. */
export function isOutdatedSecret(secret: string): boolean {
  return Number(/^(\d+)-/.exec(secret)?.[1] ?? 0) < revision;
}
