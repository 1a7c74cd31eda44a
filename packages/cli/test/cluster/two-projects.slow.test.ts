// Two projects and a default cluster go through a working cycle side by side.
import { existsSync, mkdirSync, realpathSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Cluster } from '@corral/cluster';
import { hasDocker, withNodeImage } from '@corral/cluster/testing';
import { expect, it, onTestFinished } from 'vitest';
import { createTempHome, runInProcess } from '../run-cli.js';

const runtimes = (await hasDocker()) ? ['process', 'docker'] : ['process'];

it.each(runtimes)(
  withNodeImage("a project's commands touch no other cluster of %s nodes"),
  { timeout: 600_000 },
  async (runtime) => {
    const root = realpathSync(createTempHome(onTestFinished));
    const at = (...path: string[]): string => join(root, ...path);
    const home = at('home');
    const corral = async (dir: string, line: string, ...args: string[]): Promise<string> => {
      const environment = { CORRAL_RUNTIME: runtime };
      const result = await runInProcess([...line.split(' '), ...args], {
        home,
        cwd: at(dir),
        environment,
      });
      expect(result.code, `${line} in ${dir}: ${result.stderr}`).toBe(0);
      return result.stdout.trim();
    };
    onTestFinished(async () => {
      await corral('.', 'down --all');
    }, 120_000);
    const build = (dir: string, version: string): void => {
      rmSync(at(dir, 'app'), { recursive: true, force: true });
      mkdirSync(at(dir, 'app'), { recursive: true });
      writeFileSync(at(dir, 'app/version'), version);
    };
    const configure = (name: string, extra = ''): void =>
      writeFileSync(
        at(name, 'corral.yaml'),
        `name: ${name}\ncentral: 1\nworkers: 0\nmount: [./app:/opt/app]\n${extra}`,
      );
    const readOwner = (dir: string) => corral(dir, 'etcdctl get owner --print-value-only');
    // A restart would raise the Raft term in the response's header, and a write its revision.
    const snapshot = async (dir: string, name: string) => ({
      response: await corral(dir, 'etcdctl get owner -w json'),
      plan: Cluster.attach(home, name).plan,
    });
    const snapshotOthers = async () => [
      await snapshot('blog', 'blog'),
      await snapshot('.', 'default'),
    ];

    await corral('.', 'up --central 1 --workers 0');
    await corral('.', 'etcdctl put owner default');
    for (const name of ['shop', 'blog']) {
      build(name, 'v1');
      configure(name);
      await corral(name, 'up');
      await corral(`${name}/app`, 'etcdctl put owner', name);
    }
    expect(await Promise.all(['.', 'shop', 'blog'].map(readOwner))).toEqual([
      'default',
      'shop',
      'blog',
    ]);
    const others = await snapshotOthers();

    configure('shop', 'set: { max-txn-ops: 64 }');
    expect(await corral('shop', 'up')).toContain('Reconfigured');
    build('shop', 'v2');
    await corral('shop', 'up');
    expect(await corral('shop', 'exec n1 -- cat /opt/app/version')).toBe('v2');
    await corral('shop', 'reset');
    expect(await readOwner('shop')).toBe('');

    await corral('shop', 'etcdctl put owner kept');
    const nodeFile = runtime === 'docker' ? '/usr/local/note' : '/etc/note';
    await corral('shop', 'exec n1 -- sh -c', `echo note >${nodeFile}`);
    await corral('shop', 'stop');
    // The cluster is stopped during the first rename, and runs during the second.
    for (const [from, to] of [
      ['shop', 'store'],
      ['store', 'market'],
    ] as const) {
      renameSync(at(from), at(to));
      for (const line of ['up --dry-run', 'up'])
        expect(await corral(to, line)).toContain(`change move from ${at(from)}`);
      expect(await readOwner(to)).toBe('kept');
      expect(await corral(to, 'exec n1 -- cat', nodeFile, '/opt/app/version')).toBe('note\nv2');
      expect(existsSync(at(from))).toBe(false);
    }

    await corral('market', 'down');
    expect(await corral('market', 'down --if-exists')).toBe('nothing to remove');
    expect(await snapshotOthers()).toEqual(others);
    await corral('blog', 'down');
    expect(await corral('blog', 'down --if-exists')).toBe('nothing to remove');
    expect(Cluster.list(home)).toEqual(['default']);
    expect(Cluster.attach(home, 'default').plan.bootDir).toBe(root);
  },
);
