import { expect, it } from 'vitest';
import {
  selectFaults,
  learnVocabulary,
  selectRaceFaults,
  selectSimilarFaults,
} from '../../src/index.js';
import type { EtcdRequestRecord, RequestType } from '../../src/index.js';
import { singleKeyRange } from '../../src/requests/key-ranges.js';

/** Builds the recorded requests of a run. Keys are written between backticks. */
function recordRun(
  ...requests: readonly (string | readonly [RequestType, string, number?])[]
): EtcdRequestRecord[] {
  return requests.map((request) => {
    const [sort, text, leases = 0] =
      typeof request === 'string' ? (['write', request] as const) : request;
    const parts = text.split('`');
    const name = parts.join('');
    return { at: 0, text: name, answer: 'taken', name, count: 1, sort, parts, leases, isV2: false };
  });
}

const selectedNames = (
  baseline: readonly EtcdRequestRecord[],
  runs: readonly (readonly EtcdRequestRecord[])[],
): readonly string[] => {
  const faults = selectFaults(baseline, learnVocabulary(runs));
  return faults.filter(({ kind }) => kind === 'answer-lost').map(({ name }) => name);
};

it('learns the key segments that occur in every run, and replaces the others with `*`', () => {
  const runs = ['f3a9', '77', 'b2'].map((suffix) => recordRun(`Put \`hosts/${suffix}/state\``));

  expect(learnVocabulary(runs)).toEqual({
    paths: ['hosts', 'hosts/*/state'],
    words: ['hosts', 'state'],
  });
  expect(selectedNames(runs[1]!, runs)).toEqual(['Put hosts/*/state']);
});

it('learns numeric key segments only if they are the same in all runs', () => {
  const sequentialRuns = [
    recordRun('Put `job/1`', 'Put `job/2`'),
    recordRun('Put `job/2`', 'Put `job/1`'),
  ];
  const randomRuns = [
    recordRun('Put `job/1`', 'Put `job/2`'),
    recordRun('Put `job/2`', 'Put `job/7`'),
  ];

  expect(learnVocabulary(sequentialRuns).paths).toEqual(['job', 'job/1', 'job/2']);
  expect(learnVocabulary(randomRuns).paths).toEqual(['job']);
});

it('keeps the stable words of a varying key segment in the request name', () => {
  const times = ['2026-12-21T10:05:03.123Z', '2026-12-21T10:05:04.001Z'];
  const runs = times.map((time, index) =>
    recordRun(`Put \`log/${time}\``, `Put \`web-${index}x/up\``),
  );

  expect(selectedNames(runs[0]!, runs)).toEqual(['Put log/*', 'Put web-*/up']);
});

it('selects one fault per kind and request class, most promising first', () => {
  const baseline = recordRun(
    ['read', 'Get `config/a`'],
    'Put `jobs/1`',
    'Put `jobs/2`',
    'Put `jobs/2`',
    ['write', 'LeaseGrant'],
    ['write', 'Put `hosts/{lease}`', 1],
    ['renewal', 'LeaseKeepAlive `{lease}`', 1],
    ['watch', 'Watch all below `hosts/`', 1],
    ['event', 'Watch all below `hosts/`: put `hosts/{lease}`', 1],
    ['read', 'Get `config/b`', 1],
  );

  const faults = selectFaults(baseline, learnVocabulary([baseline]));

  expect(faults.map(({ kind, name }) => `${kind}: ${name}`)).toEqual([
    'answer-lost: Get config/a',
    'answer-lost: Put jobs/2',
    'answer-lost: LeaseGrant',
    'answer-lost: Put hosts/{lease}',
    'refused: Put jobs/2',
    'refused: LeaseGrant',
    'refused: Put hosts/{lease}',
    'lease-expired: Put hosts/{lease}',
    'lease-expired: LeaseKeepAlive {lease}',
    'lease-expired: Get config/b',
    'watch-ended: Watch all below hosts/: put hosts/{lease}',
    'renewal-lost: LeaseKeepAlive {lease}',
    'watch-compacted: Watch all below hosts/: put hosts/{lease}',
    'leader-killed: Get config/a',
    'leader-killed: Put jobs/2',
    'leader-killed: Watch all below hosts/: put hosts/{lease}',
    'no-leader: Get config/a',
    'no-leader: Put jobs/2',
    'no-leader: Watch all below hosts/',
    'unavailable: Get config/a',
    'unavailable: Put jobs/2',
    'unavailable: Watch all below hosts/',
    'late-start: ',
  ]);
});

