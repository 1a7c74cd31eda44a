// Tests which faults a search tries, in which tests, and in what order.
import { describe, expect, it } from 'vitest';
import { getVerdict, renderFindings, toReportObject } from '../../src/index.js';
import { renderJunit } from '../support/runs.js';
import {
  buggyLock,
  createTests,
  refusePut,
  searchCommand,
  searchSuite,
  surviving,
} from '../support/simulated-search.js';
import type { SimulatedTest } from '../support/simulated-search.js';

const dropKind = (run: string): string => run.replace('#1=answer-lost', '');

it('injects faults into writes first, then reads, and finally once into the setup that all tests share', async () => {
  const tests = createTests('a b c', (key) => surviving(`Delete all\nGet ${key}\nPut ${key}`, 5));

  const { faultedRuns } = await searchSuite({ ...tests, idle: surviving('Delete all') });

  expect(faultedRuns.map(dropKind)).toEqual([
    'a: Put a',
    'b: Put b',
    'c: Put c',
    'a: Get a',
    'b: Get b',
    'c: Get c',
    'idle: Delete all',
  ]);
});

it('runs one test from each group before it runs a second test from any group', async () => {
  const { runs } = await searchSuite(createTests('x.1 x.2 y.1', () => surviving('Put a')));

  expect([...new Set(runs)].slice(0, 3)).toEqual(['x.1', 'y.1', 'x.2']);
});

it('starts with the fastest test when several tests send the same request', async () => {
  const tests = { slow: surviving('Put a', 900), quick: surviving('Put a', 10) };

  const { faultedRuns } = await searchSuite(tests);

  expect(faultedRuns.map(dropKind)).toEqual(['quick: Put a', 'slow: Put a']);
});

it('injects the fault in every test that sends the request', async () => {
  const others = createTests('a b c', () => surviving('Txn lock'));

  const { result } = await searchSuite({ ...others, d: buggyLock });

  expect(result.findings).toMatchObject([{ outcome: { shown: { test: 'd' } } }]);
});

it('injects a fault into a conditional write in every test, even when that write looks like shared setup', async () => {
  const createTest =
    (key: string): SimulatedTest =>
    ({ fault }) => {
      const hasBug = key === 'd' && fault?.name.startsWith('Txn') === true;
      const retry = hasBug ? 'Txn lock if free -> condition did not hold\n' : '';
      const requests = `Txn lock if free -> condition held\n${retry}Put ${key}`;
      return { requests, failure: hasBug ? {} : undefined };
    };

  const { result } = await searchSuite(createTests('a b c d', createTest));

  expect(result.findings).toMatchObject([{ outcome: { shown: { test: 'd' } } }]);
});

it('injects a fault into a shared setup request only once, even if each test puts its own name in the key', async () => {
  const tests = createTests('test_ant test_bee test_cat test_dog', (name) =>
    surviving(`Put ${name}/config\nPut ${name}/${name.slice(5)}-data`),
  );

  const { faultedRuns } = await searchSuite(tests);

  expect(faultedRuns.filter((run) => run.includes('-data'))).toHaveLength(4);
  expect(faultedRuns.filter((run) => run.includes('config'))).toHaveLength(1);
});

it('injects a fault into the first test before it runs the second one when the tests are slow', async () => {
  const { runs } = await searchSuite(
    createTests('a b c', (key) => surviving(`Put ${key}`, 30_000)),
  );

  expect(runs.slice(0, 3).map(dropKind)).toEqual(['a', 'a: Put a', 'b']);
});

describe('low-priority faults, whose requests resemble a request that was already tested', () => {
  const selection = { cases: [refusePut('a')], similar: [refusePut('b'), refusePut('c')] };

  it('are tried when there is time left', async () => {
    const { result } = await searchCommand(({ fault }) => fault?.name === 'Put c', selection);

    expect(result.findings).toMatchObject([{ outcome: { failure: refusePut('c') } }]);
  });

  it('are postponed with a note in the report while there are unfixed findings', async () => {
    const { result } = await searchCommand(({ fault }) => fault?.name === 'Put a', selection);

    expect(renderFindings(result, [])).toMatch(
      /2 faults not tried: .* once the findings are fixed/,
    );
  });

  it('are listed as not tried when the search ends early', async () => {
    const { result } = await searchCommand(({ fault, interrupt }) => {
      if (fault?.name === 'Put b') interrupt();
      return false;
    }, selection);

    expect(getVerdict(result)).toBe('survived');
    expect(renderFindings(result, [])).toContain('survived the 1 fault that was tried (out of 3)');
    expect(renderJunit(result)).toContain('tests="3" failures="0" skipped="2" errors="0"');
    expect(toReportObject(result, [])).toMatchObject({
      similar: ['Put b#1=refused', 'Put c#1=refused'],
    });
  });
});

describe('injecting the same fault twice in a row', () => {
  const retrying: SimulatedTest = ({ fault }) => ({ requests: 'Put a\n'.repeat(fault ? 2 : 1) });

  it.each<[string, SimulatedTest, number]>([
    ['is tried when the application retried successfully', retrying, 1],
    ['is not tried when the application did not retry', surviving('Put a'), 0],
    ['is not tried when a single fault already exposed a bug', buggyLock, 0],
  ])('%s', async (_, test, count) => {
    const { faultedRuns } = await searchSuite({ test });

    expect(faultedRuns.filter((run) => run.endsWith('=answer-lost-twice'))).toHaveLength(count);
  });
});

describe('a fault that makes a test hang for 20 s', () => {
  const hang = { code: 137, isHung: true, lengthMs: 20_000 };
  const hanging =
    (requests: string, name: string): SimulatedTest =>
    ({ fault }) => ({ requests, overrides: fault?.name === name ? hang : {} });

  it.each([
    [300_000, 'a a a b c'],
    [90_000, 'a a b c a'],
  ])('is repeated at once only for a third of a search of %i ms', async (timeMs, order) => {
    const command = hanging('Put a\nPut b\nPut c', 'Put a');

    const { faultedRuns, result } = await searchSuite({ command }, { timeMs });

    expect(faultedRuns.map((run) => dropKind(run).at(-1)).join(' ')).toBe(order);
    expect(result.findings).toHaveLength(1);
  });

  it('postpones the other faults that cause the same error at that request', async () => {
    const command = hanging('Put a\nGet b\nGet c', 'Put a');

    const { faultedRuns } = await searchSuite({ command }, { kinds: ['answer-lost', 'refused'] });

    expect(faultedRuns.at(-1)).toBe('command: Put a#1=refused');
  });

  it('postpones the other faults of that test', async () => {
    const tests = { x: hanging('Put a\nPut b', 'Put a'), y: surviving('Put c\nPut d\nPut e') };

    const { faultedRuns } = await searchSuite(tests);

    expect(dropKind(faultedRuns.at(-1) ?? '')).toBe('x: Put b');
  });
});
