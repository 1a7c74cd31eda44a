// Injects faults into the disks that one container node has from `--disk`. Disk faults share a queue with the
// node's kills and pauses, so that they never overlap.
import type Docker from 'dockerode';
import type { Engine } from '@corral/images/engine';
import { ClusterError, SerialQueue, errorMessage, notObserved, observed } from '@corral/kit';
import type { Clock, Remedy } from '@corral/kit';
import type {
  CorruptionObstacle,
  CorruptionRequest,
  DamagedFile,
  UnsyncedBytes,
} from '../../../model/runtime/machine-faults.js';
import { readSingleFile } from '../archive/tar.js';
import { machineDir } from '../container/container-factory.js';
import { liftDiskLimit, runDiskTool, silenceNode } from '../engine/disk-tool.js';
import type { DiskCommand } from '../engine/disk-tool.js';
import type { ClusterKey } from '../engine/labels.js';
import { waitAtMost } from '../../../model/runtime/wait-at-most.js';

type NodeDisksOptions = {
  readonly engine: Engine;
  readonly key: ClusterKey;
  readonly clock: Clock;
  readonly paths: readonly string[];
  readonly getContainer: () => Docker.Container;
  /** Returns undefined if the node has no container. */
  readonly inspect: () => Promise<Docker.ContainerInspectInfo | undefined>;
};

const exitTimeoutMs = 2_000;
const allFiles = '/**';
const outdatedImageReason =
  'the image of an older release cannot count it; update the node with "corral upgrade"';

/** The disks of one node. If the node has no disks, `withoutLimit` only runs its callback. */
export class NodeDisks {
  readonly paths: readonly string[];
  readonly #options: NodeDisksOptions;
  readonly #changes = new SerialQueue();
  #mayBeLimited = false;
  /**
   * Set if the disks are still in a failed state although the fault has been healed. The value is the
   * container's start time, which identifies the boot in which the disks failed.
   */
  #failedBootStartTime: string | undefined;

  constructor(options: NodeDisksOptions) {
    this.#options = options;
    this.paths = options.paths;
  }

