// Builds images on the imitated Mac, from a local base image, and runs them.
import { useImageLock } from '@corral/cluster/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import {
  baseImageSkipReason,
  provideBaseImage,
  useBaseImage,
} from '../../../support/base-image.js';
import { docker } from '../../../support/docker.js';
import { imitationSkipReason, runOnMacOs } from '../../../support/macos/index.js';

describe.skipIf(imitationSkipReason ?? baseImageSkipReason)(
  'images that are built on macOS',
  () => {
    useImageLock();
    useBaseImage();

    it("boot a node with the base image's Node, and without the host's code caches", async () => {
      const { code, stdout, stderr } = await runOnMacOs(`
      corral up --central 1 --workers 0 >&2
      corral exec n1 -- readlink /usr/bin/node
      corral exec n1 -- find /usr/lib/corral -name '*.compiled'
      corral exec n1 -- systemctl --failed --no-legend
      corral exec n1 -- docker info --format '{{.OSType}}'
      corral exec n1 -- etcdctl set /a stored`);

      expect(code, stderr).toBe(0);
      expect(stdout).toBe('/usr/local/bin/node\nlinux\nstored\n');
    }, 600_000);

    it.for(['kv-raft', 'cli'])(
      'run %s, and contain no native code of the host',
      async (target, { signal }) => {
        const { code, stdout, stderr } = await runOnMacOs(
          `corral image build ${target} --no-pull --no-latest`,
          { signal },
        );

        expect(code, stderr).toBe(0);
        const [image = ''] = stdout.split(' ');
        // An image that existed before is the user's.
        if (stdout.includes('built')) onTestFinished(() => void docker('rmi', image));
        expect(docker('run', '--rm', image, '--version')).toMatch(/\d+\.\d+\.\d+/);
        const find = "find /opt /usr/lib -name '*.compiled' -o -name '*.node'";
        expect(docker('run', '--rm', '--entrypoint=sh', image, '-c', find)).toBe('');
      },
    );
  },
);

describe.skipIf(baseImageSkipReason)('the local base image', () => {
  const name = 'corral-test/official:1';

  it('keeps the official name until its last user is done', async () => {
    const first = await provideBaseImage(name);
    const second = await provideBaseImage(name);

    await first[Symbol.asyncDispose]();
    expect(docker('images', '-q', name)).not.toBe('');
    await second[Symbol.asyncDispose]();
    expect(docker('images', '-q', name)).toBe('');
  }, 600_000);

  it("leaves a developer's image of that name alone", async () => {
    const id = docker('import', '/dev/null', name);
    onTestFinished(() => void docker('rmi', id));

    await (await provideBaseImage(name))[Symbol.asyncDispose]();

    expect(docker('images', '-q', '--no-trunc', name)).toBe(id);
  }, 600_000);
});
