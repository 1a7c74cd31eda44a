// Tests that a check's output and results have no secrets, and that each check has a results directory of its own.
// The cluster is a fake.
import { spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ClusterError } from '@corral/kit';
import { beforeEach, describe, expect, it, vi } from 'vitest';
import { createCheckRedactor } from '../../src/commands/check/redaction.js';
import { evaluateEtcdOutcome } from '../../src/commands/check/results.js';
import type { CheckFlags, CheckOutcome, CheckTarget } from '../../src/commands/check/target.js';
import { createContext, createTempHome, runInProcess } from '../run-cli.js';
import { emptyOutcome, writeAndRead } from './etcd-outcome.js';

const secret = 'made-up-7f3a';
let run: () => Promise<CheckOutcome>;
let home: string;

vi.mock('../../src/commands/check/corral-target.js', () => ({
  createCorralTarget: (): CheckTarget => ({ run }),
}));

beforeEach(({ onTestFinished }) => {
  home = createTempHome(onTestFinished);
});

const check = (...args: readonly string[]) =>
  runInProcess(['check', 'run', '--seed', '7', ...args], {
    home,
    environment: { DB_PASSWORD: secret },
  });
const read = (path: string): string => readFileSync(join(home, path), 'utf8');

function createOutcome(changes: Partial<typeof emptyOutcome> = {}): CheckOutcome {
  return evaluateEtcdOutcome({ ...emptyOutcome, histories: [writeAndRead('x')], ...changes }, 7);
}

describe('secrets', () => {
  it.each(['table', 'json'])('are in no file, and not in the %s output', async (format) => {
    const marks = [{ at: 0, until: 9, kind: 'fault', text: `used ${secret}` } as const];
    const outcome = createOutcome({
      histories: [{ ...writeAndRead('x'), marks }],
      violations: [`n1 logged: ${secret}`],
      reproduceCommand: `corral check run --nemesis './break ${secret}'`,
      replayCommand: `corral check run --nemesis './break ${secret}'`,
    });
    run = () => Promise.resolve(outcome);

    const { stdout, stderr } = await check('--out', 'out', '-o', format);

    const files = readdirSync(join(home, 'out')).map((name) => read(`out/${name}`));
    expect(stdout).toContain('n1 logged: (not shown)');
    expect([stdout, stderr, ...files].filter((text) => text.includes(secret))).toEqual([]);
  });

  it('are not in an error', async () => {
    const details = { log: [`got ${secret}`] };
    run = () => Promise.reject(new ClusterError('E_FAILED', `cannot use ${secret}`, { details }));

    expect((await check()).stderr).toContain('cannot use (not shown)\n  | got (not shown)\n');
  });

  it.each(['client', 'recoveryCommand', 'nemesis'])('are learned from the option %s', (option) => {
    const flags = { [option]: './run --password made-up-9' } as unknown as CheckFlags;

    const redactor = createCheckRedactor(flags, createContext({ home }).context);

    expect(redactor.redact('got made-up-9')).toBe('got (not shown)');
  });

  it('stay in the values that the checker reads', async () => {
    run = () => Promise.resolve(createOutcome({ histories: [writeAndRead(secret)] }));

    const { code, stdout } = await check('--out', 'out');

    expect(read('out/history.ndjson')).toContain(secret);
    expect(await runInProcess(['check', 'report', 'out'], { home })).toMatchObject({
      code,
      stdout,
    });
  });

  it('come back from variables in a replay, which names a variable that is unset', async () => {
    const replayCommand = `corral check run --probe 'http://me:pw@web/?a&b' --client 'echo '\\''${secret}'\\'' $HOME'`;
    run = () => Promise.resolve(createOutcome({ replayCommand }));
    mkdirSync(join(home, 'node_modules/.bin'), { recursive: true });
    writeFileSync(join(home, 'node_modules/.bin/corral'), '#!/bin/sh\nprintf "%s\\n" "$@"', {
      mode: 0o755,
    });
    const replay = (variables: object) =>
      spawnSync(join(home, 'out/repro.sh'), {
        env: { PATH: process.env['PATH'], DB_PASSWORD: secret, ...variables },
        encoding: 'utf8',
      });

    await check('--out', 'out');

    expect(read('out/repro.sh')).not.toMatch(/:pw@|made-up/);
    expect(replay({}).stderr).toMatch(/CORRAL_SECRET_1: set it to the secret in --probe/);
    expect(replay({ CORRAL_SECRET_1: 'pw' }).stdout).toContain(
      `--probe\nhttp://me:pw@web/?a&b\n--client\necho '${secret}' $HOME\n`,
    );
  });
});

describe('the results directory', () => {
  /** Runs a second check while the first is running. */
  async function checkTwice(...args: readonly string[]) {
    let second: Awaited<ReturnType<typeof check>> | undefined;
    run = async () => {
      run = () => Promise.resolve(createOutcome());
      second = await check(...args);
      return createOutcome({ violations: ['the first failed'] });
    };
    await check(...args);
    return second;
  }

  it('gets a suffix if a running check has the same seed', async () => {
    await checkTwice();

    expect(read('corral-check-7/history.ndjson')).toContain('the first failed');
    expect(read('corral-check-7-2/history.ndjson')).not.toContain('the first failed');
  });

  it('is refused while another check uses it, and when it has results', async () => {
    mkdirSync(join(home, 'out'));

    expect((await checkTwice('--out', 'out'))?.stderr).toContain('in use by another corral');
    expect((await check('--out', 'out')).stderr).toContain('is not empty');
    expect(read('out/history.ndjson')).toContain('the first failed');
  });

  it('is left as it was by a check that cannot start', async () => {
    run = () => Promise.reject(new ClusterError('E_FAILED', 'no cluster'));
    mkdirSync(join(home, 'mine'));

    for (const out of ['mine', 'new/out']) await check('--out', out);

    expect(readdirSync(join(home, 'mine'))).toEqual([]);
    expect(statSync(join(home, 'new'), { throwIfNoEntry: false })).toBeUndefined();
  });
});
