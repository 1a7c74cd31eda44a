// Tests the container image of the `corral` command. It is tested separately from the other images
// because building it needs a Debian mirror.
import { findTool, systemBinDirs } from '@corral/kit';
import { reportNotTested } from '@corral/kit/testing';
import { createContainer } from '@corral/images/engine';
import { describe, expect, it, onTestFinished } from 'vitest';
import { findEngineOrReport, listImageFiles, useImages } from '../../support/images.js';

const engine = await findEngineOrReport();
const canBuild = findTool('mmdebstrap', process.env, systemBinDirs) !== undefined;
if (engine !== undefined && !canBuild) {
  reportNotTested('the cli image is not tested here: mmdebstrap is not installed');
}

describe.runIf(engine !== undefined && canBuild)('the `cli` image', () => {
  const imageRef = useImages(engine!, ['cli']);

  async function runImage(options: Parameters<typeof createContainer>[1]): Promise<string> {
    const container = await createContainer(engine!, {
      ...options,
      Image: imageRef('cli'),
      Tty: true,
    });
    onTestFinished(() => container.remove({ force: true }));
    await container.start();
    const status: unknown = await container.wait();
    const output = String(await container.logs({ stdout: true, stderr: true }));
    expect(status, output).toMatchObject({ StatusCode: 0 });
    return output;
  }

  it('contains only a minimal Debian and the code of the npm package', async () => {
    const dpkgStatusPath = '/var/lib/dpkg/status';
    const files = await listImageFiles(engine!, imageRef('cli'), (path) => path === dpkgStatusPath);

    const matchPathSegments = (pattern: RegExp): ReadonlySet<string> =>
      new Set([...files.keys()].flatMap((path) => pattern.exec(path)?.[1] ?? []));
    const debianPackages = [...(files.get(dpkgStatusPath) ?? '').matchAll(/^Package: (.+)$/gm)].map(
      ([, name]) => name,
    );
    const entries = matchPathSegments(/^\/opt\/corral\/(node_modules\/[^/]+|[^/]+)/);
    expect(debianPackages).toContain('dash');
    expect(debianPackages, 'Node 26 links libatomic').toContain('libatomic1');
    expect(
      debianPackages.filter((name) =>
        /^(systemd|docker|openssh|sudo|git|vim|curl)/.test(name ?? ''),
      ),
    ).toEqual([]);
    expect([...entries].sort()).toEqual(['dist', 'docker', 'node_modules/.bin', 'package.json']);
  });

  it.runIf(engine?.address.startsWith('unix://'))(
    'uses the Docker socket that is mounted into the container',
    async () => {
      const Binds = [`${engine!.address.slice('unix://'.length)}:/var/run/docker.sock`];

      const output = await runImage({ Cmd: ['image', 'ls'], HostConfig: { Binds } });

      const [, tag = ''] = imageRef('cli').split(':');
      expect(output).toMatch(new RegExp(`cli +${tag} .*current`));
    },
  );

  it('runs a cluster on the process runtime without privileges or a network', async () => {
    const script = `set -e
      corral up --quiet
      corral etcdctl put hello kept-$((6 * 7))
      corral fault kill leader
      corral etcdctl get hello --print-value-only
      corral down`;

    const output = await runImage({
      Entrypoint: ['sh', '-c', script],
      HostConfig: { NetworkMode: 'none' },
    });

    expect(output).toMatch(/killed[^]*kept-42/);
  });
});
