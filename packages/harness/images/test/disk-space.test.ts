import { describe, expect, it } from 'vitest';
import { checkDiskSpace, requireFreeSpace } from '../src/disk-space.js';
import { catchClusterError } from './errors.js';
import { FakeEngine, containerdInfo } from './fake-engine.js';

const mebibyte = 1_048_576;

describe('the disk space check', () => {
  it('reports the directory and the free and required space', async () => {
    const error = await catchClusterError(() =>
      requireFreeSpace('/var/lib/docker', 411.4 * mebibyte, 1100 * mebibyte),
    );

    expect(error).toMatchObject({ code: 'E_DISK_LOW', exitCode: 5 });
    expect(error.message).toBe(
      'only 411 MiB free in the directory where images are built (/var/lib/docker), 1100 MiB required',
    );
    expect(error.remedies[0]).toBe('corral image rm --all');
  });

  it("ignores the host's directory of the same name if the daemon is Docker Desktop", async () => {
    // /proc always reports zero free bytes.
    const json = { DockerRootDir: '/proc', OperatingSystem: 'Docker Desktop' };
    await using fake = await FakeEngine.start({ 'GET /info': { json } });

    const result = checkDiskSpace({ ...fake.engine, isLocal: true }, { buildsRoot: false });

    await expect(result).resolves.toBeUndefined();
  });

  it.each([
    ['once with overlay2', {}, 400],
    ["twice with containerd's image store", containerdInfo, 800],
  ])('counts each layer %s', async (_label, info, requiredMiB) => {
    await using fake = await FakeEngine.start({
      'GET /info': { json: { ...info, DockerRootDir: '/proc' } },
    });

    const result = checkDiskSpace({ ...fake.engine, isLocal: true }, { buildsRoot: false });

    await expect(result).rejects.toThrow(`, ${requiredMiB} MiB required`);
  });

  it.each([
    ['just enough', 10],
    ['unknown', undefined],
  ])('passes when the free space is %s', (_label, freeBytes) => {
    expect(() => requireFreeSpace('/x', freeBytes, 10)).not.toThrow();
  });
});
