// Injects faults. Each kind has its own random stream, so that disabling one does not change the
// others.
import type { Prng } from '@corral/kit';
import type { Member } from './member.js';
import { faultKinds } from './options.js';
import type { FaultKind } from './options.js';
import type { Simulation } from './simulation.js';

const noBytes = new Uint8Array(0);

export class Nemesis {
  readonly #sim: Simulation;
  readonly #prngs: Readonly<Record<FaultKind, Prng>>;
  #isHealed = false;

  constructor(sim: Simulation) {
    this.#sim = sim;
    this.#prngs = Object.fromEntries(
      faultKinds.map((kind) => [kind, sim.prng.fork(`fault ${kind}`)]),
    ) as Record<FaultKind, Prng>;
  }

  start(): void {
    for (const kind of faultKinds) {
      const meanMs = this.#sim.options.everyMs[kind];
      if (meanMs === Infinity || kind === 'leaderLost') continue;
      const prng = this.#prngs[kind];
      const injectNext = (): void => {
        if (this.#isHealed) return;
        this.#sim.verdicts.count(`fault ${kind}`);
        this.#inject(kind, prng);
        this.#sim.schedule(this.#sim.now + meanMs * 2 * prng.next(), injectNext);
      };
      this.#sim.schedule(meanMs * 2 * prng.next(), injectNext);
    }
  }

  heal(): void {
    this.#isHealed = true;
    this.#sim.network.heal();
    for (const member of this.#sim.members) {
      member.disk.slowUntil = 0;
      if (member.paused) member.resume();
      if (member.core === undefined && !member.stopped) member.start();
    }
  }

  #inject(kind: FaultKind, prng: Prng): void {
    const { members, network, leader } = this.#sim;
    const victim = members[prng.below(members.length)]!;
    const durationMs = 20 + 500 * prng.next() * prng.next();
    switch (kind) {
      case 'crash':
        this.#crash(prng.next() < 0.4 && leader !== undefined ? leader : victim, durationMs, prng);
        break;
      case 'crashAll':
        for (const member of members) this.#crash(member, durationMs * prng.next(), prng);
        break;
      case 'pause':
        this.#pause(prng.next() < 0.5 && leader !== undefined ? leader : victim, durationMs);
        break;
      case 'partition':
        this.#partition(prng, durationMs);
        break;
      case 'oneWay': {
        const other = members[prng.below(members.length)]!;
        network.cut(victim.id, other.id);
        this.#scheduleUnlessHealed(durationMs, () => network.reconnect(victim.id, other.id));
        break;
      }
      case 'isolateLeader':
        if (leader !== undefined) this.#isolate(leader, prng, durationMs);
        break;
      case 'slowDisk':
        victim.disk.slowUntil = this.#sim.now + durationMs;
        break;
      case 'membership':
        this.#changeMembership(prng.next() < 0.25 && leader !== undefined ? leader : victim, prng);
        break;
      case 'transfer':
        leader?.input((core) => void core.transferLeadership(victim.id));
        break;
      case 'falseLeaderLost':
        // Report the leader as lost although it is alive. Safety must not depend on such reports
        // being true.
        victim.input((core) => core.leaderLost(core.leader ?? victim.id));
        break;
      case 'campaign':
        victim.input((core) => core.campaign());
        break;
      case 'unreachable':
        leader?.input((core) => core.reportUnreachable(victim.id));
        break;
      case 'leaderLost':
        break;
      default:
        kind satisfies never;
    }
  }

  #crash(member: Member, durationMs: number, prng: Prng): void {
    if (member.core === undefined) return;
    const { id } = member;
    member.crash();
    this.#scheduleUnlessHealed(durationMs, () => {
      if (member.core === undefined && !member.stopped) member.start();
    });
    if (this.#sim.options.everyMs.leaderLost === Infinity) return;
    // The other members soon notice the crash, because their connections are reset and reconnecting
    // is refused.
    for (const other of this.#sim.members) {
      if (other === member) continue;
      this.#scheduleUnlessHealed(5 * prng.next(), () => other.input((core) => core.leaderLost(id)));
    }
  }

  #pause(member: Member, durationMs: number): void {
    if (member.core === undefined || member.paused) return;
    member.paused = true;
    const { incarnation } = member;
    this.#scheduleUnlessHealed(durationMs, () => {
      if (member.paused && incarnation === member.incarnation) member.resume();
    });
  }

  #partition(prng: Prng, durationMs: number): void {
    const { members, network } = this.#sim;
    const sides = members.map(() => prng.next() < 0.5);
    const cuts: [Member, Member][] = [];
    for (const [i, from] of members.entries()) {
      for (const [j, to] of members.entries()) if (sides[i] !== sides[j]) cuts.push([from, to]);
    }
    for (const [from, to] of cuts) network.cut(from.id, to.id);
    this.#scheduleUnlessHealed(durationMs, () => {
      for (const [from, to] of cuts) network.reconnect(from.id, to.id);
    });
  }

  /**
   * Cuts the leader's outgoing links, its incoming links, or both. Incoming messages may be delayed
   * instead of dropped.
   */
  #isolate(leader: Member, prng: Prng, durationMs: number): void {
    const { members, network } = this.#sim;
    const others = members.filter((member) => member !== leader && prng.next() < 0.9);
    const cutsOutgoing = prng.next() < 0.7;
    const cutsIncoming = prng.next() < 0.5;
    const delaysIncoming = !cutsIncoming && prng.next() < 0.7;
    for (const { id } of others) {
      // Cut the outgoing link after a short delay, so that a few more heartbeats get out and their
      // replies can arrive late.
      if (cutsOutgoing)
        this.#scheduleUnlessHealed(20 * prng.next(), () => network.cut(leader.id, id));
      if (cutsIncoming) network.cut(id, leader.id);
      if (delaysIncoming) network.clog(id, leader.id, this.#sim.now + durationMs * prng.next());
    }
    this.#scheduleUnlessHealed(durationMs + 20, () => {
      for (const { id } of others) {
        network.reconnect(leader.id, id);
        network.reconnect(id, leader.id);
      }
    });
  }

  #changeMembership(member: Member, prng: Prng): void {
    const { leader, verdicts } = this.#sim;
    leader?.input((core) => {
      const [learner] = core.learners;
      const node = learner !== undefined && prng.next() < 0.6 ? learner : member.id;
      const isLearner = core.learners.has(node);
      // A learner is promoted or removed. A new member joins as either a learner or a voter.
      const addKind = isLearner || prng.next() < 0.5 ? 'add' : 'addLearner';
      const isRemoval = core.voters.has(node) || (isLearner && prng.next() < 0.3);
      const kind = prng.next() < 0.1 ? 'update' : isRemoval ? 'remove' : addKind;
      const result = core.proposeMembership({ kind, node, context: noBytes });
      if (!result.ok) verdicts.count(`rejected: ${result.reason}`);
      else if (isLearner && kind === 'add') verdicts.count('learners promoted');
      else if (kind === 'addLearner') verdicts.count('learners added');
    });
  }

  #scheduleUnlessHealed(delay: number, run: () => void): void {
    this.#sim.schedule(this.#sim.now + delay, () => {
      if (!this.#isHealed) run();
    });
  }
}
