// Smoke tests for Corral's two main use cases, using the commands that `npm ci` installed. A
// cluster must survive the loss of its leader, and `corral try` must show that a fault breaks an
// application. try/jobs-example.nightly.test.ts runs the whole search for that fault.
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { defaultRuntime } from '@corral/cluster';
import { withNodeImage } from '@corral/cluster/testing';
import { describe, expect, it } from 'vitest';
import { createHome, run, tryJobsExample } from '../../support/installed-commands.js';
import { findRuntimeSkipReason } from '../../support/runtimes.js';

type Status = {
  readonly state: string;
  readonly nodes: readonly { readonly role: string; readonly clientUrls: readonly string[] }[];
};

// These tests spend most of their time waiting, so they run concurrently.
describe.concurrent('the default cluster', () => {
  it(
    withNodeImage('has all writes on every member after a leader failover', defaultRuntime()),
    async ({ onTestFinished, skip }) => {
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
      const killOutput = await corral('fault', 'kill', 'leader');
      await corral('etcdctl', 'put', 'after', 'with the next leader');
      await corral('fault', 'heal', '--all');

      // The leader was dead during the second write, so another member must have replaced it.
      expect(killOutput).toMatch(/killed n\d \(leader/);
      const { nodes } = JSON.parse(await corral('status', '-o', 'json')) as Status;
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
      expect(await corral('exec', 'n1', '--', 'etcdctl', 'set', '/tmp/key', 'value')).toBe(
        'value\n',
      );

      await corral('down');
      expect(JSON.parse(await corral('ls', '-o', 'json'))).toEqual([]);
    },
  );
});

describe.concurrent('`corral try`', () => {
  it('shows that the example service drops a job when a response is lost', async ({
    onTestFinished,
  }) => {
    const id = 'Txn: if jobs/0 exists: delete jobs/0#1=answer-lost';
    const home = createHome(onTestFinished);

    const { code, stdout, stderr } = await tryJobsExample(home, false, '--central=1', '--only', id);

    expect(code, stderr).toBe(9);
    expect(JSON.parse(stdout)).toMatchObject({ findings: [{ id }] });
  });

  it('shows that the fixed service survives the lost response', async ({ onTestFinished }) => {
    const id = 'Txn: if claims/jobs/0 does not exist: put claims/jobs/0#1=answer-lost';
    const home = createHome(onTestFinished);

    const { code, stdout, stderr } = await tryJobsExample(home, true, '--central=1', '--only', id);

    expect(code, stderr).toBe(0);
    expect(JSON.parse(stdout)).toMatchObject({ findings: [], survived: [{ id }] });
  });
});
