// Tests a copy into a container that has just exited, which is how a power loss begins.
import { buffer } from 'node:stream/consumers';
import { useNodeImage } from '@corral/cluster/testing';
import { connectEngine } from '@corral/images';
import { describe, expect, it, onTestFinished } from 'vitest';
import { canBoot } from '../../support/each-runtime.js';

const dirs = ['/opt', '/srv', '/mnt', '/media', '/home', '/root', '/usr', '/var'];

/** Uploads a file to each directory after a kill. Returns those that lack it after the next start. */
async function listLostUploads(): Promise<string[]> {
  const { docker } = await connectEngine(process.env);
  const container = await docker.createContainer({
    Image: 'corral/node:latest',
    Entrypoint: ['sleep', 'infinity'],
  });
  onTestFinished(() => container.remove({ force: true }));
  await container.start();
  const archive = await buffer(await container.getArchive({ path: '/etc/passwd' }));
  const lost: string[] = [];
  for (const path of dirs) {
    const killed = container.kill({ signal: 'SIGKILL' });
    while ((await container.inspect()).State.Running);
    await container.putArchive(archive, { path });
    await killed;
    await container.start();
    await container.infoArchive({ path: `${path}/passwd` }).catch(() => lost.push(path));
  }
  return lost;
}

describe.runIf(canBoot('docker'))('an upload right after a kill', { timeout: 300_000 }, () => {
  useNodeImage();

  it('reaches the container', async () => {
    // Several containers keep the engine busy, so that its cleanup after an exit is late.
    const results = await Promise.all([1, 2, 3].map(listLostUploads));

    expect(results).toEqual([[], [], []]);
  });
});
