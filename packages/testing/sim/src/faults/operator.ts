// Simulates the cluster's administrator, who bootstraps it and changes its membership. The operator
// adds voters and learners, promotes learners, removes members, and replaces broken ones.
import type { Prng } from '@corral/kit';
import { encodeChangeContext } from '@corral/kv-raft/parts';
import type { Member, MemberOutcome } from '@corral/kv-raft/parts';
import type { Entry } from '@corral/raft';
import type { RaftChecker } from '@corral/raft/testing';
import type { SimContext, Machine } from '../machine/machine.js';

const clusterId = 'c1';

export class Operator {
  readonly #sim: SimContext;
  readonly #checker: RaftChecker;
  #busy = false;
  /** The member IDs that have been started. An ID must not be reused with an empty disk. */
  readonly #startedIds = new Set<string>();

  constructor(sim: SimContext, checker: RaftChecker) {
    this.#sim = sim;
    this.#checker = checker;
  }

  boot(): void {
    const { machines, options } = this.#sim;
    const initialMachines = machines.slice(0, options.members);
    const seedPeers = initialMachines.map((machine, i) => ({
      id: `a${i + 1}`,
      peerUrls: [peerUrl(machine)],
    }));
    const entries = seedPeers.map(({ id, peerUrls }, i): Entry => {
      const context = encodeChangeContext({ peerUrls, session: 0, sequence: 0 });
      const change = { kind: 'add', node: id, context } as const;
      return { index: i + 1, term: 1, kind: 'membership', data: new Uint8Array(0), change };
    });
    this.#checker.booted(entries);
    const hardState = { term: 1, vote: undefined, commit: entries.length };
    for (const [i, machine] of initialMachines.entries()) {
      const id = `a${i + 1}`;
      const identity = { clusterId, memberId: id };
      machine.memberSpec = { id, initialState: { identity, hardState, entries }, seedPeers };
      this.#startedIds.add(id);
      machine.start();
    }
  }

  /**
   * Requests one random membership change. Returns false if a change is in progress, no member is
   * serving, or the change would be unsafe.
   */
  changeMembership(prng: Prng): boolean {
    const { machines } = this.#sim;
    const servingMachines = machines.filter(({ serving }) => serving);
    const via = servingMachines[prng.below(servingMachines.length)];
    const machine = machines[prng.below(machines.length)];
    if (via === undefined || machine === undefined || this.#busy) return false;
    const members = via.backend?.members() ?? [];
    const learner = members.find(({ isLearner }) => isLearner);
    const isVoter = machine.memberSpec?.id !== learner?.id;
    if (learner !== undefined && prng.next() < 0.5) this.#promote(learner, via);
    else if (machine.memberSpec === undefined) this.#add(machine, via, prng.next() < 0.5);
    // Never remove one of only two voters. The remaining voter might still need the vote of the
    // removed one, which would no longer take part (see raft's README).
    else if (!isVoter || members.filter(({ isLearner }) => !isLearner).length > 2) {
      this.#remove(machine, via);
    } else return false;
    return true;
  }

  #add(machine: Machine, via: Machine, asLearner = false): void {
    const urls = [peerUrl(machine)];
    const suffix = asLearner ? ' as a learner' : '';
    this.#sim.log(`request to ${via.host}: add ${machine.host}${suffix}`);
    this.#request(
      via,
      (backend) => (asLearner ? backend.addLearner(urls) : backend.addMember(urls)),
      (outcome) => {
        if (outcome?.ok !== true) return;
        if (asLearner) this.#sim.verdicts.count('learners added');
        this.#startMember(machine, outcome.member, via);
      },
    );
  }

  #promote({ id }: Member, via: Machine): void {
    this.#sim.log(`request to ${via.host}: promote ${id}`);
    this.#request(
      via,
      (backend) => backend.promoteMember(id),
      (outcome) => {
        if (outcome?.ok === true) this.#sim.verdicts.count('learners promoted');
      },
    );
  }

  #remove(machine: Machine, via: Machine): void {
    const id = machine.memberSpec?.id;
    if (id === undefined) return;
    this.#sim.log(`request to ${via.host}: remove ${machine.host}`);
    this.#request(
      via,
      (backend) => backend.removeMember(id),
      () => undefined,
    );
  }

  #startMember(machine: Machine, { id }: Pick<Member, 'id'>, via: Machine): void {
    const members = via.backend?.members() ?? [];
    if (machine.memberSpec !== undefined || this.#startedIds.has(id)) return;
    this.#startedIds.add(id);
    machine.memberSpec = {
      id,
      initialState: {
        identity: { clusterId, memberId: id },
        hardState: { term: 0, vote: undefined, commit: 0 },
        entries: [],
      },
      seedPeers: members
        .filter((member) => member.id !== id)
        .map((member) => ({ id: member.id, peerUrls: member.peerUrls })),
    };
    machine.start();
  }

  /**
   * Replaces members that cannot restart. Also starts members that were added to the cluster but
   * never started, because the response to the add request was lost.
   */
  repair(): void {
    const { machines } = this.#sim;
    const appliedIndex = (machine: Machine): number => machine.backend?.raft.appliedIndex ?? -1;
    const [mostCurrent] = [...machines].sort((a, b) => appliedIndex(b) - appliedIndex(a));
    const members = mostCurrent?.backend?.members();
    if (mostCurrent === undefined || members === undefined || this.#busy) return;
    for (const machine of machines) {
      if (!machine.needsReplacement) continue;
      if (members.some(({ id }) => id === machine.memberSpec?.id)) {
        this.#remove(machine, mostCurrent);
        return;
      }
      // A lagging member may not know of the broken member yet. Wait until it has caught up before
      // concluding that the removal is done.
      if (appliedIndex(mostCurrent) < this.#checker.committed.length - 1) return;
      machine.retire();
      this.#add(machine, mostCurrent);
      return;
    }
    for (const member of members) {
      const machine = machines.find((candidate) => member.peerUrls.includes(peerUrl(candidate)));
      if (machine !== undefined) this.#startMember(machine, member, mostCurrent);
    }
  }

  #request(
    via: Machine,
    send: (backend: NonNullable<Machine['backend']>) => Promise<MemberOutcome>,
    onOutcome: (outcome: MemberOutcome | undefined) => void,
  ): void {
    const { process, backend } = via;
    if (backend === undefined || process === undefined) return;
    this.#busy = true;
    let isFinished = false;
    const finish = (outcome: MemberOutcome | undefined): void => {
      if (isFinished) return;
      isFinished = true;
      removeDeathListener();
      this.#busy = false;
      onOutcome(outcome);
    };
    const removeDeathListener = process.onDeath(() => finish(undefined));
    process.after(
      0,
      () => void send(backend).then((outcome) => this.#sim.schedule(0, () => finish(outcome))),
    );
  }
}

function peerUrl({ host }: Machine): string {
  return `http://${host}:2380`;
}
