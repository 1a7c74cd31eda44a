// Tests that the event log describes elections in enough detail to spot a wrong vote.
import type { VoteRequest } from '@corral/raft';
import { expect, it } from 'vitest';
import { runSeed } from '../../src/index.js';
import { explainRejection } from '../../src/machine/election-log.js';
import { profile } from '../../src/options/profiles.js';

const voter = {
  term: 4,
  role: 'follower',
  leader: undefined,
  inLease: false,
  vote: undefined,
  lastIndex: 600,
  lastTerm: 4,
} as const;
const request: VoteRequest = {
  kind: 'voteRequest',
  from: 'a2',
  to: 'a1',
  term: 5,
  preVote: true,
  transfer: false,
  lastIndex: 600,
  lastTerm: 4,
};

it("logs each candidate's last entry, the votes and the winner", async () => {
  const lines: string[] = [];
  const change = profile('calm', { members: 3, spares: 0, failover: 'etcd' });

  await runSeed(2, { change, onStory: (line) => lines.push(line.replace(/^.* s {2}/, '')) });

  const logEnd = 'log ends at entry 3 of term 1';
  const [, winner = ''] = /^(\w+) leads in term 2$/m.exec(lines.join('\n')) ?? [];
  const followers = ['a1', 'a2', 'a3'].filter((id) => id !== winner);
  expect(lines).toContain(`${winner} starts a pre-vote in term 2: its ${logEnd}`);
  expect(lines).toContain(`${winner} campaigns in term 2: its ${logEnd}`);
  expect(
    followers.some((id) =>
      lines.includes(`${id} votes for ${winner} in term 2: its own ${logEnd}`),
    ),
  ).toBe(true);
});

it.each([
  ['it is in term 6', { term: 6 }, {}],
  ['it follows a3', { leader: 'a3', inLease: true }, { lastIndex: 1 }],
  ['it is the leader', { role: 'leader', leader: 'a1', inLease: true }, {}],
  ['its own log ends at entry 600 of term 4', { leader: 'a3' }, { lastIndex: 599 }],
  ['its own log ends at entry 600 of term 4', {}, { lastIndex: 900, lastTerm: 3 }],
  ['it has already voted for a3', { term: 5, vote: 'a3' }, {}],
  ['it follows a3', { term: 5, leader: 'a3' }, {}],
  ['it is waiting for another election to finish', {}, {}],
] as const)('explains a rejected vote with "%s"', (reason, voterState, requestFields) => {
  expect(explainRejection({ ...voter, ...voterState }, { ...request, ...requestFields })).toBe(
    reason,
  );
});
