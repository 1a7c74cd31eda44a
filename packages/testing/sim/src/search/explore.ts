// One run of the search: writes and executes a scenario script, choosing each step from the state of
// the protocol. A run is a series of short reigns. In each, one member talks to a small group until
// it is elected, has committed, or falls quiet. Messages to the others stay in flight, and may arrive
// many reigns later. Only a message's envelope is read, so a new kind of message needs no change here.
import { seededPrng } from '@corral/kit';
import type { Prng } from '@corral/kit';
import type { Message, RaftNode } from '@corral/raft';
import { Scenario, runCommand, settings } from '@corral/raft/scenario';
import { Violation } from '@corral/raft/testing';

/** Each disturbance, and the share of runs that have it. With all of them at once, one would hide another's bug. */
const disturbanceShares = {
  propose: 0.7,
  read: 0.4,
  change: 0.35,
  transfer: 0.25,
  compact: 0.4,
  restart: 0.35,
  disk: 0.3,
  batch: 0.2,
  tick: 0.3,
  report: 0.2,
  replay: 0.5,
};
type Disturbance = keyof typeof disturbanceShares;

/** A changed core may reject some combinations of its settings, so a run chooses them up to this often. */
const bootAttemptsMax = 100;

export function explore(seed: number): { script: string[]; violation: Violation | undefined } {
  const prng = seededPrng(seed);
  for (let attempt = 1; ; attempt += 1) {
    const explorer = new Explorer(prng);
    const { script } = explorer;
    try {
      explorer.run();
      return { script, violation: explorer.scenario.results.warning };
    } catch (error) {
      if (error instanceof Violation) return { script, violation: error };
      if (script.length > 1 || attempt === bootAttemptsMax) throw error;
    }
  }
}

class Explorer {
  readonly script: string[] = [];
  readonly scenario = new Scenario();
  readonly #prng: Prng;
  /** A disturbance that occurs several times in this list is chosen more often. */
  readonly #disturbances: Disturbance[] = [];
  readonly #rates: Readonly<Record<'disturbance' | 'duplicate' | 'delay' | 'mute', number>>;
  readonly #ids: string[] = [];
  /** The members of the current reign. The muted one receives messages, but its own are delayed. */
  #group: readonly string[] = [];
  #muted: string | undefined;
  /** The messages of the current reign that are waiting for delivery. */
  #pending: Message[] = [];

