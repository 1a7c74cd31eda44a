// A temporary cluster belongs to the command that booted it. Other commands use it only by name.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Cluster } from '@corral/cluster';
import { identifyProcess } from '@corral/kit';
import { describe, expect, it, onTestFinished } from 'vitest';
import { createTempHome, runInProcess } from '../run-cli.js';

const cloudConfig = { file: 'own.yaml', text: '#cloud-config\n' };
const node = {
  name: 'n1',
  hostname: 'n1',
  role: 'central',
  number: 1,
  address: '127.7.0.1',
  cloudConfig,
};
const nodes = [{ ...node, environment: {}, store: {} }];

/** Creates stopped clusters. This process owns the `temporary` ones. */
function createClusters(clusters: { readonly own?: string[]; readonly temporary: string[] }) {
  const home = createTempHome(onTestFinished);
  const { own = [], temporary } = clusters;
  for (const name of [...own, ...temporary]) {
    const dir = join(home, 'clusters', name);
    mkdirSync(dir, { recursive: true });
    writeFileSync(
      join(dir, 'plan.json'),
      JSON.stringify({ schema: 1, name, number: 7, size: 1, nodes }),
    );
    if (temporary.includes(name))
      writeFileSync(join(dir, 'owner.json'), JSON.stringify(identifyProcess(process.pid)));
  }
  const corral = (line: string, environment: Record<string, string> = {}) =>
    runInProcess(line.split(' '), { home, environment });
  return { home, corral };
}

describe('a temporary cluster', () => {
  it.each(['status', 'fault kill leader', 'open', 'down', 'stop', 'reset', 'env', 'node rm n1'])(
    'is neither selected nor suggested by `corral %s`',
    async (line) => {
      const { home, corral } = createClusters({ temporary: ['run-abc'] });

      const { code, stderr } = await corral(line);

      expect(stderr).toContain('no cluster "default"; existing clusters: run-abc (temporary)');
      expect(stderr).not.toMatch(/corral .*run-abc/);
      expect(code).toBe(3);
      expect(Cluster.list(home)).toEqual(['run-abc']);
    },
  );

  it.each(['stop n1', 'status run-abd'])('is not suggested for `corral %s`', async (line) => {
    const { corral } = createClusters({ temporary: ['run-abc'] });

    expect((await corral(line)).stderr).not.toMatch(/corral .*run-abc/);
  });

  it.each(['status', 'down', 'up --recreate --dry-run'])(
    'is not selected by `corral %s` even if its name is "default"',
    async (line) => {
      const { corral } = createClusters({ temporary: ['default'] });

      const { code, stderr } = await corral(line);

      expect(stderr).toContain('"default" is a temporary cluster');
      expect(code).not.toBe(0);
    },
  );

  it('does not make the only other cluster ambiguous', async () => {
    const { home, corral } = createClusters({ own: ['mine'], temporary: ['run-abc'] });

    expect((await corral('status')).stderr).toBe('cluster "mine" (the only one)\n');
    expect((await corral('down')).code).toBe(0);
    expect(Cluster.list(home)).toEqual(['run-abc']);
  });

  it('does not keep `corral check run` from booting its own cluster', async () => {
    const { corral } = createClusters({ temporary: ['run-abc'] });

    // The check rejects this size just before it would boot.
    const { stderr } = await corral('check run --central 1');

    expect(stderr).toContain('the new cluster would have 1 central node');
  });

  it('is selected by its name, and by the CORRAL_NAME that its command inherits', async () => {
    const { corral } = createClusters({ own: ['default'], temporary: ['run-abc'] });

    expect((await corral('status -n run-abc')).stdout).toMatch(/^STOPPED +run-abc/);
    expect((await corral('status', { CORRAL_NAME: 'run-abc' })).stdout).toMatch(
      /^STOPPED +run-abc/,
    );
  });

  it('is marked in `corral ls -o json`', async () => {
    const { corral } = createClusters({ own: ['mine'], temporary: ['run-abc'] });

    const clusters = JSON.parse((await corral('ls -o json')).stdout) as { temporary?: true }[];

    expect(clusters.map(({ temporary }) => temporary)).toEqual([undefined, true]);
  });
});
