// Tests the production architecture with a container network. A container on one worker must reach
// a web service on another worker, both before and after all nodes are upgraded to a different
// image.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { poll, systemClock } from '@corral/kit';
import { describe, expect, it, onTestFinished } from 'vitest';
import { docker } from '../../support/on-engine.js';
import { World, runtimes } from '../../support/world.js';

const folder = join(import.meta.dirname, '../../../examples/production');
const textOf = (file: string): string => readFileSync(join(folder, file), 'utf8');

/**
 * Creates a copy of a container's image that differs only by a label. The copy is removed when the
 * test finishes.
 */
function otherImage(container: string): string {
  const image = `corral/node:e2e-${process.pid}`;
  const made = docker('create', docker('inspect', '-f', '{{.Image}}', container));
  docker('commit', '--change', `LABEL e2e=${process.pid}`, made, image);
  docker('rm', made);
  onTestFinished(() => void docker('rmi', image));
  return image;
}

describe.runIf(runtimes.includes('docker'))(
  'the production architecture on the Docker runtime',
  () => {
    it('serves containers on other workers before and after an upgrade', async () => {
      const worker = { file: 'worker.yaml', text: textOf('worker.yaml') };
      // One central node is enough, because other tests cover the loss of one of three members.
      const wanted = { runtime: 'docker', preset: 'production', central: 1 } as const;
      await using world = await World.boot({ ...wanted, cloudConfigs: { worker } });
      const fleet = world.cluster.fleet();
      const answerTo = async (visitor: string): Promise<string | undefined> => {
        const { stdout } = await world.run(visitor, ['docker', 'logs', '--tail', '1', 'visitor']);
        return stdout.includes('says') ? stdout : undefined;
      };
      const answer = (when: string): Promise<string> =>
        poll(async () => answerTo((await fleet.nodeOf('visitor')) ?? '').catch(() => undefined), {
          clock: systemClock,
          what: `a greeting ${when} the upgrade`,
          timeoutMs: 120_000,
        });
      const fromWorker = /^10\.1\.\d+\.\d+ says hello from w[12]\n$/;

      for (const unit of ['hello', 'visitor']) await fleet.start(unit, textOf(`${unit}.service`));
      expect(await answer('before')).toMatch(fromWorker);
      const [node] = (await world.cluster.status()).nodes;
      await world.cluster.upgrade({ to: otherImage(node?.container ?? '') });

      expect(await answer('after')).toMatch(fromWorker);
    }, 400_000);
  },
);
