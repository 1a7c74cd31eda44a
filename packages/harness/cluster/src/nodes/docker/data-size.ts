// Measures the space that a cluster's containers and volumes take on Docker's host. Docker's own report is of no use
// for the volumes: it scans those of all projects, and counts the sparse file of an empty disk in full.
import { basename } from 'node:path';
import type Docker from 'dockerode';
import { findNodeImage } from '@corral/images';
import type { Engine } from '@corral/images/engine';
import { ClusterError } from '@corral/kit';
import type { ClusterPlan } from '../../model/plan/cluster-plan.js';
import { listSharedDisks } from '../../model/plan/compose-data.js';
import { selectRules } from '../../model/plan/node-rules.js';
import { leafCgroupWrapper } from './container/node-container.js';
import { listNodeVolumes, toVolumeMount } from './container/node-volumes.js';
import { listVolumes } from './engine/cluster-resources.js';
import { diskFilesDir, runInSidecar } from './engine/disk-tool.js';
import { clusterFilter, nodeLabel } from './engine/labels.js';
import type { ClusterKey } from './engine/labels.js';
import { execInContainer } from './exec/exec.js';

/** dockerode's types lack the size of the container's own layer. Docker omits it if it is zero. */
type SizedContainer = Docker.ContainerInfo & { readonly SizeRw?: number };

const diskQueryTimeoutMs = 5_000;

/** Returns the bytes of the whole cluster, or of one node without the shared volumes. Throws if that is not possible. */
export async function measureData(
  engine: Engine,
  key: ClusterKey,
  plan: ClusterPlan,
  node?: string,
): Promise<number> {
  const { label } = clusterFilter(key);
  const filter = { label: node === undefined ? label : [...label, `${nodeLabel}=${node}`] };
  const volumes = await listVolumes(engine, filter);
  const containers: readonly SizedContainer[] = await engine.docker.listContainers({
    all: true,
    size: true,
    filters: JSON.stringify(filter),
  });
  const layerSizes = containers.map(({ SizeRw: bytes = 0 }) => bytes);
  if (layerSizes.some((bytes) => bytes < 0)) throw sizeError('Docker cannot measure a container');
  const [volumeSizes, diskSizes] = await Promise.all([
    measureVolumes(engine, key, volumes, containers[0]?.ImageID),
    Promise.all(containers.map((container) => measureMountedDisks(engine, key, plan, container))),
  ]);
  // The file behind a disk lacks the data that is not synced yet, and the disk does not count deleted files.
  for (const [name, bytes] of diskSizes.flat().filter(([volume]) => volumeSizes.has(volume)))
    volumeSizes.set(name, Math.max(bytes, volumeSizes.get(name) ?? 0));
  return sum([...layerSizes, ...volumeSizes.values()]);
}

async function measureVolumes(
  engine: Engine,
  key: ClusterKey,
  volumes: readonly Docker.VolumeInspectInfo[],
  clusterImage: string | undefined,
): Promise<Map<string, number>> {
  if (volumes.length === 0) return new Map();
  const image = clusterImage ?? (await findNodeImage(engine));
  if (image === undefined) throw sizeError('the node image is not on this machine');
  const mounts = volumes.map(({ Name: name, Labels: labels }) => ({
    ...toVolumeMount({ name, path: `/mnt/${name}` }, labels),
    ReadOnly: true,
  }));
  // Ignore the exit code, because `du` fails if a running program deletes a file during the scan.
  const { stdout } = await runInSidecar(
    engine,
    key,
    { Image: image, HostConfig: {} },
    ['du', '-sk', ...mounts.map(({ Target: path }) => path)],
    { Mounts: mounts },
  );
  const lines = [...stdout.matchAll(/^(\d+)\t\/mnt\/(.+)$/gm)];
  if (lines.length < volumes.length) throw sizeError(`du failed: ${stdout.trim()}`);
  return new Map(lines.map(([, kibibytes, name = '']) => [name, Number(kibibytes) * 1024]));
}

/** Returns the volumes behind a running node's disks with their used bytes, as far as the node can tell. */
async function measureMountedDisks(
  engine: Engine,
  key: ClusterKey,
  plan: ClusterPlan,
  { Id: id, State: state, Labels: labels }: Docker.ContainerInfo,
): Promise<readonly (readonly [string, number])[]> {
  const node = plan.nodes.find(({ name }) => name === labels[nodeLabel]);
  if (state !== 'running' || node === undefined) return [];
  const sizes = listNodeVolumes({ key, plan, node }).map(async ({ name, path, isShared }) => {
    const disks = isShared
      ? listSharedDisks(plan, node).filter((disk) => basename(disk.path) === basename(path))
      : selectRules(path === diskFilesDir ? plan.disk : undefined, node);
    if (disks.length === 0) return [];
    const args = [
      leafCgroupWrapper,
      'df',
      '-B1',
      '--output=used',
      ...disks.map((disk) => disk.path),
    ];
    const signal = AbortSignal.timeout(diskQueryTimeoutMs);
    const result = await execInContainer(engine, id, args, undefined, signal).catch(
      () => undefined,
    );
    return [[name, sum((result?.stdout.match(/\d+/g) ?? []).map(Number))] as const];
  });
  return (await Promise.all(sizes)).flat();
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, number) => total + number, 0);
}

function sizeError(reason: string): ClusterError {
  return new ClusterError('E_FAILED', reason);
}
