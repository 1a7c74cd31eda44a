// Mounts a dedicated volume on a node's data directory. It is either a small one that can be filled
// up, or one that can simulate a power failure. Mounting requires root, and the node is stopped
// while its data is moved.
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
import type { Stage } from '../stage/stage.js';
import { until } from '../stage/until.js';
import { dataFolder } from './data-folder.js';

const ballast = 'ballast';

/** Returns the reason why a volume cannot be mounted here, or undefined if it can. */
export function volumeMissing(runtime: RuntimeKind): string | undefined {
  if (runtime === 'docker') return "all containers share Docker's disk";
  return process.getuid?.() === 0 ? undefined : 'mounting a disk for a node needs root';
}

/** Returns the reason why a power failure cannot be simulated here, or undefined if it can. */
export function powerCutMissing(runtime: RuntimeKind): string | undefined {
  const missing = volumeMissing(runtime);
  if (missing !== undefined) return missing;
  const tools = ['mkfs.ext4', 'losetup', 'perl'];
  const absent = tools.filter((tool) => spawnSync('which', [tool]).status !== 0);
  if (absent.length > 0) return `${absent.join(' and ')} is not installed`;
  return spawnSync('losetup', ['-f']).status === 0 ? undefined : 'there is no free loop device';
}

export class Volume {
  /** The mount point, which is the node's data directory. */
  readonly folder: string;
  readonly #stage: Stage;
  readonly #image: string | undefined;
  #isOff = false;

  private constructor(stage: Stage, folder: string, image: string | undefined) {
    this.#stage = stage;
    this.folder = folder;
    this.#image = image;
  }

  /** Mounts a tmpfs of the given size. */
  static small(stage: Stage, node: string, mebibytes: number): Promise<Volume> {
    return Volume.#give(stage, node, undefined, (folder) =>
      run('mount', '-t', 'tmpfs', '-o', `size=${mebibytes}m,mode=700`, 'tmpfs', folder),
    );
  }

  /** Mounts an ext4 file system on a loop device. This kind of volume supports `cutPower`. */
  static real(stage: Stage, node: string, mebibytes: number): Promise<Volume> {
    const image = join(stage.world.home, `${node}.disk`);
    run('truncate', '-s', `${mebibytes}M`, image);
    run('mkfs.ext4', '-q', '-F', '-m', '0', image);
    return Volume.#give(stage, node, image, (folder) => run('mount', '-o', 'loop', image, folder));
  }

  static async #give(
    stage: Stage,
    node: string,
    image: string | undefined,
    mount: (folder: string) => unknown,
  ): Promise<Volume> {
    const { cluster } = stage;
    const folder = await dataFolder(stage, node);
    const aside = `${folder}.aside`;
    const volume = new Volume(stage, folder, image);
    await cluster.act(node, 'stop');
    copy(folder, aside);
    mount(folder);
    stage.undo(async () => {
      await cluster.act(node, 'stop');
      if (volume.#isOff) await volume.restorePower();
      volume.free();
      copy(folder, aside);
      volume.#unmount();
      rmSync(folder, { recursive: true });
      copy(aside, folder);
      if (image !== undefined) rmSync(image);
      await cluster.act(node, 'start');
    });
    copy(aside, folder);
    rmSync(aside, { recursive: true });
    run('chmod', '700', folder);
    await cluster.act(node, 'start');
    return volume;
  }

  /** Fills the volume with a ballast file until no space is left. */
  fill(): void {
    const file = openSync(join(this.folder, ballast), 'w');
    for (let bytes = 1024 * 1024; bytes >= 512;) {
      try {
        writeSync(file, Buffer.alloc(bytes, 1));
      } catch {
        bytes /= 2;
      }
    }
    closeSync(file);
    this.#stage.broke('disk full');
  }

  free(): void {
    rmSync(join(this.folder, ballast), { force: true });
  }

  /**
   * Simulates a power failure, which loses unsynced data and makes further writes fail. It uses
   * EXT4_IOC_SHUTDOWN without a journal flush, as the kernel's own tests do.
   */
  cutPower(): void {
    const shutdown =
      'open(F,"<",$ARGV[0]) or die $!; $n=pack("L",2); ioctl(F,0x8004587d,$n) or die $!';
    run('perl', '-e', shutdown, this.folder);
    this.#isOff = true;
    if (this.#takesFiles()) throw new Error(`${this.folder} is still writable after the power cut`);
    this.#stage.broke('power cut');
  }

  /** Remounts the volume with the data that had reached the disk, as after a reboot. */
  async restorePower(): Promise<void> {
    this.#unmount();
    // Wait for the loop device to be released. A container that is starting briefly holds a copy of
    // every mount, including this dead one.
    const image = this.#image ?? '';
    await until(`${image} to be free`, () => run('losetup', '-j', image) === '');
    run('mount', '-o', 'loop', this.#image ?? '', this.folder);
    this.#isOff = false;
  }

  #takesFiles(): boolean {
    try {
      writeFileSync(join(this.folder, 'probe'), 'x');
      return true;
    } catch {
      return false;
    }
  }

  #unmount(): void {
    run('umount', this.folder);
    mkdirSync(this.folder, { recursive: true });
  }
}

function run(file: string, ...words: readonly string[]): string {
  return execFileSync(file, words, { stdio: ['ignore', 'pipe', 'pipe'] }).toString();
}

/** Skips sockets, because a killed member leaves one behind and `cpSync` cannot copy it. */
function copy(from: string, to: string): void {
  cpSync(from, to, { recursive: true, filter: (path) => !lstatSync(path).isSocket() });
}
