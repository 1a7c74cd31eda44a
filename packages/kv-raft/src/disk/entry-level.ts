// Determines which format level a member must support to read a log or snapshot.
import type { Entry, SnapshotMeta } from '@corral/raft';
import { isV3Command } from './request-codec.js';

/**
 * Format levels, which say what kinds of log entries a member can read. Each level adds to the
 * previous one: v2 commands, then v3 commands, then learners. The numbers are stored on disk and
 * sent to peers.
 */
export const entryLevel = { v2: 1, v3: 2, learners: 3 } as const;

/** The first Corral version that can read v3 data. */
export const firstVersionWithV3 = '0.2.0';

/** For error messages: the program that a member must run if its cluster has v3 data. */
export const v3Requirement = `etcd or etcd2 --enable-v3 of Corral ${firstVersionWithV3} or later`;

/** Returns the level that a member supports, depending on whether it has a v3 state machine. */
export function supportedLevel(v3Machine: object | undefined): number {
  return v3Machine === undefined ? entryLevel.v2 : entryLevel.learners;
}

export function requiredLevelForEntries(entries: readonly Entry[]): number {
  let level: number = entryLevel.v2;
  for (const { data, change } of entries) {
    if (change?.kind === 'addLearner') return entryLevel.learners;
    if (isV3Command(data)) level = entryLevel.v3;
  }
  return level;
}

/** Returns the format level needed to read a snapshot. `hasV3` is true if it contains v3 data. */
export function requiredLevelForSnapshot({ learners }: SnapshotMeta, hasV3: boolean): number {
  if (learners !== undefined) return entryLevel.learners;
  return hasV3 ? entryLevel.v3 : entryLevel.v2;
}
