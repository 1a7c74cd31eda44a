// Determines which format level a member must support to read a log or snapshot.
import type { Entry, SnapshotMeta } from '@corral/raft';
import { isOfV3 } from './request-codec.js';

/**
 * The kinds of log entries that a member understands. Each level includes the previous one: v2
 * commands, then v3 commands, then changes that add learners. These numbers are part of the disk
 * and peer protocol formats.
 */
export const entryLevel = { v2: 1, v3: 2, learners: 3 } as const;

/** The first Corral version that can read v3 data. */
export const firstWithV3 = '0.2.0';

/** For error messages: the program that a member must run if its cluster has v3 data. */
export const startWithV3 = `etcd or etcd2 --enable-v3 of Corral ${firstWithV3} or later`;

/** Returns the level that a member supports, depending on whether it has a v3 state machine. */
export function levelWith(v3Machine: object | undefined): number {
  return v3Machine === undefined ? entryLevel.v2 : entryLevel.learners;
}

export function levelOfEntries(entries: readonly Entry[]): number {
  let level: number = entryLevel.v2;
  for (const { data, change } of entries) {
    if (change?.kind === 'addLearner') return entryLevel.learners;
    if (isOfV3(data)) level = entryLevel.v3;
  }
  return level;
}

/** `hasV3` is true if the snapshot's state has a v3 section. */
export function levelOfSnapshot({ learners }: SnapshotMeta, hasV3: boolean): number {
  if (learners !== undefined) return entryLevel.learners;
  return hasV3 ? entryLevel.v3 : entryLevel.v2;
}
