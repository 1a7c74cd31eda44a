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
import { eventOf, filterOf, wants } from './watch-filter.js';
import { readHistory } from './history.js';
import { Pace, finished, holdingCompaction, stepsMaxByDefault } from '../keyspace/pace.js';
import type { Parts } from '../keyspace/pace.js';

/** A listener must not throw or write to the store. It may pause, read and close watchers. */
export interface WatchListener {
  /** Receives all matching events of one revision. Watchers with the same options get the same array. */
  onEvents(events: readonly Event[], revision: number): void;
  /** Called when a restored snapshot or a very large revision leaves the watcher with events to `read`. */
  onBehind(): void;
}

export type WatchReading =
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
  read(maxBytes: number): WatchReading;
  /**
   * Like `read`, but yields so that writes can continue, even within a large revision. Run only one
   * read at a time, and run it to completion.
   */
  readInParts(maxBytes: number, stepsMax?: number): Generator<undefined, WatchReading>;
  /** Safe to call more than once. */
  close(): void;
}

type Member = {
  readonly filter: WatchFilter;
  readonly listener: WatchListener;
  state: 'live' | 'behind' | 'closed';
  /** For a live watcher, the lowest revision to deliver. */
  nextRevision: number;
  /** The last revision delivered to the listener. */
  toldRevision: number;
};

type Group = { readonly filter: WatchFilter; readonly members: Set<Member> };

export class WatchHub {
  #keyspace: Keyspace;
  /** The log position up to which live watchers have been notified. */
  #toldPlace: number;
  /** The revision currently being delivered, or 0 if there is none. */
  #telling = 0;
  readonly #groups = new Map<string, Group>();
  readonly #keyGroups = new Map<string, Set<Group>>();
  readonly #rangeGroups = new Set<Group>();

  constructor(keyspace: Keyspace) {
    this.#keyspace = keyspace;
    this.#toldPlace = keyspace.log.end;
  }

  watch(options: WatchOptions, listener: WatchListener): Watcher {
    const next = this.#keyspace.revision + 1;
    const nextRevision = options.startRevision === 0 ? next : options.startRevision;
    const filter = filterOf(options);
    const member: Member = { filter, listener, state: 'behind', nextRevision, toldRevision: 0 };
    if (nextRevision >= next) this.#join(member);
    const nextOf = (): number => this.#nextRevisionOf(member);
    return {
      get nextRevision() {
        return nextOf();
      },
      get isBehind() {
        return member.state === 'behind';
      },
      pause: () => this.#leave(member, 'behind'),
      read: (maxBytes) => finished(this.#read(member, maxBytes, stepsMaxByDefault)),
      readInParts: (maxBytes, stepsMax = stepsMaxByDefault) =>
        this.#read(member, maxBytes, stepsMax),
      close: () => this.#leave(member, 'closed'),
    };
  }

  /** Notifies watchers of the single revision written since the last call. */
  tell(): void {
    const { log, revision } = this.#keyspace;
    const from = this.#toldPlace;
    this.#toldPlace = log.end;
    if (this.#groups.size === 0 || from === log.end) return;
    this.#telling = revision;
    const isLarge = log.end - from > changesMax;
    const changes = isLarge ? this.#changesOfWatchedKeys(revision) : this.#changesBehind(from);
    const news = new News(this.#keyspace, changes);
    if (isLarge) this.#leaveToRead(revision);
    for (const [group, versions] of this.#wanted(changes)) {
      const events = news.of(versions, group.filter.prevKv);
      for (const member of group.members) {
        if (member.nextRevision > revision || member.toldRevision === revision) continue;
        member.toldRevision = revision;
        member.listener.onEvents(events, revision);
      }
    }
    this.#telling = 0;
  }

  #changesBehind(from: number): Version[] {
    const { log } = this.#keyspace;
    const changes: Version[] = [];
    for (let place = from; place < log.end; place += 1) {
      const version = log.at(place);
      if (version !== undefined) changes.push(version);
    }
    return changes;
  }

  /** Makes range watchers read a large revision from the log, because matching it at once would take too long. */
  #leaveToRead(revision: number): void {
    const members = [...this.#rangeGroups].flatMap((group) => [...group.members]);
    const reading = members.filter(({ nextRevision }) => nextRevision <= revision);
    for (const member of reading) this.#leave(member, 'behind');
    for (const member of reading) if (member.state === 'behind') member.listener.onBehind();
  }

  /** Returns a revision's changes to individually watched keys, in write order for each key. */
  #changesOfWatchedKeys(revision: number): Version[] {
    return [...this.#keyGroups.keys()].flatMap((key) => {
      const changes: Version[] = [];
      let version = this.#keyspace.index.get(key);
      for (; version?.modRevision === revision; version = version.previous) changes.push(version);
      return changes.reverse();
    });
  }

