// A disk of its own for the data of a node: small, so that it can be full, or one whose power can be cut.
// Mounts need root; the node is down while its data move.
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

/** Why a node cannot have a disk of its own here. */
export function volumeMissing(runtime: RuntimeKind): string | undefined {
  if (runtime === 'docker') return 'all containers share the disk of the engine';
  return process.getuid?.() === 0 ? undefined : 'mounting a disk for a node needs root';
}

/** Why no power can be cut here. */
export function powerCutMissing(runtime: RuntimeKind): string | undefined {
  const missing = volumeMissing(runtime);
  if (missing !== undefined) return missing;
  const tools = ['mkfs.ext4', 'losetup', 'perl'];
  const absent = tools.filter((tool) => spawnSync('which', [tool]).status !== 0);
  if (absent.length > 0) return `${absent.join(' and ')} is not installed`;
  return spawnSync('losetup', ['-f']).status === 0 ? undefined : 'there is no free loop device';
}

export class Volume {
  /** Where it is mounted: the data folder of the node. */
  readonly folder: string;
  readonly #stage: Stage;
  readonly #image: string | undefined;
  #isOff = false;

  private constructor(stage: Stage, folder: string, image: string | undefined) {
    this.#stage = stage;
    this.folder = folder;
    this.#image = image;
  }

  /** Of memory, with so much room. */
  static small(stage: Stage, node: string, mebibytes: number): Promise<Volume> {
    return Volume.#give(stage, node, undefined, (folder) =>
      run('mount', '-t', 'tmpfs', '-o', `size=${mebibytes}m,mode=700`, 'tmpfs', folder),
    );
  }

  /** An ext4 in a file, which can lose its power. */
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

  /** Leaves no room at all. */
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
   * What was not synced is gone; nothing can be written any more. (EXT4_IOC_SHUTDOWN without a flush of
   * the journal: what the kernel's own tests call a power failure)
   */
  cutPower(): void {
    const shutdown =
      'open(F,"<",$ARGV[0]) or die $!; $n=pack("L",2); ioctl(F,0x8004587d,$n) or die $!';
    run('perl', '-e', shutdown, this.folder);
    this.#isOff = true;
    if (this.#takesFiles()) throw new Error(`${this.folder} still takes writes without power`);
    this.#stage.broke('power cut');
  }

  /** The machine is switched on again: the disk has what it had. */
  async restorePower(): Promise<void> {
    this.#unmount();
    // A container that starts meanwhile holds a copy of each mount for a moment, dead as it is.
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

/** A store that was killed leaves a socket, which cpSync refuses to copy. */
function copy(from: string, to: string): void {
  cpSync(from, to, { recursive: true, filter: (path) => !lstatSync(path).isSocket() });
}
