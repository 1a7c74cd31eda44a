// Tests `corral run`: the command's environment, planned faults, and the timeline that is printed
// after a failure.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Cluster } from '@corral/cluster';
import { readPlannedFault } from '../../src/commands/run/planned-fault.js';
import { wereFaultsInjected } from '../../src/commands/run/run.js';
import { runInProcess, createTempHome } from '../run-cli.js';
import type { RunResult } from '../run-cli.js';
import { renderTimeline } from '../../src/commands/run/timeline.js';
import type { ClusterEvent } from '@corral/cluster';

const home = createTempHome(afterAll);
const environment = { PATH: process.env['PATH'] ?? '' };
const corralCommand = `CORRAL_HOME=${home} ${join(import.meta.dirname, '../../bin/corral')}`;
const awaitPause = `until ${corralCommand} fault ls 2>&1 | grep -q pause; do :; done`;
const runSmall = ['run', '--central', '1'];

function corral(...args: readonly string[]): Promise<RunResult> {
  return runInProcess(args, { home, environment });
}

describe('corral run', () => {
  it("passes the command's output and exit code through, and removes the cluster", async () => {
    const script =
      'echo to out$CORRAL_ENV_NAME; echo to err >&2; curl -s "$CORRAL_URL/version"; exit 7';
    const { code, stdout, stderr } = await runInProcess([...runSmall, '--', 'sh', '-c', script], {
      home,
      // The command must not inherit the marker of `corral env`.
      environment: { ...environment, CORRAL_ENV_NAME: 'outer' },
    });

    expect(code).toBe(7);
    // There is no timeline, because the cluster had no events and the output is already on the screen.
    expect(stderr).toMatch(
      /^to err\n\ncorral: the command exited with 7 after \d\.\d s\nReproduce: corral run .*\n$/,
    );
    expect(stdout).toMatch(/^to out\n\{"etcdserver":/);
    expect(Cluster.list(home)).toEqual([]);
  });

  describe('when the command fails after a fault', () => {
    let result: RunResult;
    beforeAll(async () => {
      // The script exits when the store becomes unreachable, which only the fault causes.
      const script =
        'while curl -sfo /dev/null "$CORRAL_URL/v2/keys/"; do echo "has it"; sleep 0.05; done; echo "lost it"; exit 3';
      const fault = ['--fault', 'kill n1 @900ms'];
      result = await corral(...runSmall, ...fault, '--', 'sh', '-c', script);
    });

    it("returns the command's exit code", () => expect(result.code).toBe(3));

    it("prints the command's last lines interleaved with the cluster's events", () => {
      expect(result.stderr).toMatch(
        /command exited with 3 .*\n +…\n(?: +\d+\.\d\d s {2}\| has it\n)+ +\d+\.\d\d s {2}n1 was killed\n(?:.*(?:has it|…)\n)* +\d+\.\d\d s {2}\| lost it\n/,
      );
    });

    it('prints a command that reproduces the failure', () => {
      expect(result.stderr).toMatch(
        /Reproduce: corral run --central 1 --fault 'kill n1 @900ms' -- sh -c '/,
      );
    });
  });

  it('starts each repetition with an empty store and a random fault time', async () => {
    const script =
      'curl -sf "$CORRAL_URL/v2/keys/left" && exit 1; curl -s -XPUT "$CORRAL_URL/v2/keys/left" -dvalue=1; sleep 1';
    const options = ['--repeat', '3', '--seed', '5', '--fault', 'pause n1 --for 100ms'];
    const { code, stderr } = await corral(...runSmall, ...options, '--', 'sh', '-c', script);

    expect(stderr).toMatch(/the baseline run passed in .*; seed 5\n/);
    expect(stderr).toContain('passed 3 of 3\n');
    expect(code).toBe(0);
  });

  it('fails with E_FAULT_LATE if the command exits before any fault', async () => {
    const { code, stderr } = await corral(...runSmall, '--fault', 'kill n1 @1h', '--', 'true');

    expect(stderr).toMatch(
      /^E_FAULT_LATE \(11\) {2}the command passed, but exited after \d\.\d s, before/,
    );
    expect(stderr).toMatch(/fix +corral run --central 1 --fault 'kill n1' -- true {2}#/);
    expect(code).toBe(11);
  });

  it("does not wait for the command's background processes", async () => {
    const script = 'setsid sleep 300 & seq 30000';
    const { code, stdout } = await corral(...runSmall, '--', 'sh', '-c', script);

    expect([code, stdout.trimEnd().split('\n').at(-1)]).toEqual([0, '30000']);
  });

  it('fails with E_FAULT_LATE if the command exits between two planned faults', async () => {
    const faults = ['--fault', 'pause n1 --for 1h @0s', '--fault', 'kill n1 @2h'];
    const { code, stderr } = await corral(...runSmall, ...faults, '--', 'sh', '-c', awaitPause);

    expect(stderr).toMatch(/E_FAULT_LATE .* before the fault "kill n1" was injected/);
    expect(code).toBe(11);
  });

  it('passes if the command exits after its faults, but before a planned heal', async () => {
    const faults = ['--fault', 'pause n1 --for 1h @1s', '--fault', 'heal n1 @2h'];
    const script = `curl -s "$CORRAL_API_URL/status" >/dev/null; ${awaitPause}`;
    const { code, stderr } = await corral(...runSmall, ...faults, '--', 'sh', '-c', script);

    expect([code, stderr]).toEqual([0, '']);
  });

  it.each(['@0s', ''])(
    'fails if the command passes without using the cluster, with a fault at "%s"',
    async (time) => {
      const fault = ['--fault', `pause n1 --for 1h ${time}`];
      const script = time === '' ? 'true' : awaitPause;
      const { code, stderr } = await corral(...runSmall, ...fault, '--', 'sh', '-c', script);

      expect(stderr).toMatch(/E_FAILED .*the command passed, but no request reached the cluster/);
      expect(code).toBe(1);
    },
  );

  it('does not run the command if a fault is invalid', async () => {
    const result = await corral(...runSmall, '--fault', 'drop client:n1 @1s', '--', 'echo', 'ran');

    expect(result.stderr).toContain('corral: cannot inject the fault "drop client:n1"');
    expect([result.code, result.stdout]).toEqual([5, '']);
  });

  it.each([
    ['no-leader', "fix     --fault 'pause n1 --for 5s'  #"],
    ['partition n1 n2', "for example: --fault 'partition n1 /"],
  ])('words the advice about the fault %s as an option', async (fault, advice) => {
    expect((await corral(...runSmall, '--fault', fault, '--', 'true')).stderr).toContain(advice);
  });

  it('does not mistake a fault that the command injects for the planned one', async () => {
    const script = `${corralCommand} fault pause n1 --for 10ms`;

    expect(
      (await corral(...runSmall, '--fault', 'kill n1 @1h', '--', 'sh', '-c', script)).code,
    ).toBe(11);
  });

  it('does not count runs that finish before their fault', async () => {
    // The first two runs exit immediately. Later runs wait until the cluster reports a fault.
    const script =
      'echo >>runs; [ "$(wc -l <runs)" -lt 3 ] || until curl -s "$CORRAL_API_URL/status" | grep -q since; do :; done';
    const options = ['--repeat', '3', '--fault', 'kill n1 @1s'];
    const { code, stderr } = await corral(...runSmall, ...options, '--', 'sh', '-c', script);

    expect(stderr).toBe(
      'corral: passed 3 of 3; 2 more finished before their faults were injected, and did not count\n',
    );
    expect(readFileSync(join(home, 'runs'), 'utf8')).toHaveLength(5);
    expect(code).toBe(0);
  });

  it('lets the command inject its own faults with `corral fault`', async () => {
    const script = `${corralCommand} fault slow client --delay 1ms; ${corralCommand} fault kill leader --no-wait -o json`;
    const { code, stdout } = await corral(
      'run',
      '--set',
      'election-timeout=4000',
      '--',
      'sh',
      '-c',
      script,
    );

    expect(stdout).toContain('client -> n1,n2,n3 slowed: 1ms');
    expect(JSON.parse(stdout.slice(stdout.indexOf('{')))).toMatchObject({ leader: null });
    expect(code).toBe(0);
  });

  it("lets the host's etcdctl work with or without --endpoints", async () => {
    // Like etcdctl 3.6, this fake rejects a flag if the matching environment variable is also set,
    // and warns about `ETCDCTL_API`.
    const fakeEtcdctl =
      '#!/bin/sh\ncase "$1:${ETCDCTL_ENDPOINTS:+set}" in --endpoints*:set | put:) exit 1 ;; esac\n' +
      '[ -z "$ETCDCTL_API" ] || echo "unrecognized environment variable" >&2';
    mkdirSync(join(home, 'bin'));
    writeFileSync(join(home, 'bin/etcdctl'), fakeEtcdctl, { mode: 0o755 });
    const script = 'etcdctl --endpoints "$ETCD_ENDPOINTS" put a 1 && etcdctl put a 1';
    const PATH = `${join(home, 'bin')}:${environment.PATH}`;

    const { code, stderr } = await runInProcess([...runSmall, '--', 'sh', '-c', script], {
      home,
      environment: { PATH },
    });

    expect([code, stderr]).toEqual([0, '']);
  });

  it.each([
    [['--fault', 'kill leader 2s', '--', 'true'], 2, 'a time must start with @'],
    [['--', 'no-such-program'], 127, 'command not found: no-such-program'],
    [['--repeat', '0', '--', 'true'], 2, '--repeat 0: must be at least 1'],
    [
      ['--fault', 'kil leader', '--', 'true'],
      2,
      "--fault 'kil leader': unknown fault. Use one of kill, pause",
    ],
    [['--fault', 'kill leader @soon', '--', 'true'], 2, '@soon is not a valid time'],
  ])('rejects %j before booting a cluster', async (args, code, message) => {
    const result = await corral('run', ...args);

    expect(result.stderr).toContain(message);
    expect(result.code).toBe(code);
  });
});

describe('`corral fault --check`, with which corral run validates its faults,', () => {
  const checkHome = createTempHome(afterAll);
  const corralHere = (line: string) => runInProcess(line.split(' '), { home: checkHome });
  beforeAll(async () => {
    const { code, stderr } = await corralHere('up --central 1 --workers 0');
    expect(code, stderr).toBe(0);
  });
  afterAll(() => corralHere('down --if-exists'));

  it.each([
    ['kill n9', 3],
    ['partition n1 / n9', 3],
    ['slow client:n1', 2],
    ['pause n1 --for soon', 2],
  ])('rejects "%s"', async (fault, code) => {
    expect(await corralHere(`fault ${fault} --check`)).toMatchObject({ code });
  });
});

describe('the timeline of a failed run', () => {
  const outputLines = ['a', 'b', 'c', 'd', 'e', 'f'].map((text, i) => ({ at: i * 500, text }));
  const killed: ClusterEvent = {
    id: 1,
    at: 1_750,
    kind: 'fault',
    fault: 1,
    spec: { kind: 'kill', node: 'n1' },
  };

  it('includes the output lines around an event', () => {
    const lastLine = { at: 9_000, text: 'Traceback' };

    expect(
      renderTimeline({ startWallTime: 0, events: [killed], output: [...outputLines, lastLine] }),
    ).toBe(
      '        …\n   1.00 s  | c\n   1.50 s  | d\n   1.75 s  n1 was killed\n   2.00 s  | e\n   2.50 s  | f\n',
    );
  });

  it('includes the output at both the start and the end of a fault that takes a while to inject', () => {
    const output = 'abcdefghi'.split('').map((text, i) => ({ at: i * 100, text }));
    const timeline = renderTimeline({
      startWallTime: 0,
      events: [{ ...killed, at: 50, tookMs: 700 }],
      output,
    });

    expect(timeline.replaceAll(/^ +(\S+ s +)?/gm, '')).toBe(
      '| a\nn1 was killed\n| b\n| c\n…\n| g\n| h\n| i\n',
    );
  });

  it('is empty if the cluster had no events', () => {
    expect(renderTimeline({ startWallTime: 0, events: [], output: outputLines })).toBe('');
  });
});

it.each([
  [999, false],
  [1_000, true],
])(
  'in a run of %i ms, wereFaultsInjected returns %s for a fault that takes effect at 1000 ms',
  (durationMs, isInjected) => {
    const spec = { kind: 'stop', node: 'n1' } as const;
    const events = [{ id: 1, at: 200, tookMs: 800, kind: 'fault', fault: 1, spec } as const];
    const faults = [readPlannedFault('stop n1 @200ms')];
    const run = {
      startWallTime: 0,
      events,
      output: [],
      code: 0,
      faults,
      missedFaults: [],
      lastFaultWallTime: 200,
      faultExitCode: 0,
    };

    expect(wereFaultsInjected({ ...run, durationMs })).toBe(isInjected);
    // The event does not count for a later fault.
    expect(wereFaultsInjected({ ...run, durationMs, lastFaultWallTime: 1_001 })).toBe(false);
  },
);

describe('readPlannedFault', () => {
  it.each([
    ['kill leader @2s', ['kill', 'leader'], 2_000],
    ['pause leader --for 5s', ['pause', 'leader', '--for', '5s'], undefined],
    ['clock n1 n2 --offset -1h @1s', ['clock', 'n1', 'n2', '--offset', '-1h'], 1_000],
    ['partition n1 / n2,n3 @ 250ms', ['partition', 'n1', '/', 'n2,n3'], 250],
  ])('parses "%s"', (text, args, atMs) => expect(readPlannedFault(text)).toEqual({ args, atMs }));
});
