// A daemon's revision is a number that tells a command whether it can work with that daemon. The number is
// stored as the prefix of the daemon's secret. It is never stale, because the daemons of all releases write a
// new secret when they start.
import { randomBytes } from 'node:crypto';

/**
 * Increase this when a running daemon cannot serve the new commands, or when a file that it loads by
 * path moves. The next command then replaces the daemon. A rebuild alone replaces nothing.
 */
const revision = 8;
/** The length must not change, because the secret's file is overwritten in place. */
const secretLength = 32;

export function createSecret(): string {
  return `${revision}-${randomBytes(secretLength / 2).toString('hex')}`.slice(0, secretLength);
}

/**
 * Whether a daemon with an older revision wrote `secret`. The secrets of the first releases have no revision
 * prefix, and count as outdated.
 */
export function isOutdatedSecret(secret: string): boolean {
  return Number(/^(\d+)-/.exec(secret)?.[1] ?? 0) < revision;
}
