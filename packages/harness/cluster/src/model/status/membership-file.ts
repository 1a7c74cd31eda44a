// Saves a cluster's last known member list. A lost file is harmless, because the daemon reads the list
// from the members again.
import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import { tryOrUndefined } from '@corral/kit';
import { unknownMembership } from './membership.js';
import type { Membership } from './membership.js';

export function readMembership(path: string): Membership {
  const stored = tryOrUndefined(() => JSON.parse(readFileSync(path, 'utf8')) as object);
  return { ...unknownMembership, ...stored };
}

export function writeMembership(path: string, membership: Membership): void {
  writeFileSync(`${path}.tmp`, JSON.stringify(membership), { mode: 0o600 });
  renameSync(`${path}.tmp`, path);
}
