// Tests Corral's two main use cases with the commands that `npm ci` installed. A cluster survives
// the loss of its leader, and `corral try` finds the request whose failure breaks an application.
import { execFile } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { describe, expect, it } from 'vitest';

const top = join(import.meta.dirname, '../../..');
const bins = join(top, 'node_modules/.bin');
type Ran = { readonly code: number; readonly stdout: string; readonly stderr: string };

/** Creates a temporary directory that serves as both CORRAL_HOME and the working directory. */
function newHome(onTestFinished: (undo: () => void) => void): string {
  const home = mkdtempSync(join(tmpdir(), 'corral-main-job-'));
  onTestFinished(() => rmSync(home, { recursive: true, force: true }));
  return home;
}

function run(home: string, program: string, ...words: readonly string[]): Promise<Ran> {
  const env = {
    ...process.env,
    CORRAL_HOME: home,
    CORRAL_RUNTIME: 'process',
    PATH: `${bins}${delimiter}${process.env['PATH'] ?? ''}`,
  };
  return new Promise((resolve) => {
    execFile(program, words, { cwd: home, env }, (error, stdout, stderr) =>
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
  it('keeps writes from before and after a leader failure on every member', async ({
    onTestFinished,
  }) => {
    const home = newHome(onTestFinished);
    const corral = async (...words: string[]): Promise<string> => {
      const { code, stdout, stderr } = await run(home, 'corral', ...words);
      expect(code, `corral ${words.join(' ')}\n${stderr}`).toBe(0);
      return stdout;
    };
    onTestFinished(async () => {
      await run(home, 'corral', 'down', '--all');
    });
    const booted = JSON.parse(await corral('up', '-o', 'json')) as Status;
    expect(booted.state).toBe('healthy');

    await corral('etcdctl', 'put', 'before', 'with the first leader');
    await corral('fault', 'kill', 'leader');
    await corral('etcdctl', 'put', 'after', 'with the next leader');
    await corral('fault', 'heal', '--all');

    const { leader, nodes } = JSON.parse(await corral('status', '-o', 'json')) as Status;
    expect(leader).not.toBe(booted.leader);
    const members = nodes.filter(({ role }) => role === 'central');
    expect(members).toHaveLength(3);
    for (const { clientUrls } of members) {
      const get = ['--endpoints', clientUrls.join(','), 'get', '--print-value-only'];
      const values = ['before', 'after'].map((key) => run(home, 'etcdctl', ...get, key));
      expect((await Promise.all(values)).map(({ stdout }) => stdout)).toEqual([
        'with the first leader\n',
        'with the next leader\n',
      ]);
    }

    await corral('down');
    expect(JSON.parse(await corral('ls', '-o', 'json'))).toEqual([]);
  });
});

describe.concurrent('corral try', () => {
  /** Runs `corral try` on a copy of examples/jobs/node. With `isFixed`, applies the example's fix first. */
  async function tryService(home: string, isMended: boolean): Promise<Ran> {
    cpSync(join(top, 'examples/jobs/node'), home, { recursive: true });
    writeFileSync(join(home, 'package.json'), '{ "type": "module" }');
    symlinkSync(join(top, 'node_modules'), join(home, 'node_modules'));
    if (isMended) {
      const before = readFileSync(join(home, 'jobs.js'));
      await run(home, 'git', 'apply', '-p0', 'mended.diff');
      expect(readFileSync(join(home, 'jobs.js'))).not.toEqual(before);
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

  it('finds the request that loses a job when its response is lost', async ({ onTestFinished }) => {
    const { code, stdout, stderr } = await tryService(newHome(onTestFinished), false);

    expect(code, stderr).toBe(9);
    const { findings } = JSON.parse(stdout) as { readonly findings: readonly { id: string }[] };
    expect(findings.map(({ id }) => id)).toEqual([
      'Txn: if jobs/0 exists: delete jobs/0#1=answer-lost',
    ]);
  });

  it('reports no findings for the fixed service', async ({ onTestFinished }) => {
    const { code, stdout, stderr } = await tryService(newHome(onTestFinished), true);

    expect(code, stderr).toBe(0);
    const { survived } = JSON.parse(stdout) as { readonly survived: readonly unknown[] };
    expect(survived.length).toBeGreaterThan(5);
  });
});
