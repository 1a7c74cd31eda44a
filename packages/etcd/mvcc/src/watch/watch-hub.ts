// Delivers each revision to the matching watchers. Watchers with the same options form a group and
// share one array of events, so it can be encoded once.
//
// A watcher is either live or lagging ("behind"). A live watcher belongs to its group and is
// notified of each revision as it is written. A lagging watcher stores only its next revision, and
// reads from the log until it has caught up. No write can happen between its last read and its
// return to the group. A very large revision makes all range watchers lag, so that they read it
// incrementally while other work continues.
import type { Keyspace } from '../keyspace/keyspace.js';
import type { Event } from '../requests/requests.js';
import type { Version } from '../keyspace/version.js';
import type { WatchFilter, WatchOptions } from './watch-filter.js';
import { createEvent, createWatchFilter, matchesFilter } from './watch-filter.js';
import { readHistory } from './history.js';
import {
  StepBudget,
  runToCompletion,
  withCompactionHeld,
  defaultStepsMax,
} from '../keyspace/incremental.js';
import type { Incremental } from '../keyspace/incremental.js';

/** A listener must not throw or write to the store. It may pause, read and close watchers. */
export interface WatchListener {
  /** Receives all matching events of one revision. Watchers with the same options get the same array. */
  onEvents(events: readonly Event[], revision: number): void;
  /** Called when a restored snapshot or a very large revision leaves the watcher with events to `read`. */
  onBehind(): void;
}

export type WatchReadResult =
  | {
      readonly kind: 'events';
      /** The events of any number of complete revisions. */
      readonly events: readonly Event[];
      /** True if the watcher has caught up, so the listener receives all later events. */
      readonly isLive: boolean;
    }
  /** Revisions that the watcher still needed have been compacted, and the watcher is closed. */
  | { readonly kind: 'compacted'; readonly compactRevision: number };

export interface Watcher {
  /** All matching events before this revision have been delivered. */
  readonly nextRevision: number;
  /** True if the watcher must `read` until it has caught up before its listener is notified again. */
  readonly isBehind: boolean;
  /** Stops notifying the listener until `read` has caught up. */
  pause(): void;
  /** Reads the next events from the log, doing about `maxBytes` of work. The result may have no events. */
  read(maxBytes: number): WatchReadResult;
  /**
   * Like `read`, but yields so that writes can continue, even within a large revision. Run only one
   * read at a time, and run it to completion.
   */
  readInParts(maxBytes: number, stepsMax?: number): Generator<undefined, WatchReadResult>;
  /** Safe to call more than once. */
  close(): void;
}

type WatcherState = {
  readonly filter: WatchFilter;
  readonly listener: WatchListener;
  state: 'live' | 'behind' | 'closed';
  /**
   * The first revision still to deliver. It is not updated while the watcher is live, so use
   * `#nextRevisionOf` to get the current value.
   */
  nextRevision: number;
  notifiedRevision: number;
};

type WatcherGroup = { readonly filter: WatchFilter; readonly watchers: Set<WatcherState> };

export class WatchHub {
  #keyspace: Keyspace;
  /** The log position up to which live watchers have been notified. */
  #notifiedPosition: number;
  /** The revision currently being delivered, or 0 if there is none. */
  #notifyingRevision = 0;
  readonly #groups = new Map<string, WatcherGroup>();
  readonly #keyGroups = new Map<string, Set<WatcherGroup>>();
  readonly #rangeGroups = new Set<WatcherGroup>();

  constructor(keyspace: Keyspace) {
    this.#keyspace = keyspace;
    this.#notifiedPosition = keyspace.log.end;
  }

