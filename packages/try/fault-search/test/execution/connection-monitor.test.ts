// Tests what Corral does while none of the user's tests has connected to its etcd cluster yet.
import { describe, expect, it } from 'vitest';
import { getVerdict } from '../../src/index.js';
import type { TestEnvironment } from '../../src/index.js';
import type { Runner } from '../../src/runners/runner.js';
import { parseRun } from '../support/runs.js';
import {
  createTests,
  listExclusions,
  searchSuite,
  simulateRun,
  surviving,
} from '../support/simulated-search.js';
import { missingProjectDir } from '../support/missing-project.js';

type Scenario = {
  readonly isPortInUse?: boolean;
  /** Where the tests connect to. The test named `pure` is an exception: it sends no requests. */
  readonly target?: 'default-port' | 'variable' | 'elsewhere';
  readonly waitsForPort?: boolean;
  /** Whether the user has told Corral which address to listen on. */
  readonly hasAddress?: boolean;
  readonly isWholeCommand?: boolean;
};

function startSearch(scenario: Scenario) {
  const { isPortInUse, target = 'default-port', waitsForPort, hasAddress } = scenario;
  const runs: string[] = [];
  let [hasPort, requestCount, onListening] = [false, 0, () => {}];
  const environment: TestEnvironment = {
    usualPort: {
      number: 2379,
      isFree: () => Promise.resolve(!isPortInUse),
      take() {
        hasPort = !isPortInUse && !hasAddress;
        onListening();
        return Promise.resolve(hasPort);
      },
      releaseIfUnused: () => target !== 'default-port',
    },
    requestsSoFar: () => requestCount,
    async run(options) {
      const [test = 'command'] = options.invocation?.words ?? [];
      runs.push(test);
      if (waitsForPort && !hasPort) await new Promise<void>((resolve) => (onListening = resolve));
      const isReachable = target === 'default-port' ? hasPort : target === 'variable';
      const run = simulateRun({ requests: isReachable && test !== 'pure' ? 'Put a' : '' }, options);
      requestCount = run.seen.length;
      return run;
    },
  };
  const search = searchSuite(
    createTests('pure a b c d', () => surviving('')),
    {
      open: () => Promise.resolve(environment),
      jobs: 4,
      silenceMs: waitsForPort ? 1 : Infinity,
      ...(scenario.isWholeCommand && { suite: undefined }),
    },
  );
  return { runs, search };
}

it.each<Scenario>([{}, { isWholeCommand: true }, { waitsForPort: true }])(
  "listens on etcd's default port and runs serially when the tests connect there (%j)",
  async (scenario) => {
    const { result, progress } = await startSearch(scenario).search;

    expect(progress).toContain('now also listens on localhost:2379');
    expect(progress).not.toContain('in parallel');
    expect(getVerdict(result)).toBe('survived');
  },
);

it('runs jobs in parallel when the tests get the etcd address from an environment variable', async () => {
  const { progress } = await startSearch({ target: 'variable' }).search;

  expect(progress).toContain('jobs in parallel');
});

it.each<[Scenario, string]>([
  [{}, 'pure a b c d'],
  [{ isWholeCommand: true }, 'command'],
  [{ hasAddress: true }, 'pure a b c d'],
])(
  'runs each test once when no request arrives and another program is using the default etcd port (%j)',
  async (scenario, expectedRuns) => {
    const { runs, search } = startSearch({ ...scenario, isPortInUse: true });

    await expect(search).rejects.toThrow(/Port 2379 is in use.*embedded etcd/s);
    expect(runs.join(' ')).toBe(expectedRuns);
  },
);

it('continues when another program is using the default port but the tests connect elsewhere', async () => {
  const { result } = await startSearch({ isPortInUse: true, target: 'variable' }).search;

  expect(getVerdict(result)).toBe('survived');
});

it('suggests --port, --env and --kubernetes when the tests never connect to the cluster', async () => {
  await expect(startSearch({ target: 'elsewhere' }).search).rejects.toMatchObject({
    message: expect.stringContaining(
      'no request reached the cluster, and the tests pass',
    ) as string,
    remedies: ['--port', '--env', '--kubernetes'].map(
      (flag) => expect.stringContaining(flag) as string,
    ),
  });
});

