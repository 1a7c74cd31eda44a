// Mounts a dedicated volume on a node's data directory, to simulate a full disk or a power failure.
// Mounting requires root. The nodes are stopped while their data is moved.
import { execFileSync, spawnSync } from 'node:child_process';
import {
  closeSync,
  cpSync,
  lstatSync,
  openSync,
  readdirSync,
  rmSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { join } from 'node:path';
import type { Cluster } from '@corral/cluster';
import { expect } from 'corral/vitest';
import { findDataDir } from './data-dir.js';
import { recover } from './faults.js';
import { usesContainers } from './matrix-test.js';

const fillerFile = 'ballast';

export function volumeSkipReason(): string | undefined {
  if (usesContainers) return "all containers share Docker's disk";
  return process.getuid?.() === 0 ? undefined : 'mounting a disk for a node needs root';
}

export function powerCutSkipReason(): string | undefined {
  const reason = volumeSkipReason();
  if (reason !== undefined) return reason;
  const tools = ['mkfs.ext4', 'losetup', 'perl'];
  const missingTools = tools.filter((tool) => spawnSync('which', [tool]).status !== 0);
  if (missingTools.length > 0) return `${missingTools.join(' and ')} is not installed`;
  return spawnSync('losetup', ['-f']).status === 0 ? undefined : 'there is no free loop device';
}

/** Gives each member a volume, until the result is disposed of. */
export async function mountVolumes(
  cluster: Cluster,
  type: 'tmpfs' | 'ext4',
  freeMiB: number,
): Promise<AsyncDisposable & { readonly byNode: ReadonlyMap<string, Volume> }> {
  const byNode = new Map<string, Volume>();
  // All nodes stop and start together, because a member that starts waits for a quorum.
  const unmountAll = async (): Promise<void> => {
    await cluster.inject({ kind: 'stop', node: 'all' });
    for (const volume of byNode.values()) await volume.unmount();
    await recover(cluster);
  };
  try {
    await cluster.inject({ kind: 'stop', node: 'all' });
    for (const { name } of cluster.plan.nodes)
      byNode.set(name, new Volume(await findDataDir(cluster, name), type, freeMiB));
    await recover(cluster);
  } catch (error) {
    await unmountAll();
    throw error;
  }
  return { byNode, [Symbol.asyncDispose]: unmountAll };
}

class Volume {
  /** The mount point, which is the node's data directory. */
  readonly #dir: string;
  readonly #imageFile: string;
  #isPoweredOff = false;

  /** `cutPower` requires ext4, which is mounted on a loop device. */
  constructor(dir: string, type: 'tmpfs' | 'ext4', freeMiB: number) {
    this.#dir = dir;
    this.#imageFile = `${dir}.disk`;
    // A reused cluster still has the log of earlier tests, and may save a snapshot of the same size.
    const mebibytes = 2 * Number.parseInt(run('du', '-sm', dir), 10) + freeMiB;
    this.#moveData(() => {
      if (type === 'tmpfs') return run('mount', '-t', type, '-o', `size=${mebibytes}m`, type, dir);
      run('truncate', '-s', `${mebibytes}M`, this.#imageFile);
      run('mkfs.ext4', '-q', '-F', '-m', '0', this.#imageFile);
      return run('mount', '-o', 'loop', this.#imageFile, dir);
    });
  }

  /** Moves the data back to the host's disk. */
  async unmount(): Promise<void> {
    if (this.#isPoweredOff) await this.restorePower();
    this.freeSpace();
    this.#moveData(() => run('umount', this.#dir));
    rmSync(this.#imageFile, { force: true });
  }

  fill(): void {
    const file = openSync(join(this.#dir, fillerFile), 'w');
    for (let bytes = 1024 * 1024; bytes >= 512;) {
      try {
        writeSync(file, Buffer.alloc(bytes, 1));
      } catch {
        bytes /= 2;
      }
    }
    closeSync(file);
  }

  freeSpace(): void {
    rmSync(join(this.#dir, fillerFile), { force: true });
  }

  /**
   * Simulates a power failure, which loses unsynced data and makes further writes fail. It uses
   * EXT4_IOC_SHUTDOWN without a journal flush, as the kernel's own tests do.
   */
  cutPower(): void {
    const shutdownScript =
      'open(F,"<",$ARGV[0]) or die $!; $n=pack("L",2); ioctl(F,0x8004587d,$n) or die $!';
    run('perl', '-e', shutdownScript, this.#dir);
    this.#isPoweredOff = true;
    if (this.#isWritable()) throw new Error(`${this.#dir} is still writable after the power cut`);
  }

  /** Remounts the volume with the data that had reached the disk, as after a reboot. */
  async restorePower(): Promise<void> {
    run('umount', this.#dir);
    // Wait for the loop device to be released. Any container that starts in the meantime briefly
    // holds a copy of every mount, which keeps the device busy.
    await expect.poll(() => run('losetup', '-j', this.#imageFile)).toBe('');
    run('mount', '-o', 'loop', this.#imageFile, this.#dir);
    this.#isPoweredOff = false;
  }

  #isWritable(): boolean {
    try {
      writeFileSync(join(this.#dir, 'probe'), 'x');
      return true;
    } catch {
      return false;
    }
  }

  /** Keeps the content of the data directory while `changeMount` mounts or unmounts it. */
  #moveData(changeMount: () => unknown): void {
    const backupDir = `${this.#dir}.backup`;
    copyDir(this.#dir, backupDir);
    for (const name of readdirSync(this.#dir)) rmSync(join(this.#dir, name), { recursive: true });
    changeMount();
    copyDir(backupDir, this.#dir);
    rmSync(backupDir, { recursive: true });
    run('chmod', '700', this.#dir);
  }
}

function run(file: string, ...args: readonly string[]): string {
  return execFileSync(file, args, { stdio: ['ignore', 'pipe', 'pipe'] }).toString();
}

/** Skips sockets: a killed member leaves one behind, which `cpSync` cannot copy. */
function copyDir(from: string, to: string): void {
  cpSync(from, to, { recursive: true, filter: (path) => !lstatSync(path).isSocket() });
}