  constructor(prng: Prng) {
    this.#prng = prng;
    for (const [name, share] of Object.entries(disturbanceShares) as [Disturbance, number][]) {
      const weight = this.#chance(share) ? this.#pick([1, 1, 3]) : 0;
      for (let i = 0; i < weight; i += 1) this.#disturbances.push(name);
    }
    this.#rates = {
      disturbance: this.#disturbances.length === 0 ? 0 : this.#pick([0.1, 0.25, 0.45]),
      duplicate: this.#pick([0, 0, 0.2, 0.7]),
      delay: this.#pick([0, 0, 0.05, 0.2]),
      mute: this.#pick([0, 0, 0.7]),
    };
  }

  run(): void {
    this.#boot();
    const stepsMax = this.#pick([80, 150, 250]);
    // Some bugs need many elections, and others need a long log in one term.
    const electionRate = this.#pick([0.9, 0.7, 0.7, 0.4, 0.15]);
    for (let reigns = 0; reigns < 50 && this.script.length < stepsMax; reigns += 1) {
      const leaders = this.#listLeaders();
      const canWin = (id: string): boolean => this.#core(id).voters.has(id) || this.#chance(0.2);
      const challengers = this.#ids.filter((id) => !leaders.includes(id) && canWin(id));
      const candidates = leaders.length === 0 || this.#chance(electionRate) ? challengers : leaders;
      this.#reign(this.#pick(candidates.length > 0 ? candidates : this.#ids));
    }
    if (this.#chance(this.#disturbances.includes('change') ? 0.6 : 0.1)) this.#execute('recover');
  }

  #boot(): void {
    const voterCount = this.#pick([1, 2, 2, 3, 3, 3, 3, 3, 3, 3, 4, 5, 5]);
    const spareCount = this.#disturbances.includes('change') ? this.#pick([0, 1, 2]) : 0;
    for (let i = 1; i <= voterCount + spareCount; i += 1) this.#ids.push(`n${i}`);
    const options = [
      this.#pick(['maxAppendBytes=1', 'maxAppendBytes=1', 'maxAppendBytes=40', '']),
      this.#pick(['maxInflightMessages=1', 'maxInflightMessages=2', '', '']),
      this.#pick(['maxCommittedBytes=1', 'maxUncommittedBytes=60', 'commitDelayMs=5', '', '', '']),
    ].filter((option) => option !== '');
    // Flip every switch, including those that an experiment has added to the config.
    for (const [name, value] of settings) {
      if (typeof value !== 'boolean' || this.#chance(0.3)) continue;
      options.push(`${name}=${value ? 'off' : 'on'}`);
    }
    const members = this.#ids.slice(0, voterCount).map((id) => `${id}=`);
    this.#execute(['cluster', ...members, ...options.map((option) => `set.${option}`)].join(' '));
    for (const id of this.#ids.slice(voterCount)) this.#execute(`join ${id}`);
  }

  #reign(id: string): void {
    this.#chooseGroup(id);
    const goal = this.#pick(['elected', 'committed', 'committed', 'steps', 'quiet']);
    const { commit, role } = this.#core(id);
    if (role === 'leader') {
      if (this.#disturbances.includes('compact') && this.#chance(0.6))
        this.#execute(`compact ${id}`);
      const isRead = this.#disturbances.includes('read') && this.#chance(0.7);
      if (isRead || this.#chance(0.6)) this.#request(id, isRead ? 'read' : 'propose');
      if (!isRead && this.#chance(0.5)) this.#execute(`tick ${id}`);
      this.#replayOldMessages(id);
    }
    let attemptsLeft = role === 'leader' ? 0 : 3;
    for (let steps = goal === 'steps' ? this.#prng.below(14) : 50; steps > 0; steps -= 1) {
      if (this.#chance(this.#rates.disturbance)) this.#disturb(id);
      if (this.#core(id).role === 'leader') {
        attemptsLeft = 0;
        if (goal === 'elected' && role !== 'leader') break;
        if (goal === 'committed' && this.#core(id).commit > commit) break;
      }
      const message = this.#chance(0.8) ? this.#pending[0] : this.#pick(this.#pending);
      if (message !== undefined && this.#chance(this.#rates.delay)) this.#pending.shift();
      else if (message !== undefined) this.#deliver(message);
      else if (this.#chance(0.7) && this.#group.some((member) => this.#release(member))) continue;
      else if ((attemptsLeft -= 1) < 0) break;
      else this.#campaign(id);
    }
    if (this.#muted !== undefined) this.#execute(`report ${id} ${this.#muted} unreachable`);
    // A member is most exposed just after it has reached its goal.
    while (this.#chance(1.5 * this.#rates.disturbance)) this.#disturb(id);
  }

  /** Usually chooses a bare majority of the member's voters. The group may also be smaller, or include others. */
  #chooseGroup(id: string): void {
    const { voters } = this.#core(id);
    const size = Math.floor(voters.size / 2) + this.#pick([1, 1, 1, 1, 1, 1, 0, 2, 5]);
    const others = this.#ids.filter((other) => other !== id && voters.has(other));
    const group = [id];
    while (group.length < size && others.length > 0)
      group.push(...others.splice(this.#prng.below(others.length), 1));
    const guests = this.#ids.filter((other) => !voters.has(other) && this.#chance(0.6));
    this.#muted = this.#chance(this.#rates.mute) ? others[0] : undefined;
    this.#group = group.concat(guests, this.#muted ?? []);
    this.#pending = [];
  }

  #campaign(id: string): void {
    // A member ignores candidates while it hears from a leader, so first make the group forget its leaders.
    for (const member of this.#group) {
      const { inLease, leader } = this.#core(member);
      if (member === id || !inLease || this.#chance(0.1)) continue;
      const depose = this.scenario.config.checkQuorum ? `tick ${member} 20` : `restart ${member}`;
      this.#execute(leader === member ? depose : `report ${member} ${leader} gone`);
    }
    this.#execute(`campaign ${id}`);
  }

  #disturb(reigning: string): void {
    const id = this.#pick(this.#pick([[reigning], this.#group, this.#group, this.#ids]));
    const { unsaved, isDiskHeld, isBatching } = this.scenario.member(id);
    const kind = this.#pick(this.#disturbances);
    if (kind === 'replay') this.#replayOldMessages(id);
    else if (kind === 'batch') this.#execute(`batch ${id} ${isBatching ? 'end' : 'start'}`);
    else if (kind === 'disk') {
      this.#execute(`disk ${id} ${isDiskHeld ? this.#pick(['save', 'release']) : 'hold'}`);
    } else if (kind === 'restart') {
      const savedCount = this.#prng.below(unsaved.length + 1);
      this.#execute(`restart ${id}${this.#pick(['', ' power'])} saved=${savedCount}`);
    } else if (kind === 'tick') {
      const timer = this.#pick(['tick', 'tick', 'tick', 'wake', 'campaign']);
      this.#execute(`${timer} ${id}${timer === 'tick' ? this.#pick(['', ' 5', ' 10']) : ''}`);
    } else if (kind === 'compact') {
      for (const [member, { view, disk }] of this.scenario.members) {
        if (view.applied <= (disk.snapshot?.index ?? 0) || this.#chance(0.3)) continue;
        this.#execute(`compact ${member}${this.#chance(0.8) ? '' : ` keep=${view.applied}`}`);
      }
    } else {
      const leaders = this.#listLeaders();
      if (leaders.length > 0) this.#request(this.#pick(leaders), kind);
    }
  }

  /** Sends a request from a client, an operator or the transport to a member that believes that it leads. */
  #request(leader: string, kind: Disturbance): void {
    const [other, number] = [this.#pick(this.#ids), this.script.length];
    if (kind === 'propose') {
      this.#execute(`propose ${leader} v${number}${this.#pick(['', '', ' w', ' w x'])}`);
    } else if (kind === 'read') {
      const isForwarded = other !== leader && this.#core(other).leader === leader;
      this.#execute(`read ${leader} ${number}${isForwarded ? ` via=${other}` : ''}`);
    } else if (kind === 'change') {
      const isRemoval = this.#core(leader).voters.has(other) || this.#chance(0.2);
      const change = isRemoval ? 'remove' : this.#pick(['add', 'addLearner']);
      this.#execute(`change ${leader} ${change} ${other}`);
    } else if (kind === 'report') {
      const report = this.#pick(['unreachable', 'reachable', 'snapshot-sent', 'snapshot-failed']);
      this.#execute(`report ${leader} ${other} ${report}`);
    } else {
      this.#execute(`transfer ${leader} ${other}`);
      if (this.#chance(0.3)) this.#execute(`tick ${leader} 10`);
    }
  }

  /** Delivers a few delayed messages. Each kind is equally likely, so that heartbeats do not crowd out the rare kinds. */
  #replayOldMessages(id: string): void {
    if (!this.#disturbances.includes('replay')) return;
    // A message from a later term mostly just ends the situation that the run has built up.
    const termMax = this.#chance(0.8) ? this.#core(id).term : Infinity;
    const messages = this.scenario.queue.filter(({ to, term }) => to === id && term <= termMax);
    for (const sameKind of Map.groupBy(messages, ({ kind }) => kind).values()) {
      if (this.#chance(0.5)) this.#deliver(this.#pick(sameKind.slice(this.#pick([0, -2]))));
    }
  }

  /** Lets a member that holds back its effects continue. Returns false if it holds none. */
  #release(id: string): boolean {
    const { isBatching, unsaved } = this.scenario.member(id);
    const isSaving = unsaved.length > 0;
    if (isBatching) this.#execute(`batch ${id} end`);
    else if (isSaving) this.#execute(`disk ${id} ${this.#pick(['save', 'release'])}`);
    return isBatching || isSaving;
  }

  /** Names the message by counting from the newest of its kind, so that the step survives the removal of earlier steps. */
  #deliver(message: Message): void {
    const { from, to, kind } = message;
    const { queue } = this.scenario;
    const newer = queue
      .slice(queue.lastIndexOf(message) + 1)
      .filter((other) => other.from === from && other.to === to && other.kind === kind);
    const isKept = this.#chance(this.#rates.duplicate);
    if (!isKept || this.#chance(0.8)) this.#pending = this.#pending.filter((m) => m !== message);
    const flags = `${isKept ? ' keep' : ''}${newer.length > 0 ? ` skip=${newer.length}` : ''}`;
    this.#execute(`deliver ${from} ${to} ${kind} last${flags}`, isKept ? 0 : 1);
  }

  /** `removedCount` is the number of messages that the step takes out of the network. */
  #execute(line: string, removedCount = 0): void {
    const oldCount = this.scenario.queue.length - removedCount;
    this.script.push(line);
    runCommand(this.scenario, line, false);
    for (const message of this.scenario.queue.slice(oldCount)) {
      const isInGroup = this.#group.includes(message.from) && this.#group.includes(message.to);
      if (isInGroup && message.from !== this.#muted) this.#pending.push(message);
    }
  }

  #listLeaders(): readonly string[] {
    return this.#ids.filter((id) => this.#core(id).role === 'leader');
  }

  #core(id: string): RaftNode {
    return this.scenario.member(id).core;
  }

  #chance(probability: number): boolean {
    return this.#prng.next() < probability;
  }

  #pick<T>(values: readonly T[]): T {
    return values[this.#prng.below(values.length)] as T;
  }
}
