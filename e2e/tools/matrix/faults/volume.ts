// Mounts a dedicated volume on a node's data directory, to simulate a full disk or a power failure.
// Mounting requires root. The node is stopped while its data is moved to the volume.
import { execFileSync, spawnSync } from 'node:child_process';
import {
  closeSync,
  cpSync,
  lstatSync,
  mkdirSync,
  openSync,
  rmSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { join } from 'node:path';
import type { RuntimeKind } from '@corral/cluster';
import type { ScenarioContext } from '../harness/context.js';
import { waitUntil } from '../harness/polling.js';
import { findDataDir } from './data-dir.js';

const fillerFile = 'ballast';

export function volumeSkipReason(runtime: RuntimeKind): string | undefined {
  if (runtime === 'docker') return "all containers share Docker's disk";
  return process.getuid?.() === 0 ? undefined : 'mounting a disk for a node needs root';
}

export function powerCutSkipReason(runtime: RuntimeKind): string | undefined {
  const reason = volumeSkipReason(runtime);
  if (reason !== undefined) return reason;
  const tools = ['mkfs.ext4', 'losetup', 'perl'];
  const missingTools = tools.filter((tool) => spawnSync('which', [tool]).status !== 0);
  if (missingTools.length > 0) return `${missingTools.join(' and ')} is not installed`;
  return spawnSync('losetup', ['-f']).status === 0 ? undefined : 'there is no free loop device';
}

export class Volume {
  /** The mount point, which is the node's data directory. */
  readonly dir: string;
  readonly #context: ScenarioContext;
  readonly #imageFile: string | undefined;
  #isPoweredOff = false;

  private constructor(context: ScenarioContext, dir: string, imageFile: string | undefined) {
    this.#context = context;
    this.dir = dir;
    this.#imageFile = imageFile;
  }

  static mountTmpfs(context: ScenarioContext, node: string, mebibytes: number): Promise<Volume> {
    return Volume.#attach(context, node, undefined, (dir) =>
      run('mount', '-t', 'tmpfs', '-o', `size=${mebibytes}m,mode=700`, 'tmpfs', dir),
    );
  }

  /** Mounts on a loop device, which `cutPower` requires. */
  static mountExt4(context: ScenarioContext, node: string, mebibytes: number): Promise<Volume> {
    const imageFile = join(context.cluster.home, `${node}.disk`);
    run('truncate', '-s', `${mebibytes}M`, imageFile);
    run('mkfs.ext4', '-q', '-F', '-m', '0', imageFile);
    return Volume.#attach(context, node, imageFile, (dir) =>
      run('mount', '-o', 'loop', imageFile, dir),
    );
  }

  static async #attach(
    context: ScenarioContext,
    node: string,
    imageFile: string | undefined,
    mount: (dir: string) => unknown,
  ): Promise<Volume> {
    const { cluster } = context;
    const dir = await findDataDir(context, node);
    const backupDir = `${dir}.aside`;
    const volume = new Volume(context, dir, imageFile);
    await cluster.act(node, 'stop');
    copyDir(dir, backupDir);
    mount(dir);
    context.defer(async () => {
      await cluster.act(node, 'stop');
      if (volume.#isPoweredOff) await volume.restorePower();
      volume.freeSpace();
      copyDir(dir, backupDir);
      volume.#unmount();
      rmSync(dir, { recursive: true });
      copyDir(backupDir, dir);
      if (imageFile !== undefined) rmSync(imageFile);
      await cluster.act(node, 'start');
    });
    copyDir(backupDir, dir);
    rmSync(backupDir, { recursive: true });
    run('chmod', '700', dir);
    await cluster.act(node, 'start');
    return volume;
  }

  fill(): void {
    const file = openSync(join(this.dir, fillerFile), 'w');
    for (let bytes = 1024 * 1024; bytes >= 512;) {
      try {
        writeSync(file, Buffer.alloc(bytes, 1));
      } catch {
        bytes /= 2;
      }
    }
    closeSync(file);
    this.#context.recordFault('disk full');
  }

  freeSpace(): void {
    rmSync(join(this.dir, fillerFile), { force: true });
  }

  /**
   * Simulates a power failure, which loses unsynced data and makes further writes fail. It uses
   * EXT4_IOC_SHUTDOWN without a journal flush, as the kernel's own tests do.
   */
  cutPower(): void {
    const shutdownScript =
      'open(F,"<",$ARGV[0]) or die $!; $n=pack("L",2); ioctl(F,0x8004587d,$n) or die $!';
    run('perl', '-e', shutdownScript, this.dir);
    this.#isPoweredOff = true;
    if (this.#isWritable()) throw new Error(`${this.dir} is still writable after the power cut`);
    this.#context.recordFault('power cut');
  }

  /** Remounts the volume with the data that had reached the disk, as after a reboot. */
  async restorePower(): Promise<void> {
    this.#unmount();
    // Wait for the loop device to be released. Any container that starts in the meantime briefly
    // holds a copy of every mount, which keeps the device busy.
    const imageFile = this.#imageFile ?? '';
    await waitUntil(`${imageFile} to be free`, () => run('losetup', '-j', imageFile) === '');
    run('mount', '-o', 'loop', this.#imageFile ?? '', this.dir);
    this.#isPoweredOff = false;
  }

  #isWritable(): boolean {
    try {
      writeFileSync(join(this.dir, 'probe'), 'x');
      return true;
    } catch {
      return false;
    }
  }

  #unmount(): void {
    run('umount', this.dir);
    mkdirSync(this.dir, { recursive: true });
  }
}

function run(file: string, ...args: readonly string[]): string {
  return execFileSync(file, args, { stdio: ['ignore', 'pipe', 'pipe'] }).toString();
}

/** Skips sockets: a killed member leaves one behind, which `cpSync` cannot copy. */
function copyDir(from: string, to: string): void {
  cpSync(from, to, { recursive: true, filter: (path) => !lstatSync(path).isSocket() });
}
