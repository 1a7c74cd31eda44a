// Determines which format level a member must support to read a log or snapshot.
import type { Entry, SnapshotMeta } from '@corral/raft';
import { isV3Command } from './request-codec.js';

/**
 * Format levels, which say what kinds of log entries a member can read. Each level adds to the
 * previous one: v2 commands, then v3 commands, then learners. The numbers are stored on disk and
 * sent to peers.
 */
export const formatLevel = { v2: 1, v3: 2, learners: 3 } as const;

/** The first Corral version that can read v3 data. */
export const firstVersionWithV3 = '0.2.0';

/** For error messages: the program that a member must run if its cluster has v3 data. */
export const v3Requirement = `etcd or etcd2 --enable-v3 of Corral ${firstVersionWithV3} or later`;

/** Returns the level that a member supports, depending on whether it has a v3 state machine. */
export function supportedFormatLevel(v3Machine: object | undefined): number {
  return v3Machine === undefined ? formatLevel.v2 : formatLevel.learners;
}

export function requiredLevelForEntries(entries: readonly Entry[]): number {
  let level: number = formatLevel.v2;
  for (const { data, change } of entries) {
    if (change?.kind === 'addLearner') return formatLevel.learners;
    if (isV3Command(data)) level = formatLevel.v3;
  }
  return level;
}

/** Returns the format level needed to read a snapshot. `hasV3` is true if it contains v3 data. */
export function requiredLevelForSnapshot({ learners }: SnapshotMeta, hasV3: boolean): number {
  if (learners !== undefined) return formatLevel.learners;
  return hasV3 ? formatLevel.v3 : formatLevel.v2;
}
