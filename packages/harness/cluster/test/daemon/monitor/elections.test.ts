// Tests how elections are reconstructed from the members' logs.
import { describe, expect, it } from 'vitest';
import { findElections, parseElectionLog } from '../../../src/daemon/monitor/elections.js';

const timestamp = (ms: number): number => Date.parse('2026-01-01T00:00:00Z') + ms;
const namesById = new Map([
  ['a1', 'n1'],
  ['b2', 'n2'],
]);
const findName = (id: string): string | undefined => namesById.get(id);

function logLine(ms: number, msg: string, fields: Readonly<Record<string, unknown>>): string {
  const time = new Date(timestamp(ms)).toISOString();
  return JSON.stringify({ time, level: 'info', msg, pkg: 'etcdserver', ...fields });
}

describe('elections in member logs', () => {
  it('reconstructs who lost the leader, campaigned, voted and won', () => {
    const n2 = parseElectionLog(
      'n2',
      [
        logLine(900, 'peer is gone', { peer: 'a1' }),
        logLine(1_000, 'lost leader', { term: 2, leader: 'a1' }),
        logLine(1_002, 'stands for election', { term: 3 }),
        logLine(1_009, 'leader elected', { term: 3, leader: 'b2', role: 'leader' }),
      ],
      findName,
    );
    // Writing a log line takes time, so n3's vote is timestamped after n2's win.
    const n3 = parseElectionLog(
      'n3',
      [
        logLine(1_010, 'votes', { term: 3, candidate: 'b2' }),
        logLine(1_011, 'leader elected', { term: 3, leader: 'b2', role: 'follower' }),
      ],
      findName,
    );

    expect(findElections([...n3, ...n2], { at: timestamp(0), leader: 'n1', term: 2 })).toEqual([
      {
        kind: 'election',
        at: timestamp(1_009),
        term: 3,
        leader: 'n2',
        before: 'n1',
        steps: [
          { at: timestamp(1_000), node: 'n2', did: 'lost-leader', about: 'n1' },
          { at: timestamp(1_002), node: 'n2', did: 'stood' },
          { at: timestamp(1_009), node: 'n2', did: 'won' },
          { at: timestamp(1_010), node: 'n3', did: 'voted', about: 'n2' },
        ],
      },
    ]);
  });

  it("infers a leader's election from its followers' logs when its own log is missing", () => {
    const followerLogLine = (
      ms: number,
      term: number,
      leader: string,
      leaderName: string,
    ): string => logLine(ms, 'leader elected', { term, leader, leaderName, role: 'follower' });
    const n2 = parseElectionLog(
      'n2',
      [
        followerLogLine(102, 2, 'd4', 'n4'),
        logLine(9_000, 'lost leader', { term: 2, leader: 'd4', leaderName: 'n4' }),
        logLine(9_002, 'stands for election', { term: 3 }),
        logLine(9_009, 'leader elected', { term: 3, leader: 'b2', role: 'leader' }),
      ],
      findName,
    );
    const n3 = parseElectionLog(
      'n3',
      [followerLogLine(101, 2, 'd4', 'n4'), followerLogLine(9_010, 3, 'b2', 'n2')],
      findName,
    );

    const noKnownLeader = { at: 0, leader: null, term: 0 };
    expect(findElections([...n2, ...n3], noKnownLeader)).toMatchObject([
      {
        at: timestamp(101),
        term: 2,
        leader: 'n4',
        before: null,
        steps: [{ node: 'n4', did: 'won' }],
      },
      { at: timestamp(9_009), term: 3, leader: 'n2', before: 'n4', steps: { length: 3 } },
    ]);
    // Elections before the given start time, such as those before a cluster restart, are ignored.
    expect(findElections([...n2, ...n3], { ...noKnownLeader, at: timestamp(5_000) })).toMatchObject(
      [{ leader: 'n2', before: null }],
    );
    // The winner's log may arrive later than the others. Until it does, the election is not reported.
    expect(findElections(n3, noKnownLeader)).toEqual([]);
  });

  it('omits "lost leader" log entries that are unrelated to the election', () => {
    const n2 = [
      logLine(1_000, 'lost leader', { term: 2, leader: 'a1' }),
      logLine(5_000, 'leader elected', { term: 2, leader: 'a1', role: 'follower' }),
      logLine(9_000, 'votes', { term: 3, candidate: 'c3' }),
    ];
    const n3 = [
      logLine(8_999, 'lost leader', { term: 2, leader: 'a1' }),
      logLine(9_005, 'leader elected', { term: 3, leader: 'c3', role: 'leader' }),
    ];
    // n4 is still partitioned from the others.
    const n4 = [logLine(2_000, 'lost leader', { term: 2, leader: 'a1' })];
    const allSteps = Object.entries({ n2, n3, n4 }).flatMap(([name, lines]) =>
      parseElectionLog(name, lines, findName),
    );

    const [election] = findElections(allSteps, { at: timestamp(0), leader: 'n1', term: 2 });
    expect(election?.steps.map(({ node, did }) => `${node} ${did}`)).toEqual([
      'n3 lost-leader',
      'n2 voted',
      'n3 won',
    ]);
  });

  it('keeps the first loss if a healed link delivers the heartbeats of a leader that has stepped down', () => {
    const lost = (ms: number) => logLine(ms, 'lost leader', { term: 2, leader: 'a1' });
    const lines = [
      lost(1_700),
      logLine(6_000, 'leader elected', { term: 2, leader: 'a1', role: 'follower' }),
      lost(6_010),
      logLine(7_000, 'leader elected', { term: 3, leader: 'b2', role: 'leader' }),
    ];
    const records = [
      ...parseElectionLog('n1', [lost(2_000)], findName),
      ...parseElectionLog('n2', lines, findName),
    ];

    const [election] = findElections(records, { at: timestamp(0), leader: 'n1', term: 2 });

    expect(election?.steps[0]).toMatchObject({ did: 'lost-leader', at: timestamp(1_700) });
  });

  it('parses the log format of etcd 3.4', () => {
    const etcdLogLine = (text: string): string => `2026-01-01 00:00:01.234567 I | raft: ${text}`;
    const steps = parseElectionLog(
      'n1',
      [
        etcdLogLine('a1 became candidate at term 3'),
        etcdLogLine(
          'a1 [logterm: 2, index: 9, vote: 0] cast MsgVote for b2 [logterm: 2, index: 9] at term 3',
        ),
        etcdLogLine('raft.node: a1 lost leader b2 at term 3'),
        etcdLogLine('raft.node: a1 elected leader b2 at term 3'),
        etcdLogLine('raft.node: a1 changed leader from b2 to c3 at term 3'),
        etcdLogLine('a1 became leader at term 3'),
        'an unrelated line',
      ],
      findName,
    );

    expect(steps.map(({ did, about, term }) => [did, about, term])).toEqual([
      ['stood', undefined, 3],
      ['voted', 'n2', 3],
      ['lost-leader', 'n2', 3],
      ['follows', 'n2', 3],
      ['follows', 'c3', 3],
      ['won', undefined, 3],
    ]);
    expect(steps[0]!.at).toBe(timestamp(1_234));
  });
});
