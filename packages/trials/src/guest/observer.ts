// Looks at the members of a cluster that is not ours, again and again, and notes what happens to them:
// elections, and members that do not answer.
import type { TimelineEvent } from '@corral/checker';
import { systemClock } from '@corral/kit';
import type { StoreAccess } from '../store/store-api.js';
import type { ApiName } from '../store/store-apis.js';
import type { ClusterView, NodeView } from '../view.js';
import type { GuestMember } from './choose.js';
import { openProbe } from './probe.js';
import type { Probe, Seen } from './probe.js';

/** Members have other work. */
const pauseMs = 200;

type Watched = {
  readonly member: GuestMember;
  readonly probe: Probe;
  /** Undefined while it does not answer. */
  seen: Seen | undefined;
  /** Looks that have ended. */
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

  /** By their beginning. */
  get marks(): readonly TimelineEvent[] {
    return this.#marks.toSorted((a, b) => a.at - b.at);
  }

  add(mark: TimelineEvent): void {
    this.#marks.push(mark);
  }

  /** An endpoint that another member answers than before, as a load balancer does it. */
  get unsteady(): GuestMember | undefined {
    return this.#watched.find(
      ({ member, seen }) => seen !== undefined && seen.memberId !== member.id,
    )?.member;
  }

  /** Gives answers that all members begin from now on. */
  async look(): Promise<ClusterView> {
    // A look that is under way may have had its answer before.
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
      // During a fault it is a part of that.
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
    // One that is not among the endpoints leads as well.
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
