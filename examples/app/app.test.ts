// Boots the cluster of corral.yaml, and kills the machine that runs the web service.
//
//     npx vitest run examples/app
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, test } from 'corral/vitest';
import { vi } from 'vitest';

const hasDocker = spawnSync('docker', ['version']).status === 0;

test.override('spec', {
  config: join(import.meta.dirname, 'corral.yaml'),
  runtime: hasDocker ? 'docker' : 'process',
  // Use a free host port, because `corral up` may be using 8080.
  publish: ['w1=8000'],
});

test(
  'the service comes back with its data after its machine is killed',
  { timeout: 180_000 },
  async ({ cluster }) => {
    const { publishedPorts = [] } = await cluster.status();
    const url = `http://127.0.0.1:${publishedPorts[0]?.hostPort}/`;
    const countVisit = async (): Promise<number> => {
      const page = await (await fetch(url)).text();
      expect(page).toContain('Visits');
      return Number(/Visits: (\d+)/.exec(page)?.[1]);
    };
    const visitsBefore = await vi.waitFor(countVisit, { timeout: 60_000 });

    await cluster.kill('w1');
    await expect(fetch(url)).rejects.toThrow('fetch failed');
    await cluster.heal();

    expect(await vi.waitFor(countVisit, { timeout: 60_000 })).toBeGreaterThan(visitsBefore);
  },
);
