// Polls the members of an external cluster, and records elections and unresponsive members as
// timeline events.
import type { TimelineEvent } from '@corral/history-checker';
import { systemClock } from '@corral/kit';
import type { StoreAccess } from '../store/store-api.js';
import type { ApiName } from '../store/store-apis.js';
import type { ClusterView, NodeView } from '../cluster-view.js';
import { hold } from '../workload/waits.js';
import type { ExternalMember } from './resolve-cluster.js';
import { openProbe } from './probe.js';
import type { Probe, MemberStatus } from './probe.js';

const pollIntervalMs = 200;

type MemberState = {
  readonly member: ExternalMember;
  readonly probe: Probe;
  /** The result of the last poll. Undefined while the member does not respond. */
  status: MemberStatus | undefined;
  pollCount: number;
  outage: { -readonly [Key in keyof TimelineEvent]: TimelineEvent[Key] } | undefined;
};

export class ExternalClusterMonitor {
  readonly #members: readonly MemberState[];
  readonly #events: TimelineEvent[] = [];
  readonly #stopped = new AbortController();
  readonly #pollLoops: Promise<unknown>;
  #nextPoll = Promise.withResolvers<undefined>();
  #lastLeaderStatus: MemberStatus | undefined;

  constructor(
    members: readonly ExternalMember[],
    options: { readonly api: ApiName; readonly access: StoreAccess },
  ) {
    this.#members = members.map((member) => {
      const probe = openProbe(options.api, member.url, options.access);
      return { member, probe, status: undefined, pollCount: 0, outage: undefined };
    });
    this.#pollLoops = Promise.all(this.#members.map((state) => this.#poll(state)));
  }

  get events(): readonly TimelineEvent[] {
    return this.#events.toSorted((a, b) => a.at - b.at);
  }

  add(event: TimelineEvent): void {
    this.#events.push(event);
  }

  /** The first endpoint whose member ID has changed since the check connected, which indicates a load balancer. */
  get loadBalancedMember(): ExternalMember | undefined {
    return this.#members.find(
      ({ member, status }) => status !== undefined && status.memberId !== member.id,
    )?.member;
  }

  /** Returns the cluster's status, based on polls that start after this call. */
  async fetchStatus(): Promise<ClusterView> {
    // Wait for two polls, because the one in flight may have received its response before this call.
    const requiredCounts = this.#members.map(({ pollCount }) => pollCount + 2);
    while (
      this.#members.some(({ pollCount }, i) => pollCount < (requiredCounts[i] ?? 0)) &&
      !this.#stopped.signal.aborted
    )
      await this.#nextPoll.promise;
    return toClusterView(this.#members);
  }

  async stop(): Promise<void> {
    this.#stopped.abort();
    await this.#pollLoops;
    for (const { probe } of this.#members) probe.close();
  }

  async #poll(state: MemberState): Promise<void> {
    const { signal } = this.#stopped;
    while (!signal.aborted) {
      const startedAt = systemClock.now();
      const status = await state.probe.fetchStatus().catch(() => undefined);
      this.#recordEvents(state, status, startedAt);
      state.status = status;
      state.pollCount += 1;
      this.#wake();
      await hold(pollIntervalMs, signal);
    }
    this.#wake();
  }

  #wake(): void {
    this.#nextPoll.resolve(undefined);
    this.#nextPoll = Promise.withResolvers();
  }

  #recordEvents(state: MemberState, status: MemberStatus | undefined, startedAt: number): void {
    if (status === undefined) {
      if (state.outage !== undefined) return;
      // If an injected fault is active, the outage is an effect of that fault, so record it as a note and not
      // as another fault.
      const isDuringFault = this.#events.some(
        ({ kind, until }) => kind === 'fault' && until === undefined,
      );
      const kind = isDuringFault ? 'note' : 'fault';
      state.outage = { at: startedAt, kind, text: `${state.member.name} is not responding` };
      this.#events.push(state.outage);
      return;
    }
    if (state.outage !== undefined) state.outage.until = startedAt;
    state.outage = undefined;
    const { leaderId, term } = status;
    if (leaderId === undefined) return;
    const previous = this.#lastLeaderStatus;
    if (
      previous !== undefined &&
      (term < previous.term || (term === previous.term && leaderId === previous.leaderId))
    )
      return;
    this.#lastLeaderStatus = status;
    if (previous === undefined) return;
    const name = this.#members.find(({ member }) => member.id === leaderId)?.member.name;
    const text = `${name ?? leaderId} became leader, term ${term}`;
    this.#events.push({ at: systemClock.now(), kind: 'election', text });
  }
}

function toClusterView(states: readonly MemberState[]): ClusterView {
  const leaders = new Set(states.map(({ status }) => status?.leaderId));
  const [leaderId] = [...leaders].filter((id) => id !== undefined);
  const isHealthy = leaders.size === 1 && leaderId !== undefined;
  const leader = states.find(({ member }) => member.id === leaderId)?.member.name;
  return {
    state: isHealthy ? 'healthy' : leaderId === undefined ? 'no-quorum' : 'degraded',
    // Fall back to the ID, because the leader may not be among the endpoints.
    leader: leader ?? leaderId ?? null,
    nodes: states.map(({ member: { name, url, id }, status }): NodeView => {
      const role =
        status?.leaderId === id
          ? 'leader'
          : status?.leaderId === undefined
            ? 'candidate'
            : 'follower';
      return {
        name,
        role: 'central',
        state: status === undefined ? `(${url}) is not responding` : 'up',
        clientUrls: [url],
        raft: status === undefined ? null : { role, term: status.term, applied: status.applied },
        faults: [],
      };
    }),
  };
}