  watch(options: WatchOptions, listener: WatchListener): Watcher {
    const next = this.#keyspace.revision + 1;
    const nextRevision = options.startRevision === 0 ? next : options.startRevision;
    const filter = createWatchFilter(options);
    const watcher: WatcherState = {
      filter,
      listener,
      state: 'behind',
      nextRevision,
      notifiedRevision: 0,
    };
    if (nextRevision >= next) this.#joinGroup(watcher);
    const getNextRevision = (): number => this.#nextRevisionOf(watcher);
    return {
      get nextRevision() {
        return getNextRevision();
      },
      get isBehind() {
        return watcher.state === 'behind';
      },
      pause: () => this.#leaveGroup(watcher, 'behind'),
      read: (maxBytes) => runToCompletion(this.#read(watcher, maxBytes, defaultStepsMax)),
      readInParts: (maxBytes, stepsMax = defaultStepsMax) =>
        this.#read(watcher, maxBytes, stepsMax),
      close: () => this.#leaveGroup(watcher, 'closed'),
    };
  }

  /** Notifies watchers of the single revision written since the last call. */
  notify(): void {
    const { log, revision } = this.#keyspace;
    const from = this.#notifiedPosition;
    this.#notifiedPosition = log.end;
    if (this.#groups.size === 0 || from === log.end) return;
    this.#notifyingRevision = revision;
    const isLarge = log.end - from > largeRevisionThreshold;
    const changes = isLarge ? this.#changesOfWatchedKeys(revision) : this.#changesSince(from);
    const revisionEvents = new RevisionEvents(this.#keyspace, changes);
    if (isLarge) this.#markRangeWatchersLagging(revision);
    for (const [group, versions] of this.#matchGroups(changes)) {
      const events = revisionEvents.build(versions, group.filter.prevKv);
      for (const watcher of group.watchers) {
        if (watcher.nextRevision > revision || watcher.notifiedRevision === revision) continue;
        watcher.notifiedRevision = revision;
        watcher.listener.onEvents(events, revision);
      }
    }
    this.#notifyingRevision = 0;
  }

  #changesSince(from: number): Version[] {
    const { log } = this.#keyspace;
    const changes: Version[] = [];
    for (let position = from; position < log.end; position += 1) {
      const version = log.at(position);
      if (version !== undefined) changes.push(version);
    }
    return changes;
  }

  /**
   * Marks range watchers as lagging, so that they read a large revision incrementally from the log.
   * Matching all of its changes at once would block for too long.
   */
  #markRangeWatchersLagging(revision: number): void {
    const watchers = [...this.#rangeGroups].flatMap((group) => [...group.watchers]);
    const affected = watchers.filter(({ nextRevision }) => nextRevision <= revision);
    for (const watcher of affected) this.#leaveGroup(watcher, 'behind');
    for (const watcher of affected) if (watcher.state === 'behind') watcher.listener.onBehind();
  }

  /** Returns the changes of `revision` to keys that have single-key watchers, in write order for each key. */
  #changesOfWatchedKeys(revision: number): Version[] {
    return [...this.#keyGroups.keys()].flatMap((key) => {
      const changes: Version[] = [];
      let version = this.#keyspace.index.get(key);
      for (; version?.modRevision === revision; version = version.previous) changes.push(version);
      return changes.reverse();
    });
  }

  /** Switches to a restored keyspace. Each watcher continues from its own next revision. */
  replaceKeyspace(keyspace: Keyspace): void {
    const watchers = [...this.#groups.values()].flatMap((group) => [...group.watchers]);
    // Leave the groups first, so that each next revision is computed from the old keyspace.
    for (const watcher of watchers) this.#leaveGroup(watcher, 'behind');
    this.#keyspace = keyspace;
    this.#notifiedPosition = keyspace.log.end;
    const isBehind = ({ nextRevision }: WatcherState): boolean => nextRevision <= keyspace.revision;
    for (const watcher of watchers) if (!isBehind(watcher)) this.#joinGroup(watcher);
    for (const watcher of watchers) {
      if (watcher.state === 'behind' && isBehind(watcher)) watcher.listener.onBehind();
    }
  }

  *#read(watcher: WatcherState, maxBytes: number, stepsMax: number): Incremental<WatchReadResult> {
    const keyspace = this.#keyspace;
    const { compactRevision } = keyspace;
    if (watcher.state !== 'behind') {
      return { kind: 'events', events: [], isLive: watcher.state === 'live' };
    }
    if (watcher.nextRevision < Math.max(compactRevision, 0)) {
      watcher.state = 'closed';
      return { kind: 'compacted', compactRevision };
    }
    const { filter, nextRevision } = watcher;
    const task = readHistory(keyspace, filter, nextRevision, maxBytes, new StepBudget(stepsMax));
    const batch = yield* withCompactionHeld(keyspace, task);
    if (isClosed(watcher)) return { kind: 'events', events: [], isLive: false };
    watcher.nextRevision = Math.max(watcher.nextRevision, batch.nextRevision);
    // Compare with the current keyspace, not the one that was read. A snapshot with later revisions may have
    // been restored during the read.
    const isLive = watcher.nextRevision > this.#keyspace.revision;
    if (isLive) this.#joinGroup(watcher);
    return { kind: 'events', events: batch.events, isLive };
  }

