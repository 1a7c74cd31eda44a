// Tests the guarantees that a check verifies on the members' own reports.
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { LeaderInvariants, monitorLeaders } from '../../src/check/leader-monitor.js';
import type { MemberReport } from '../../src/check/leader-monitor.js';

const leader = (name: string, term: number, lastIndex: number): MemberReport => ({
  name,
  role: 'leader',
  term,
  commit: 0,
  lastIndex,
});
const follower = (term: number, commit: number): MemberReport => ({
  name: 'n3',
  role: 'follower',
  term,
  commit,
  lastIndex: commit,
});

function findViolations(...polls: readonly (readonly MemberReport[])[]): readonly string[] {
  const invariants = new LeaderInvariants();
  return polls.flatMap((reports) => invariants.add(reports) ?? []);
}

it.each([5, 6])('reports a leader of term %i that lacks an entry committed in term 5', (term) => {
  expect(findViolations([follower(5, 100)], [follower(5, 90)], [leader('n2', term, 99)])).toEqual([
    `n2 was leader in term ${term} without all committed entries: its log ended at index 99, but index 100 had been committed`,
  ]);
});

it.each<[string, MemberReport[][]]>([
  ['a new leader with exactly the committed entries', [[follower(5, 100)], [leader('n2', 6, 100)]]],
  ['a deposed leader', [[follower(6, 100)], [leader('n2', 5, 50)]]],
  ['a follower that responded later in the same poll', [[follower(5, 100), leader('n2', 5, 99)]]],
  ['a lagging follower', [[follower(5, 100)], [follower(6, 50)]]],
  ['one leader for each term', [[leader('n1', 5, 1)], [leader('n1', 5, 1), leader('n2', 6, 1)]]],
  [
    'a release that reports no last index',
    [[follower(5, 100)], [{ name: 'n2', role: 'leader', term: 6, commit: 0 }]],
  ],
])('accepts %s', (_, polls) => {
  expect(findViolations(...polls)).toEqual([]);
});

it.each([
  [100, []],
  [101, ['n3 committed an entry of term 5 at index 101, where n1 had committed one of term 6']],
])(
  'compares the entries of an old term up to index %i with those of the next',
  (commit, violations) => {
    const report = (name: string, term: number, firstIndex: number, last: number) => [
      { ...follower(6, last), name, committedTerm: { term, firstIndex } },
    ];

    expect(
      findViolations(
        report('n1', 6, 101, 150),
        report('n1', 6, 140, 200),
        report('n3', 5, 80, commit),
      ),
    ).toEqual(violations);
  },
);

it('reports two leaders of one term, although another member does not respond', async () => {
  const server = createServer(({ url }, response) => {
    if (url === '/debug/member')
      response.end(JSON.stringify({ role: 'leader', term: 4, commit: 1, serves: true }));
    else response.destroy();
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => void server.close());
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const members = [
    { name: 'n1', url },
    { name: 'n2', url },
    { name: 'n3', url: `${url}/down` },
  ];

  const reason = await new Promise((resolve) => monitorLeaders(members, resolve));

  expect(reason).toBe('n1 and n2 were both leader in term 4');
});
