// Locates and corrupts a member's data files on the host while its node is down.
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Cluster } from '@corral/cluster';
import { docker, parseUpperDir } from '../../../support/docker.js';

const dataDirPath = 'var/lib/etcd2';

/**
 * Returns the host path of a node's etcd data directory. For a container, the path is in Docker's
 * writable layer, so modify it only while the container is stopped.
 */
export async function findDataDir(cluster: Cluster, node: string): Promise<string> {
  const { root, container } = await cluster.resolve(node);
  if (root !== null) return join(root, dataDirPath);
  const layer = findWritableLayer(container ?? '');
  const dir = join(layer, dataDirPath);
  if (existsSync(dir)) return dir;
  throw new Error(`Docker's files for ${node} are not on this host: ${dir}`);
}

/** Oldest first. */
export function listWalSegments(dir: string): readonly string[] {
  return listFiles(join(dir, 'member/wal'), '.wal');
}

/** Oldest first. */
export function listSnapshots(dir: string): readonly string[] {
  return listFiles(join(dir, 'member/snap'), '.snap');
}

/** Returns the offset at which a WAL segment's preallocated zeros begin. */
export function findEndOfData(path: string): number {
  const bytes = readFileSync(path);
  let end = bytes.length;
  while (end > 0 && bytes[end - 1] === 0) end -= 1;
  return end;
}

/** Simulates a lost write. */
export function zeroRange(path: string, from: number, to: number): void {
  const bytes = readFileSync(path);
  bytes.fill(0, Math.max(0, from), to);
  writeFileSync(path, bytes);
}

export function overwriteWithGarbage(path: string, from: number, to: number): void {
  const bytes = readFileSync(path);
  bytes.fill('half a record', from, to);
  writeFileSync(path, bytes);
}

export function flipBit(path: string, offset: number): void {
  const bytes = readFileSync(path);
  bytes.writeUInt8(bytes.readUInt8(offset) ^ 1, offset);
  writeFileSync(path, bytes);
}

function findWritableLayer(container: string): string {
  const { Id: id, GraphDriver: driver } = JSON.parse(
    docker('inspect', '-f', '{{json .}}', container),
  ) as {
    readonly Id: string;
    readonly GraphDriver?: { readonly Data?: { readonly UpperDir?: string } | null } | null;
  };
  const layer = driver?.Data?.UpperDir ?? parseUpperDir(describeSnapshotMount(id));
  if (layer === undefined) throw new Error(`the container ${container} has no overlay layer`);
  return layer;
}

/**
 * With the containerd image store, only containerd knows where a stopped container's files are.
 * Docker reports containerd's address since version 27. For earlier ones, ctr(8) uses
 * CONTAINERD_ADDRESS or the system's containerd.
 */
function describeSnapshotMount(id: string): string {
  const { Driver: snapshotter, Containerd: containerd } = JSON.parse(
    docker('info', '-f', '{{json .}}'),
  ) as {
    readonly Driver: string;
    readonly Containerd?: {
      readonly Address: string;
      readonly Namespaces: { readonly Containers: string };
    };
  };
  const addressFlags = containerd === undefined ? [] : ['--address', containerd.Address];
  const namespace = containerd?.Namespaces.Containers ?? 'moby';
  // This only prints a mount command.
  const command = ['snapshots', '--snapshotter', snapshotter, 'mounts', '/mnt', id];
  return execFileSync('ctr', [...addressFlags, '--namespace', namespace, ...command]).toString();
}

function listFiles(dir: string, extension: string): readonly string[] {
  return readdirSync(dir)
    .filter((name) => name.endsWith(extension))
    .sort()
    .map((name) => join(dir, name));
}