  /**
   * Applies the fault rule that was last uploaded to the node. A node that is down applies the rule when it
   * boots.
   */
  async apply(isSlow: boolean): Promise<void> {
    if (this.paths.length === 0) return;
    this.#mayBeLimited ||= isSlow;
    await this.#changes.run(async () => {
      const boot = await this.#readStartTime();
      this.#failedBootStartTime = (await this.#run('apply')) === 'failed' ? boot : undefined;
      this.#mayBeLimited = isSlow;
    });
  }

  /**
   * Fills the disks again by reapplying the current fault rule. The disk tool skips a rule that it has
   * already applied, unless `lift` runs first. A separate refill command would not work with the image of an
   * older release.
   */
  async refill(): Promise<void> {
    if (this.paths.length === 0) return;
    await this.#changes.run(async () => {
      await this.#run('lift').finally(() => this.#run('apply'));
    });
  }

  /**
   * Whether the node must reboot to recover its disks. A file system that was shut down works again only
   * after all its users have exited.
   */
  async needsReboot(): Promise<boolean> {
    return (
      this.#failedBootStartTime !== undefined &&
      this.#failedBootStartTime === (await this.#readStartTime())
    );
  }

  /**
   * Runs `action` with the I/O limit of slow disks lifted, and then restores the limit. A program that is
   * blocked in a throttled write can be neither killed nor frozen.
   */
  withoutLimit(action: () => Promise<void>): Promise<void> {
    if (this.paths.length === 0) return action();
    return this.#changes.run(async () => {
      if (!this.#mayBeLimited) return action();
      await this.#liftLimit();
      await action().finally(() => this.#run('apply'));
    });
  }

  /**
   * Takes the node off the network, discards the disks' unsynced data, and then calls `kill`. The kernel would
   * otherwise write that data back when the kill unmounts the disks. Returns the unsynced bytes of each disk, or
   * undefined if no disk is mounted.
   */
  cutPower(kill: () => Promise<void>, startRemedy: Remedy): Promise<UnsyncedBytes | undefined> {
    const { engine, key, inspect } = this.#options;
    return this.#changes.run(async () => {
      const hasDisks = this.paths.length > 0;
      const info = await inspect();
      try {
        if (info?.State.Running !== true || info.State.Restarting) return undefined;
        if (!hasDisks) return await silenceNode(engine, key, info).then(() => undefined);
        await this.#stopInit();
        return parseUnsyncedBytes(await this.#run('power-off'), this.paths);
      } catch (cause) {
        const problem = hasDisks ? 'its disks kept their unsynced data' : 'its peers were notified';
        const message = `the node was killed, but ${problem}: ${errorMessage(cause)}`;
        throw new ClusterError('E_FAILED', message, { cause, remedies: [startRemedy] });
      } finally {
        await kill();
      }
    });
  }

  findCorruptionObstacle(files = allFiles): Promise<CorruptionObstacle | undefined> {
    return this.#changes.run(async () => {
      try {
        const output = await this.#run('match', [files]);
        return output === 'match' ? undefined : parseObstacle(output);
      } catch (error) {
        if (errorMessage(error).startsWith('usage: disks')) return 'old-image';
        throw error;
      }
    });
  }

  /** Returns those of `paths`, which are on shared disks, below which a container has written. */
  async listWritten(paths: readonly string[]): Promise<readonly string[]> {
    return (await this.#changes.run(() => this.#run('written', paths))).split('\n');
  }

  /** Damages a file after the node's programs have died, and before `kill` unmounts the disks. */
  corrupt(
    { files = allFiles, mode, seed }: CorruptionRequest,
    kill: () => Promise<void>,
  ): Promise<DamagedFile | CorruptionObstacle> {
    return this.#changes.run(async () => {
      let damage: DamagedFile | undefined;
      try {
        if ((await this.#readStartTime()) === undefined) return 'not-mounted';
        await this.#stopInit();
        const output = await this.#run('corrupt', [files, mode, String(seed)]);
        const [, offset, hexPath] = /^(\d+) ([\da-f]+)$/.exec(output) ?? [];
        if (hexPath === undefined) return parseObstacle(output);
        damage = { path: Buffer.from(hexPath, 'hex').toString(), offset: Number(offset) };
        return damage;
      } finally {
        await kill().catch((cause: unknown) => {
          if (damage === undefined) throw cause;
          const note = `${JSON.stringify(damage.path)} is already damaged at offset ${damage.offset}`;
          throw new ClusterError('E_FAILED', `${note}, but ${errorMessage(cause)}`, { cause });
        });
      }
    });
  }

  async canLimit(): Promise<boolean> {
    return (await this.#readStatus())[0] !== 'cannot-limit';
  }

  /** Returns why the node's last boot could not mount its disks. */
  async findMountError(node: string): Promise<ClusterError | undefined> {
    const reason = (await this.#readStatus()).slice(1).join(' ');
    if (reason === '') return undefined;
    return new ClusterError('E_FAILED', `${node} cannot mount its disk: ${reason}`, {
      details: { node },
      remedies: [
        "check that the path is a directory, and that Docker's host has free space, loop devices and ext4",
      ],
    });
  }

  /**
   * Returns the lines of the status file that `mount-disks` in docker/node writes. A node that has never
   * booted has no such file.
   */
  async #readStatus(): Promise<readonly string[]> {
    if (this.paths.length === 0) return [];
    const archive = this.#options.getContainer().getArchive({ path: `${machineDir}/disk-status` });
    return (await archive.then(readSingleFile, () => '')).trim().split('\n');
  }

  /**
   * Suspends systemd, so that it does not restart the programs that the disk tool kills. The signal goes
   * through Docker, because PID 1 can be stopped only from outside the container.
   */
  async #stopInit(): Promise<void> {
    await this.#options.getContainer().kill({ signal: 'SIGSTOP' });
  }

  /**
   * Runs a command of the disk tool, and returns its output. If the node goes down in the meantime, returns
   * an empty string, because the next boot applies the fault rule anyway. Only `power-off` and `corrupt`
   * throw in that case.
   */
  async #run(command: DiskCommand, operands: readonly string[] = []): Promise<string> {
    const { engine, key, clock, inspect, getContainer } = this.#options;
    const info = await inspect();
    if (info === undefined) return '';
    try {
      return await runDiskTool(engine, key, info, command, operands);
    } catch (error) {
      // Lift the disk's speed limit after a failure, unless the command only searches
      // for files. Such a failure must not end a fault that slows the disk.
      if (this.#mayBeLimited && command !== 'match' && command !== 'written')
        await this.#liftLimit();
      // The tool may have failed because the node was killed from outside. Docker can report an exit late, so
      // wait briefly for it.
      await waitAtMost(clock, exitTimeoutMs, (abortSignal) => getContainer().wait({ abortSignal }));
      const changesData = command === 'power-off' || command === 'corrupt';
      if (changesData || (await this.#readStartTime()) === info.State.StartedAt) throw error;
      return '';
    }
  }

  async #liftLimit(): Promise<void> {
    const { engine, key, inspect } = this.#options;
    const info = await inspect();
    if (info !== undefined) await liftDiskLimit(engine, key, info);
  }

  async #readStartTime(): Promise<string | undefined> {
    const state = (await this.#options.inspect())?.State;
    return state?.Running === true && !state.Restarting ? state.StartedAt : undefined;
  }
}

/** Parses the disk tool's reason why no file can be corrupted. The output is empty if the node is down. */
function parseObstacle(output: string): CorruptionObstacle {
  if (output === '' || output === 'not-mounted') return 'not-mounted';
  if (output === 'failed-disk' || output === 'no-match') return output;
  throw new Error(`unexpected output of the disk tool: ${output}`);
}

/**
 * Parses the output of `disks power-off`, which is empty in the images of older releases. It also lists the shared
 * disks whose last user the node was.
 */
function parseUnsyncedBytes(output: string, paths: readonly string[]): UnsyncedBytes {
  const lines = [...output.matchAll(/^([^\t\n]+)\t(.*)$/gm)];
  const amounts = new Map(lines.map(([, amount, path = '']) => [path, amount]));
  return new Map(
    [...new Set([...paths, ...amounts.keys()])].map((path) => {
      const amount = amounts.get(path) ?? outdatedImageReason;
      return [path, /^\d+$/.test(amount) ? observed(Number(amount)) : notObserved(amount)];
    }),
  );
}
