// Boots the clusters of the tools, which run outside vitest and cannot use its fixtures. Each cluster
// gets its own CORRAL_HOME, name and addresses.
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Cluster, removeAbandonedClusters, removeTempDir } from '@corral/cluster';
import type { ClusterSpec } from '@corral/cluster';
import { isAlive } from '@corral/kit';

/** A `Cluster` with the settings that it was booted with. Disposing of it also removes `home`. */
export type TestCluster = Cluster & { readonly home: string; readonly spec: ClusterSpec };

/** Defaults to three central nodes and two workers on the process runtime. */
export type ClusterOptions = Partial<Omit<ClusterSpec, 'name'>>;

const homePattern = /^corral-e2e-(\d+)-/;
let staleHomeCleanup: Promise<void> | undefined;
let bootCount = 0;

/** If `signal` aborts, cleans up and then rejects. */
export async function bootTestCluster(
  options: ClusterOptions,
  signal?: AbortSignal,
): Promise<TestCluster> {
  await (staleHomeCleanup ??= removeStaleHomes());
  const home = mkdtempSync(join(tmpdir(), `corral-e2e-${process.pid}-`));
  bootCount += 1;
  const spec = buildSpec(options, `e2e-${process.pid}-${bootCount}`);
  try {
    const upOptions = { home, spec, environment: process.env, ...(signal && { signal }) };
    const cluster: TestCluster = Object.assign(await Cluster.up(upOptions), {
      home,
      spec,
      [Symbol.asyncDispose]: () => destroyTestCluster(cluster),
    });
    return cluster;
  } catch (error) {
    rmSync(home, { recursive: true, force: true });
    throw error;
  }
}

async function destroyTestCluster(cluster: TestCluster): Promise<void> {
  await cluster.down();
  rmSync(cluster.home, { recursive: true, force: true });
}

/** Failover defaults to `quick`, so that a tool need not wait for an election timeout. */
function buildSpec(options: ClusterOptions, name: string): ClusterSpec {
  const defaults = { runtime: 'process', central: 3, workers: 2, cloudConfigs: {} } as const;
  const failover = options.store === 'etcd' ? undefined : 'quick';
  return { ...defaults, failover, ignoreUnknown: false, ...options, name };
}

/** Removes the clusters and CORRAL_HOME directories of tools and tests that were killed. */
async function removeStaleHomes(): Promise<void> {
  for (const name of readdirSync(tmpdir())) {
    const [, ownerPid] = homePattern.exec(name) ?? [];
    if (ownerPid === undefined || isAlive(Number(ownerPid))) continue;
    const home = join(tmpdir(), name);
    // A leftover mount makes removing the cluster fail, but its processes are stopped anyway.
    await removeAbandonedClusters(home).catch(() => undefined);
    await removeTempDir(home);
  }
}