it('reports the build error instead of connection advice when the tests do not compile', async () => {
  const start = () => ({
    invocation: { words: ['a'] },
    read: () => ({ status: 'failed' }) as const,
  });
  const runner: Runner = {
    name: 'compiled',
    recognizes: () => true,
    async list(_, context) {
      await context.compile({ words: ['cc'] });
      return [{ id: 'a', group: '', start }];
    },
  };
  const output = [{ at: 0, text: 'a.go:3: syntax error' }];
  const run = () => Promise.resolve(parseRun('', { code: 2, output }));
  const suite = { command: ['a'], cwd: missingProjectDir, env: {}, runner };

  const search = searchSuite({}, { open: () => Promise.resolve({ run }), suite });

  await expect(search).rejects.toMatchObject({
    message: 'the tests failed to build, so no fault was injected',
    remedies: ['correct the build errors, and run corral try again'],
    details: { log: ['a.go:3: syntax error'] },
  });
});

it('shows why the tests have skipped themselves, at once and in the final error', async () => {
  const lines = ['{"status":"skipped"}', 'SKIPPED [1] test_a.py:3: set STORE'];
  const overrides = { output: lines.map((text) => ({ at: 0, text })) };
  const tests = { a: () => ({ requests: '', overrides }), command: surviving('') };
  let progress = '';

  const search = searchSuite(tests, { say: (text) => void (progress += text) });

  await expect(search).rejects.toThrow('Tests were skipped with "set STORE".');
  expect(progress).toContain('a is skipped (set STORE)');
});

describe('a test that fails after its fixture has reached the cluster', () => {
  async function search(message: string, { canListen = true, needsPort = true } = {}) {
    let hasPort = false;
    const environment: TestEnvironment = {
      usualPort: {
        number: 2379,
        isFree: () => Promise.resolve(true),
        take: () => Promise.resolve((hasPort = canListen)),
        releaseIfUnused() {
          hasPort &&= needsPort;
          return !hasPort;
        },
      },
      run(options) {
        const fails = !(hasPort && needsPort) && options.invocation?.words[0] === 'a';
        const behavior = fails ? { requests: 'Delete all', failure: { message } } : {};
        return Promise.resolve(simulateRun({ requests: 'Put a', ...behavior }, options));
      },
    };
    const tests = createTests('a b', () => surviving(''));
    const { result, progress } = await searchSuite(tests, {
      open: () => Promise.resolve(environment),
    });
    return { exclusions: listExclusions(result), progress, hasPort };
  }

  it.each([
    '[Errno 111] Connection refused',
    '12:30:45 store.go:120: connection refused',
    'dial tcp 127.0.0.1:2379: connect: connection refused',
  ])('is repeated with the default port after "%s"', async (message) => {
    const { exclusions, progress } = await search(message);

    expect(exclusions).toEqual([]);
    expect(progress).toContain('a connection of a was refused, so the cluster now also listens');
  });

  it.each([
    'dial tcp [::1]:6379: connect: connection refused',
    'dial tcp redis:6379: connect: connection refused',
    'connect ECONNREFUSED 127.0.0.1:5432',
    'Error 111 connecting to localhost:6379. Connection refused.',
    'connection to server at "localhost" (::1), port 5432 failed: Connection refused',
  ])('does not get the default port after "%s"', async (message) => {
    expect((await search(message)).progress).not.toContain('also listens');
  });

  it('loses the default port again if its repetition did not use it', async () => {
    const { exclusions, hasPort, progress } = await search('Connection refused', {
      needsPort: false,
    });

    expect(exclusions).toEqual(['a fails-alone']);
    expect(hasPort).toBe(false);
    expect(progress.match(/also listens/g)).toHaveLength(1);
  });

  it('does not get the default port for another failure', async () => {
    expect((await search('wrong value')).exclusions).toEqual(['a fails-alone']);
  });

  it('gets advice once if Corral may not open the port by itself', async () => {
    const { progress } = await search('connect ECONNREFUSED 127.0.0.1:2379', { canListen: false });

    expect(progress.match(/a could not connect to port 2379.*add --port 2379/g)).toHaveLength(1);
  });
});
