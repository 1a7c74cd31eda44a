// Simulated clients, which propose commands and request linearizable reads, mostly on the leader.
import type { Prng } from '@corral/kit';
import type { Member } from './member.js';
import type { Simulation } from './simulation.js';

export class Workload {
  readonly #sim: Simulation;
  readonly #prng: Prng;
  #lastId = 0;
  #isStopped = false;

  constructor(sim: Simulation) {
    this.#sim = sim;
    this.#prng = sim.prng.fork('workload');
  }

  start(): void {
    const { proposeEveryMs, readEveryMs } = this.#sim.options;
    this.#every(proposeEveryMs, () => this.#propose());
    this.#every(readEveryMs, () => this.#pickTarget()?.read(this.#nextId()));
  }

  /**
   * Replaces the regular workload with a liveness probe, which sends one command and one read at a
   * time until a command is acknowledged. Returns a function that reports whether that has
   * happened.
   */
  startLivenessProbe(): () => boolean {
    this.#isStopped = true;
    const proposalIds: number[] = [];
    const isDone = (): boolean => proposalIds.some((id) => this.#sim.isAcknowledged(id));
    const attempt = (): void => {
      if (isDone()) return;
      proposalIds.push(this.#propose());
      this.#sim.leader?.read(this.#nextId());
      this.#sim.schedule(this.#sim.now + 100, attempt);
    };
    attempt();
    return isDone;
  }

  #every(meanMs: number, run: () => void): void {
    const runNext = (): void => {
      if (this.#isStopped) return;
      run();
      this.#sim.schedule(this.#sim.now + meanMs * 2 * this.#prng.next(), runNext);
    };
    this.#sim.schedule(meanMs * this.#prng.next(), runNext);
  }

  #pickTarget(): Member | undefined {
    const { members } = this.#sim;
    // Several members may believe that they are the leader, and each of them has clients.
    const leaders = members.filter((member) => member.isLeader);
    if (this.#prng.next() < 0.8 && leaders.length > 0) {
      return leaders[this.#prng.below(leaders.length)];
    }
    return members[this.#prng.below(members.length)];
  }

  #propose(): number {
    const id = this.#nextId();
    const data = new Uint8Array(this.#sim.options.commandBytes);
    new DataView(data.buffer).setUint32(0, id);
    this.#pickTarget()?.propose(id, data);
    return id;
  }

  #nextId(): number {
    this.#lastId += 1;
    return this.#lastId;
  }
}
