// Polls the members of an external cluster, and records elections and unresponsive members as
// timeline events.
import type { TimelineEvent } from '@corral/checker';
import { systemClock } from '@corral/kit';
import type { StoreAccess } from '../store/store-api.js';
import type { ApiName } from '../store/store-apis.js';
import type { ClusterView, NodeView } from '../view.js';
import type { GuestMember } from './choose.js';
import { openProbe } from './probe.js';
import type { Probe, Seen } from './probe.js';

/** The pause between polls, which limits the load on the members. */
const pauseMs = 200;

type Watched = {
  readonly member: GuestMember;
  readonly probe: Probe;
  /** The latest status, or undefined while the member does not respond. */
  seen: Seen | undefined;
  /** The number of completed polls. */
  looks: number;
  silence: { -readonly [Key in keyof TimelineEvent]: TimelineEvent[Key] } | undefined;
};

export class Observer {
  readonly #watched: readonly Watched[];
  readonly #marks: TimelineEvent[] = [];
  readonly #end = new AbortController();
  readonly #looking: Promise<unknown>;
  #waiting: (() => void)[] = [];
  #leader: Seen | undefined;

  constructor(
    members: readonly GuestMember[],
    how: { readonly api: ApiName; readonly access: StoreAccess },
  ) {
    this.#watched = members.map((member) => {
      const probe = openProbe(how.api, member.url, how.access);
      return { member, probe, seen: undefined, looks: 0, silence: undefined };
    });
    this.#looking = Promise.all(this.#watched.map((one) => this.#watch(one)));
  }

  /** All events, sorted by start time. */
  get marks(): readonly TimelineEvent[] {
    return this.#marks.toSorted((a, b) => a.at - b.at);
  }

  add(mark: TimelineEvent): void {
    this.#marks.push(mark);
  }

  /** An endpoint at which a different member responds than before, as happens behind a load balancer. */
  get unsteady(): GuestMember | undefined {
    return this.#watched.find(
      ({ member, seen }) => seen !== undefined && seen.memberId !== member.id,
    )?.member;
  }

  /** Returns the cluster's status, based on polls that start after this call. */
  async look(): Promise<ClusterView> {
    // Wait for two polls, because the one in flight may have received its response before this call.
    const wanted = this.#watched.map(({ looks }) => looks + 2);
    while (
      this.#watched.some(({ looks }, i) => looks < (wanted[i] ?? 0)) &&
      !this.#end.signal.aborted
    ) {
      await new Promise<void>((resolve) => this.#waiting.push(resolve));
    }
    return viewOf(this.#watched);
  }

  async end(): Promise<void> {
    this.#end.abort();
    await this.#looking;
    for (const { probe } of this.#watched) probe.close();
  }

  async #watch(one: Watched): Promise<void> {
    const { signal } = this.#end;
    while (!signal.aborted) {
      const begun = systemClock.now();
      const seen = await one.probe.look().catch(() => undefined);
      this.#note(one, seen, begun);
      one.seen = seen;
      one.looks += 1;
      this.#wake();
      await systemClock.sleep(pauseMs, { signal }).catch(() => undefined);
    }
    this.#wake();
  }

  #wake(): void {
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const resolve of waiting) resolve();
  }

  #note(one: Watched, seen: Seen | undefined, begun: number): void {
    if (seen === undefined) {
      if (one.silence !== undefined) return;
      // During an injected fault, an unresponsive member is part of that fault and not a separate one.
      const isPart = this.#marks.some(({ kind, until }) => kind === 'fault' && until === undefined);
      const kind = isPart ? 'note' : 'fault';
      one.silence = { at: begun, kind, text: `${one.member.name} is not responding` };
      this.#marks.push(one.silence);
      return;
    }
    if (one.silence !== undefined) one.silence.until = begun;
    one.silence = undefined;
    const { leaderId, term } = seen;
    if (leaderId === undefined) return;
    const last = this.#leader;
    if (
      last !== undefined &&
      (term < last.term || (term === last.term && leaderId === last.leaderId))
    )
      return;
    this.#leader = seen;
    if (last === undefined) return;
    const name = this.#watched.find(({ member }) => member.id === leaderId)?.member.name;
    const text = `${name ?? leaderId} became leader, term ${term}`;
    this.#marks.push({ at: systemClock.now(), kind: 'election', text });
  }
}

function viewOf(watched: readonly Watched[]): ClusterView {
  const leaders = new Set(watched.map(({ seen }) => seen?.leaderId));
  const [leaderId] = [...leaders].filter((id) => id !== undefined);
  const isWhole = leaders.size === 1 && leaderId !== undefined;
  const leader = watched.find(({ member }) => member.id === leaderId)?.member.name;
  return {
    state: isWhole ? 'healthy' : leaderId === undefined ? 'no-quorum' : 'degraded',
    // The leader may be a member that is not among the endpoints.
    leader: leader ?? leaderId ?? null,
    nodes: watched.map(({ member: { name, url, id }, seen }): NodeView => {
      const role =
        seen?.leaderId === id ? 'leader' : seen?.leaderId === undefined ? 'candidate' : 'follower';
      return {
        name,
        role: 'central',
        state: seen === undefined ? `(${url}) is not responding` : 'up',
        clientUrls: [url],
        raft: seen === undefined ? null : { role, term: seen.term, applied: seen.applied },
        faults: [],
      };
    }),
  };
}