  /** Switches to a restored keyspace. Each watcher continues from its own next revision. */
  adopt(keyspace: Keyspace): void {
    const members = [...this.#groups.values()].flatMap((group) => [...group.members]);
    // Leave the groups first, so that each next revision is computed from the old keyspace.
    for (const member of members) this.#leave(member, 'behind');
    this.#keyspace = keyspace;
    this.#toldPlace = keyspace.log.end;
    const isBehind = ({ nextRevision }: Member): boolean => nextRevision <= keyspace.revision;
    for (const member of members) if (!isBehind(member)) this.#join(member);
    for (const member of members) {
      if (member.state === 'behind' && isBehind(member)) member.listener.onBehind();
    }
  }

  *#read(member: Member, maxBytes: number, stepsMax: number): Parts<WatchReading> {
    const keyspace = this.#keyspace;
    const { compactRevision } = keyspace;
    if (member.state !== 'behind') {
      return { kind: 'events', events: [], isLive: member.state === 'live' };
    }
    if (member.nextRevision < Math.max(compactRevision, 0)) {
      member.state = 'closed';
      return { kind: 'compacted', compactRevision };
    }
    const { filter, nextRevision } = member;
    const reading = readHistory(keyspace, filter, nextRevision, maxBytes, new Pace(stepsMax));
    const part = yield* holdingCompaction(keyspace, reading);
    if (hasClosed(member)) return { kind: 'events', events: [], isLive: false };
    member.nextRevision = Math.max(member.nextRevision, part.nextRevision);
    // A snapshot may have been restored during the read, adding later revisions.
    const isLive = member.nextRevision > this.#keyspace.revision;
    if (isLive) this.#join(member);
    return { kind: 'events', events: part.events, isLive };
  }

  /** A live watcher that has not yet received the revision being delivered still needs that revision. */
  #nextRevisionOf(member: Member): number {
    if (member.state !== 'live') return member.nextRevision;
    const isToCome = this.#telling !== 0 && member.toldRevision !== this.#telling;
    const next = isToCome ? this.#telling : this.#keyspace.revision + 1;
    return Math.max(member.nextRevision, next);
  }

  /** Maps each group to the changes that match its filter, omitting groups with no match. */
  #wanted(changes: readonly Version[]): Map<Group, Version[]> {
    const wanted = new Map<Group, Version[]>();
    for (const version of changes) {
      for (const group of this.#keyGroups.get(version.key) ?? []) add(wanted, group, version);
      for (const group of this.#rangeGroups) add(wanted, group, version);
    }
    return wanted;
  }

  #join(member: Member): void {
    const { filter } = member;
    member.state = 'live';
    let group = this.#groups.get(filter.name);
    if (group === undefined) {
      group = { filter, members: new Set() };
      this.#groups.set(filter.name, group);
      if (filter.isSingleKey) this.#groupsOf(filter.range.from).add(group);
      else this.#rangeGroups.add(group);
    }
    group.members.add(member);
  }

  #leave(member: Member, state: 'behind' | 'closed'): void {
    if (member.state === 'closed') return;
    const { filter } = member;
    member.nextRevision = this.#nextRevisionOf(member);
    member.state = state;
    const group = this.#groups.get(filter.name);
    if (group?.members.delete(member) !== true || group.members.size > 0) return;
    this.#groups.delete(filter.name);
    this.#rangeGroups.delete(group);
    const siblings = this.#keyGroups.get(filter.range.from);
    siblings?.delete(group);
    if (siblings?.size === 0) this.#keyGroups.delete(filter.range.from);
  }

  #groupsOf(key: string): Set<Group> {
    const groups = this.#keyGroups.get(key) ?? new Set();
    this.#keyGroups.set(key, groups);
    return groups;
  }
}

/** A revision with more changes than this is large. Matching this many takes a few milliseconds. */
const changesMax = 5000;

/** Rechecks the state after a yield, during which the watcher may have been closed. */
function hasClosed({ state }: Member): boolean {
  return state === 'closed';
}

function add(wanted: Map<Group, Version[]>, group: Group, version: Version): void {
  if (!wants(group.filter, version)) return;
  const versions = wanted.get(group);
  if (versions === undefined) wanted.set(group, [version]);
  else versions.push(version);
}

/** Builds the events of one revision. Groups that match all of its changes share one array. */
class News {
  readonly #keyspace: Keyspace;
  readonly #changes: readonly Version[];
  readonly #all = new Map<boolean, readonly Event[]>();

  constructor(keyspace: Keyspace, changes: readonly Version[]) {
    this.#keyspace = keyspace;
    this.#changes = changes;
  }

  of(versions: readonly Version[], prevKv: boolean): readonly Event[] {
    const isAll = versions.length === this.#changes.length;
    const known = isAll ? this.#all.get(prevKv) : undefined;
    if (known !== undefined) return known;
    const events = versions.map((version) => eventOf(this.#keyspace, version, prevKv));
    if (isAll) this.#all.set(prevKv, events);
    return events;
  }
}
