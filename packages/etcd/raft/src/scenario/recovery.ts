// Checks liveness in a scenario: ends all faults, and runs the cluster until it has recovered.
import { Violation } from '../testing/index.js';
import type { Scenario } from './scenario.js';

/** Throws a `Violation` unless a leader commits a new entry on all members, and all reads finish. */
export function expectRecovery(scenario: Scenario): undefined {
  const ids = [...scenario.disks.keys()];
  scenario.recorder?.begin(undefined, 'all faults end, and the messages in flight are lost');
  scenario.cuts.clear();
  scenario.queue = [];
  for (const id of ids) {
    if (!scenario.members.has(id)) scenario.start(id);
    scenario.input(id, undefined, (member) => {
      member.isDiskHeld = member.isBatching = false;
      scenario.save(member);
      for (const peer of ids) member.core.reportSnapshot(peer, false);
    });
  }
  // All election timeouts are equal, so the members take turns at having a faster clock.
  const turnTicks = 3 * scenario.config.electionTicks;
  let hasProposed = false;
  let problem: string | undefined;
  for (let round = 0; round < 4 * ids.length * turnTicks; round += 1) {
    const fastMember = ids[Math.floor(round / turnTicks) % ids.length] ?? [];
    for (const id of ids.concat(fastMember)) {
      scenario.input(id, undefined, ({ core, wakeToken }) => {
        core.tick();
        if (wakeToken !== undefined) core.wake(wakeToken);
        hasProposed ||= core.propose(new Uint8Array(0)).ok;
      });
      scenario.run();
    }
    problem = findProblem(scenario, hasProposed);
    if (problem === undefined) return;
  }
  // Shrinking from two voters to one deadlocks if the last voter loses entries that it had sent to
  // the removed one. The README lists this limit.
  const isKnownDeadlock = scenario.members.entries().some(([id, { core }]) => {
    const isRemoved = core.voters.size === 1 && !core.voters.has(id);
    const lastVoter = scenario.checker.leaders.get(core.lastTerm) ?? id;
    const isAhead = core.lastIndex > scenario.disk(lastVoter).lastIndex;
    return isRemoved && core.voters.has(lastVoter) && isAhead;
  });
  if (!isKnownDeadlock) throw new Violation('liveness', `the cluster does not recover: ${problem}`);
}

function findProblem({ members }: Scenario, hasProposed: boolean): string | undefined {
  const leaders = [...members.values()].filter(({ core }) => core.role === 'leader');
  const leader = leaders.sort((a, b) => b.core.term - a.core.term)[0];
  if (leader === undefined) return 'there is no leader';
  const { voters, learners, lastIndex } = leader.core;
  if (!voters.has(leader.view.id) || !hasProposed) return 'the leader accepts no proposals';
  for (const [id, { view, reads }] of members) {
    if (reads.size > 0) return `a read on ${id} never finishes`;
    const isBehind = (voters.has(id) || learners.has(id)) && view.applied !== lastIndex;
    if (isBehind) return `${id} has applied ${view.applied} of ${lastIndex} entries`;
  }
  return undefined;
}