it('aims `killed-before` and `killed-after` faults at the first request from a killable process', () => {
  const [testPut, workerPut] = recordRun('Put `stock`', 'Put `stock`') as [
    EtcdRequestRecord,
    EtcdRequestRecord,
  ];
  const baseline = [testPut, { ...workerPut, isKillable: true }];

  expect(selectFaults(baseline, learnVocabulary([baseline])).slice(0, 2)).toEqual([
    { name: 'Put stock', count: 2, kind: 'killed-before' },
    { name: 'Put stock', count: 2, kind: 'killed-after' },
  ]);
});

it('aims faults at the second lease renewal if there is one', () => {
  const renewal = ['renewal', 'LeaseKeepAlive `{lease}`', 1] as const;
  const selectedCounts = (baseline: readonly EtcdRequestRecord[]): readonly number[] =>
    selectFaults(baseline, learnVocabulary([baseline])).flatMap(({ name, count }) =>
      name === '' ? [] : count,
    );

  expect(selectedCounts(recordRun(renewal))).toEqual([1, 1]);
  expect(selectedCounts(recordRun(renewal, renewal, renewal))).toEqual([2, 2]);
});

it('classifies requests by the key segment below their common root directory', () => {
  const baseline = recordRun(
    'Put `/shop/db/leader`',
    'Put `/shop/db/members/ann`',
    'Put `/shop/db/members/bob`',
    ['read', 'Get all below `/shop/db/`'],
    ['renewal', 'LeaseKeepAlive `{lease}`', 1],
  );
  const flatKeys = recordRun('Put `hosts/ann`', 'Put `hosts/bob`');

  expect(selectedNames(baseline, [baseline])).toEqual([
    'Put /shop/db/leader',
    'Put /shop/db/members/ann',
    'Get all below /shop/db/',
  ]);
  expect(selectedNames(flatKeys, [flatKeys])).toEqual(['Put hosts/ann']);
  const unrelatedKeys = recordRun('Put `/hosts/ann`', 'Put `hosts/bob/up`', 'Put `hosts/cid/up`');
  expect(selectedNames(unrelatedKeys, [unrelatedKeys])).toEqual([
    'Put /hosts/ann',
    'Put hosts/bob/up',
  ]);
});

it('`selectSimilarFaults` covers the requests that `selectFaults` skips, smallest class first', () => {
  const baseline = recordRun(
    'Put `jobs/1`',
    'Put `jobs/2`',
    'Put `jobs/3`',
    'Put `registry/health`',
    'Put `registry/configmaps/order`',
  );

  const similar = selectSimilarFaults(baseline, learnVocabulary([baseline]));

  expect(similar.map(({ kind, name }) => `${kind}: ${name}`)).toEqual([
    'answer-lost: Put registry/configmaps/order',
    'refused: Put registry/configmaps/order',
    'answer-lost: Put jobs/2',
    'answer-lost: Put jobs/3',
    'refused: Put jobs/2',
    'refused: Put jobs/3',
  ]);
});

