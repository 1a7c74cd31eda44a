// Tests the production preset with a container network. A container on one worker must reach a web
// service on another worker, both before and after all nodes are upgraded to a new image.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { useNodeImage } from '@corral/cluster/testing';
import { test } from 'corral/vitest';
import { describe, expect, onTestFinished } from 'vitest';
import { docker } from '../../support/docker.js';
import { canBoot } from '../../support/each-runtime.js';
import { pollNodes } from '../../support/helpers.js';

const exampleDir = join(import.meta.dirname, '../../../examples/production');
const readExample = (file: string): string => readFileSync(join(exampleDir, file), 'utf8');

/** The copy of the container's image differs only by a label, and is removed when the test finishes. */
function createRelabeledImage(container: string): string {
  // Corral takes any image in the repository corral/node for its own, so other tests could use one there.
  const image = `corral-test/production:${process.pid}`;
  const tempContainer = docker('create', docker('inspect', '-f', '{{.Image}}', container));
  docker('commit', '--change', `LABEL e2e=${process.pid}`, tempContainer, image);
  docker('rm', tempContainer);
  onTestFinished(() => void docker('rmi', image));
  return image;
}

const it = test.extend('spec', {
  runtime: 'docker',
  preset: 'production',
  // One central node is enough, because other tests cover the loss of one of three members.
  central: 1,
  workers: 2,
  failover: 'quick',
  cloudConfigs: { worker: { file: 'worker.yaml', text: readExample('worker.yaml') } },
});

describe.runIf(canBoot('docker'))('the production architecture on the Docker runtime', () => {
  useNodeImage();

  it('lets containers on different workers communicate before and after an upgrade', async ({
    cluster,
  }) => {
    const fleet = cluster.fleet();
    const readGreeting = async (visitorNode: string): Promise<string | undefined> => {
      const { stdout } = await cluster.exec(visitorNode, [
        'docker',
        'logs',
        '--tail',
        '1',
        'visitor',
      ]);
      return stdout.includes('says') ? stdout : undefined;
    };
    const waitForGreeting = (phase: string): Promise<string> =>
      pollNodes(
        `a greeting ${phase} the upgrade`,
        async () => readGreeting((await fleet.nodeOf('visitor')) ?? '').catch(() => undefined),
        120_000,
      );
    const greetingPattern = /^10\.1\.\d+\.\d+ says hello from w[12]\n$/;

    for (const unit of ['hello', 'visitor'])
      await fleet.start(unit, readExample(`${unit}.service`));
    expect(await waitForGreeting('before')).toMatch(greetingPattern);
    const [node] = (await cluster.status()).nodes;
    await cluster.upgrade({ to: createRelabeledImage(node?.container ?? '') });

    expect(await waitForGreeting('after')).toMatch(greetingPattern);
  }, 400_000);
});
