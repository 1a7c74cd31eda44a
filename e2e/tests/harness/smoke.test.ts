// Smoke tests for Corral's two main use cases, using the commands that `npm ci` installed. A
// cluster must survive the loss of its leader, and `corral try` must find the fault that breaks an
// application.
import { execFile } from 'node:child_process';
import {
  cpSync,
  existsSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { defaultRuntime } from '@corral/cluster';
import { describe, expect, it } from 'vitest';
import { findRuntimeSkipReason } from '../../support/runtimes.js';

const repoRoot = join(import.meta.dirname, '../../..');
const binDir = join(repoRoot, 'node_modules/.bin');
type RunResult = { readonly code: number; readonly stdout: string; readonly stderr: string };

function createHome(onTestFinished: (cleanup: () => void) => void): string {
  const home = mkdtempSync(join(tmpdir(), 'corral-smoke-'));
  onTestFinished(() => rmSync(home, { recursive: true, force: true }));
  return home;
}

function run(home: string, program: string, ...args: readonly string[]): Promise<RunResult> {
  const env = {
    ...process.env,
    CORRAL_HOME: home,
    CORRAL_RUNTIME: defaultRuntime(),
    PATH: `${binDir}${delimiter}${process.env['PATH'] ?? ''}`,
  };
  return new Promise((resolve) => {
    execFile(program, args, { cwd: home, env }, (error, stdout, stderr) =>
      resolve({ code: error === null ? 0 : Number(error.code), stdout, stderr }),
    );
  });
}

type Status = {
  readonly state: string;
  readonly leader: string | null;
  readonly nodes: readonly { readonly role: string; readonly clientUrls: readonly string[] }[];
};

// These tests spend most of their time waiting, so they run concurrently.
describe.concurrent('the default cluster', () => {
  it('has all writes on every member after a leader failover', async ({ onTestFinished, skip }) => {
    const skipReason = await findRuntimeSkipReason(defaultRuntime());
    skip(skipReason !== undefined, skipReason);
    const home = createHome(onTestFinished);
    const corral = async (...args: string[]): Promise<string> => {
      const { code, stdout, stderr } = await run(home, 'corral', ...args);
      expect(code, `corral ${args.join(' ')}\n${stderr}`).toBe(0);
      return stdout;
    };
    onTestFinished(async () => {
      await run(home, 'corral', 'down', '--all');
    });
    const initialStatus = JSON.parse(await corral('up', '-o', 'json')) as Status;
    expect(initialStatus.state).toBe('healthy');

    await corral('etcdctl', 'put', 'before', 'with the first leader');
    await corral('fault', 'kill', 'leader');
    await corral('etcdctl', 'put', 'after', 'with the next leader');
    await corral('fault', 'heal', '--all');

    const { leader, nodes } = JSON.parse(await corral('status', '-o', 'json')) as Status;
    expect(leader).not.toBe(initialStatus.leader);
    const members = nodes.filter(({ role }) => role === 'central');
    expect(members).toHaveLength(3);
    for (const { clientUrls } of members) {
      const getArgs = ['--endpoints', clientUrls.join(','), 'get', '--print-value-only'];
      const reads = ['before', 'after'].map((key) => run(home, 'etcdctl', ...getArgs, key));
      expect((await Promise.all(reads)).map(({ stdout }) => stdout)).toEqual([
        'with the first leader\n',
        'with the next leader\n',
      ]);
    }

    // Whether or not this host allows namespaces, a command on a node must leave the host's /tmp alone.
    const hostDir = mkdtempSync('/tmp/corral-host-');
    onTestFinished(() => rmSync(hostDir, { recursive: true, force: true }));
    await run(home, 'corral', 'exec', 'n1', '--', 'rmdir', hostDir);
    expect(existsSync(hostDir)).toBe(true);
    expect(await corral('exec', 'n1', '--', 'etcdctl', 'set', '/tmp/key', 'value')).toBe('value\n');

    await corral('down');
    expect(JSON.parse(await corral('ls', '-o', 'json'))).toEqual([]);
  });
});

describe.concurrent('`corral try`', () => {
  async function tryJobsExample(home: string, shouldApplyFix: boolean): Promise<RunResult> {
    cpSync(join(repoRoot, 'examples/jobs/node'), home, { recursive: true });
    writeFileSync(join(home, 'package.json'), '{ "type": "module" }');
    symlinkSync(join(repoRoot, 'node_modules'), join(home, 'node_modules'));
    if (shouldApplyFix) {
      const original = readFileSync(join(home, 'jobs.js'));
      await run(home, 'git', 'apply', '-p0', 'fix.diff');
      expect(readFileSync(join(home, 'jobs.js'))).not.toEqual(original);
    }
    return run(
      home,
      'corral',
      'try',
      '-o',
      'json',
      '--time',
      '5m',
      '--',
      'node',
      '--test',
      'jobs.test.js',
    );
  }

  it('finds that the example service drops a job when a response is lost', async ({
    onTestFinished,
  }) => {
    const { code, stdout, stderr } = await tryJobsExample(createHome(onTestFinished), false);

    expect(code, stderr).toBe(9);
    const { findings } = JSON.parse(stdout) as { readonly findings: readonly { id: string }[] };
    expect(findings.map(({ id }) => id)).toEqual([
      'Txn: if jobs/0 exists: delete jobs/0#1=answer-lost',
    ]);
  });

  it('reports no findings once the example service is fixed', async ({ onTestFinished }) => {
    const { code, stdout, stderr } = await tryJobsExample(createHome(onTestFinished), true);

    expect(code, stderr).toBe(0);
    const { survived } = JSON.parse(stdout) as { readonly survived: readonly unknown[] };
    expect(survived.length).toBeGreaterThan(5);
  });
});