it('selects an `overtaken` fault for each write or watch whose key is written later', () => {
  const jobs = { from: 'jobs/', to: 'jobs0' };
  const rows = [
    { text: 'Get `count`', sort: 'read', keys: [singleKeyRange('count')] },
    { text: 'Put `count`', sort: 'write', keys: [singleKeyRange('count')] },
    { text: 'Get `count`', sort: 'read', keys: [singleKeyRange('count')] },
    { text: 'Put `count`', sort: 'write', keys: [singleKeyRange('count')] },
    { text: 'Get all below `jobs/`', sort: 'read', keys: [jobs] },
    { text: 'Watch all below `jobs/`', sort: 'watch', keys: [jobs] },
    { text: 'Put `jobs/1`', sort: 'write', keys: [singleKeyRange('jobs/1')] },
    { text: 'Put `log`', sort: 'write', keys: [singleKeyRange('log')] },
    { text: 'Put `log`', sort: 'write', keys: [singleKeyRange('log')] },
  ] as const;
  const baseline = rows.map(({ text, sort, keys }, i): EtcdRequestRecord => {
    const [record] = recordRun([sort, text]);
    return { ...record!, at: i * 100, keys, wrote: sort === 'write' ? keys : [] };
  });

  expect(selectRaceFaults(baseline, learnVocabulary([baseline]))).toEqual([
    { name: 'Put count', count: 1, kind: 'overtaken', withinMs: 500 },
    { name: 'Watch all below jobs/', count: 1, kind: 'overtaken', withinMs: 400 },
  ]);
});

it('finds a race with a client that read the same key, or whose write got no response', () => {
  const [room10, room11] = [[singleKeyRange('rooms/10')], [singleKeyRange('rooms/11')]];
  const booking = (
    client: string,
    sort: RequestType,
    keys: typeof room10,
    answer = 'taken',
  ): EtcdRequestRecord => {
    const key = keys[0]!.from;
    const [record] = recordRun([sort, `${sort === 'read' ? 'Get' : 'Put'} \`${key}\``]);
    const wrote = sort === 'write' && answer !== '' ? keys : [];
    return { ...record!, client, keys, wrote, answer: answer === '' ? undefined : answer };
  };
  const ann = [booking('A', 'read', room10), booking('A', 'write', room10)];
  const bob = [booking('B', 'read', room10), booking('B', 'write', room11)];
  const raceNames = (...baseline: readonly EtcdRequestRecord[]): readonly string[] =>
    selectRaceFaults(baseline, learnVocabulary([baseline])).map(({ name }) => name);

  expect(raceNames(...ann, ...bob)).toEqual(['Put rooms/10']);
  expect(raceNames(...ann, booking('A', 'read', room10), booking('A', 'write', room11))).toEqual(
    [],
  );
  expect(raceNames(...ann, booking('B', 'write', room10, ''))).toEqual(['Put rooms/10']);
});

it("selects a race with another client's later read of the written key", () => {
  const keys = [singleKeyRange('owner')];
  const request = (text: string, client: string, connection: number, at = 0): EtcdRequestRecord => {
    const sort = text.startsWith('Get') ? 'read' : 'write';
    const [record] = recordRun([sort, text]);
    return { ...record!, at, client, connection, keys, wrote: sort === 'write' ? keys : [] };
  };
  const checkThenAct = [request('Get `owner`', 'A', 1), request('Put `owner`', 'A', 1)];
  const findRaces = (...baseline: readonly EtcdRequestRecord[]): unknown =>
    selectRaceFaults(baseline, learnVocabulary([baseline]));
  const race = { name: 'Put owner', count: 1, kind: 'overtaken', withinMs: 600, until: 'read' };

  expect(findRaces(...checkThenAct, request('Get `owner`', 'B', 2, 300))).toEqual([race]);
  // A new client can reuse the ID ('A') of a client that has disconnected.
  expect(findRaces(...checkThenAct, request('Get `owner`', 'A', 2, 300))).toEqual([race]);
  expect(findRaces(...checkThenAct, request('Get all below `o`', 'A', 2, 300))).toEqual([]);
  expect(findRaces(...checkThenAct, request('Get `owner`', 'A', 1, 300))).toEqual([]);
  expect(findRaces(...checkThenAct, request('Get `owner`', 'B', 2, 60_000))).toEqual([]);
  expect(findRaces(checkThenAct[1]!, request('Get `owner`', 'B', 2, 300))).toEqual([]);
});
