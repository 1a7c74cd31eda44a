// Log entries, identities and other small values that many tests share.
import type { Entry, HardState } from '@corral/raft';
import { encodeChangeContext } from '../../../src/member/state/members.js';
import { encodeRequest } from '../../../src/disk/request-codec.js';
import { addCommand } from '../counter-machine.js';

export const identity = { clusterId: 'c1', memberId: 'a1' };

export function entry(index: number, term: number, text = `entry ${index} of term ${term}`): Entry {
  return { index, term, kind: 'command', data: Buffer.from(text), change: undefined };
}

export function entries(first: number, last: number, term: number): Entry[] {
  return Array.from({ length: last - first + 1 }, (_, i) => entry(first + i, term));
}

/** Builds an entry that adds a member with the peer URL http://ID:2380. */
export function memberEntry(index: number, node: string): Entry {
  const context = encodeChangeContext({
    peerUrls: [`http://${node}:2380`],
    session: 0,
    sequence: 0,
  });
  const change = { kind: 'add', node, context } as const;
  return { index, term: 1, kind: 'membership', data: new Uint8Array(0), change };
}

export function removalEntry(index: number, node: string): Entry {
  const { change, ...entry } = memberEntry(index, node);
  return { ...entry, change: change && { ...change, kind: 'remove' } };
}

/** Builds an entry with a v3 command for a `Counter`. */
export function counterEntry(index: number): Entry {
  const data = encodeRequest(
    { session: 7, sequence: index, low: 1 },
    { kind: 'v3', ...addCommand(1) },
  );
  return { index, term: 1, kind: 'command', data, change: undefined };
}

export function makeHardState(term: number, commit = 0, vote?: string): HardState {
  return { term, vote, commit };
}

export function setEntry(
  index: number,
  key: string,
  value: string,
  { sequence = index, expiration }: { sequence?: number; expiration?: number | undefined } = {},
): Entry {
  const command = {
    kind: 'set',
    path: `/1/${key}`,
    value,
    dir: false,
    expiration,
    refresh: false,
  } as const;
  const data = encodeRequest({ session: 7, sequence, low: 1 }, command);
  return { index, term: 1, kind: 'command', data, change: undefined };
}

/** Formats each entry as "index.term text", for comparing logs. */
export function formatEntries(log: readonly Entry[]): string[] {
  return log.map(({ index, term, data }) => `${index}.${term} ${Buffer.from(data).toString()}`);
}
