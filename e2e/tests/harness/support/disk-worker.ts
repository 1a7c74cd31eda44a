// The cluster of the tests of `--disk`: one central node, and the worker w1 with two disks.
import { Cluster } from '@corral/cluster';
import { afterAll, afterEach, beforeAll, expect } from 'vitest';
import type { TestContext } from 'vitest';
import { DefaultCluster } from '../../../support/default-cluster.js';

export const eventually = { timeout: 60_000, interval: 100 };
export const disk = '/srv/my data';

export type DiskWorker = ReturnType<typeof useDiskWorker>;

/** Boots the cluster before the tests of the enclosing suite, and heals it after each test. */
export function useDiskWorker() {
  let cli: DefaultCluster;
  let cluster: Cluster;
  const exec = (script: string): Promise<string> =>
    cli.corral('exec', 'w1', '--', 'sh', '-ec', `cd '${disk}'; ${script}`);
  const sync = (name: string): Promise<string> => exec(`/bin/echo 1 >${name}; sync ${name} .`);

  /** The writer would need days, so whatever waits for it times out. */
  async function blockWriter({ skip }: TestContext): Promise<void> {
    await cluster.slowDisk('w1', { delayMs: 600_000 }).catch((error: unknown) => {
      skip(String(error).includes('I/O controller'), String(error));
      throw error;
    });
    await startBlockedWriter();
  }

  async function startBlockedWriter(): Promise<void> {
    await exec('systemd-run --same-dir dd if=/dev/zero of=blocked.$$ bs=1M count=1 oflag=direct');
    await expect.poll(() => exec('ps -C dd -o state='), eventually).toContain('D');
  }

  beforeAll(async () => {
    const disks = [`--disk=worker=${disk}:64M`, '--disk=w1=/srv/other:32M'];
    cli = await DefaultCluster.up('docker', '--central=1', '--workers=1', ...disks);
    cluster = Cluster.attach(cli.home, 'default');
  }, 600_000);
  afterEach(async () => {
    if (Cluster.list(cli.home).length > 0) await cluster.heal();
  }, 180_000);
  afterAll(() => cli[Symbol.asyncDispose](), 180_000);

  return {
    get cli() {
      return cli;
    },
    get cluster() {
      return cluster;
    },
    exec,
    sync,
    blockWriter,
    startBlockedWriter,
  };
}