  /**
   * Returns the first revision that the watcher has not received. While `notify` is delivering a
   * revision, that revision counts as received once the watcher's listener has been called.
   */
  #nextRevisionOf(watcher: WatcherState): number {
    if (watcher.state !== 'live') return watcher.nextRevision;
    const isPending =
      this.#notifyingRevision !== 0 && watcher.notifiedRevision !== this.#notifyingRevision;
    const next = isPending ? this.#notifyingRevision : this.#keyspace.revision + 1;
    return Math.max(watcher.nextRevision, next);
  }

  /** Maps each group to the changes that match its filter, omitting groups with no match. */
  #matchGroups(changes: readonly Version[]): Map<WatcherGroup, Version[]> {
    const matches = new Map<WatcherGroup, Version[]>();
    for (const version of changes) {
      for (const group of this.#keyGroups.get(version.key) ?? [])
        addIfMatching(matches, group, version);
      for (const group of this.#rangeGroups) addIfMatching(matches, group, version);
    }
    return matches;
  }

  #joinGroup(watcher: WatcherState): void {
    const { filter } = watcher;
    watcher.state = 'live';
    let group = this.#groups.get(filter.id);
    if (group === undefined) {
      group = { filter, watchers: new Set() };
      this.#groups.set(filter.id, group);
      if (filter.isSingleKey) this.#groupsForKey(filter.range.from).add(group);
      else this.#rangeGroups.add(group);
    }
    group.watchers.add(watcher);
  }

  #leaveGroup(watcher: WatcherState, state: 'behind' | 'closed'): void {
    if (watcher.state === 'closed') return;
    const { filter } = watcher;
    watcher.nextRevision = this.#nextRevisionOf(watcher);
    watcher.state = state;
    const group = this.#groups.get(filter.id);
    if (group?.watchers.delete(watcher) !== true || group.watchers.size > 0) return;
    this.#groups.delete(filter.id);
    this.#rangeGroups.delete(group);
    const siblings = this.#keyGroups.get(filter.range.from);
    siblings?.delete(group);
    if (siblings?.size === 0) this.#keyGroups.delete(filter.range.from);
  }

  #groupsForKey(key: string): Set<WatcherGroup> {
    const groups = this.#keyGroups.get(key) ?? new Set();
    this.#keyGroups.set(key, groups);
    return groups;
  }
}

/**
 * Number of changes above which range watchers read a revision from the log instead of being
 * notified. Matching this many changes takes a few milliseconds.
 */
const largeRevisionThreshold = 5000;

/** Rechecks the state after a yield, during which the watcher may have been closed. */
function isClosed({ state }: WatcherState): boolean {
  return state === 'closed';
}

function addIfMatching(
  matches: Map<WatcherGroup, Version[]>,
  group: WatcherGroup,
  version: Version,
): void {
  if (!matchesFilter(group.filter, version)) return;
  const versions = matches.get(group);
  if (versions === undefined) matches.set(group, [version]);
  else versions.push(version);
}

/** Builds the events of one revision. Groups that match all of its changes share one array. */
class RevisionEvents {
  readonly #keyspace: Keyspace;
  readonly #changes: readonly Version[];
  readonly #sharedEvents = new Map<boolean, readonly Event[]>();

  constructor(keyspace: Keyspace, changes: readonly Version[]) {
    this.#keyspace = keyspace;
    this.#changes = changes;
  }

  build(versions: readonly Version[], prevKv: boolean): readonly Event[] {
    const matchesAll = versions.length === this.#changes.length;
    const cached = matchesAll ? this.#sharedEvents.get(prevKv) : undefined;
    if (cached !== undefined) return cached;
    const events = versions.map((version) => createEvent(this.#keyspace, version, prevKv));
    if (matchesAll) this.#sharedEvents.set(prevKv, events);
    return events;
  }
}
