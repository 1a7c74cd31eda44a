// The disk, power and clock faults of a container node. Files are copied in and out with the Docker
// API, which works on every engine and in every state of the container.
import type Docker from 'dockerode';
import { SerialQueue, observed } from '@corral/kit';
import type {
  CorruptionObstacle,
  CorruptionRequest,
  DamagedFile,
  DiskCoverage,
  MachineRule,
  PowerLossResult,
  UnsyncedBytes,
} from '../../model/runtime/machine-faults.js';
import { storeUnit } from '../../model/store-settings/store-unit.js';
import { Machine } from '../machine/machine.js';
import type { MachineOptions } from '../machine/machine.js';
import {
  confirmationFileName,
  confirmationSignal,
  ruleFileName,
} from '../machine/preload/rule-file.js';
import { createTar, readSingleFile } from './archive/tar.js';
import type { ArchiveFile } from './archive/tar.js';
import { containerDisk, machineDir } from './container/container-factory.js';
import { toNodeState } from './container/node-container.js';
import { machineFaultsLabel } from './engine/labels.js';
import type { ExecResult } from './exec/exec.js';
import { parseStoreProcess, parseUnits } from './exec/units.js';
import type { NodeDisks } from './disks/node-disks.js';
import type { NodePlan } from '../../model/plan/cluster-plan.js';
import { isStoreOnDisk } from '../../model/store-settings/store-disk.js';
import { waitAtMost } from '../../model/runtime/wait-at-most.js';

export type ContainerMachineOptions = MachineOptions & {
  readonly disks: Pick<
    NodeDisks,
    | 'paths'
    | 'apply'
    | 'refill'
    | 'canLimit'
    | 'needsReboot'
    | 'findCorruptionObstacle'
    | 'listWritten'
  >;
  readonly getNode: () => NodePlan;
  /** Kills the node and discards the unsynced data on its disks. Returns undefined if no disk was mounted. */
  readonly cutPower: () => Promise<UnsyncedBytes | undefined>;
  /** Kills the node and damages a file on its disks. Returns undefined if the node was already down. */
  readonly corrupt: (
    request: CorruptionRequest,
  ) => Promise<DamagedFile | CorruptionObstacle | undefined>;
  readonly getContainer: () => Docker.Container;
  /** Returns undefined if the node has no container. */
  readonly inspect: () => Promise<Docker.ContainerInspectInfo | undefined>;
  /** Resolves when the stopped container can be started. */
  readonly prepareStart: () => Promise<void>;
  readonly run: (script: string) => Promise<ExecResult>;
};

/**
 * The file that requests a simulated power loss. If it contains a seed when the container starts, `node-init`
 * in docker/node undoes etcd's unsynced changes and exits, instead of booting the node.
 */
const seedPath = `${machineDir}/power-loss-seed`;
const resultPath = `${machineDir}/power-loss-result`;
/**
 * A script that signals etcd to confirm its fault rule, and prints the ID of the last confirmed rule. It
 * prints `down` if etcd is not running, or if systemd does not respond, as happens early in the boot.
 */
const confirmationScript = `pid=$(systemctl show --property=MainPID --value ${storeUnit})
if [ "\${pid:-0}" = 0 ]; then echo down; exit; fi
kill -s ${confirmationSignal.slice('SIG'.length)} "$pid"
cat ${containerDisk.undoDir}/${confirmationFileName}`;
const queryTimeoutMs = 10_000;

export class ContainerMachine extends Machine {
  readonly #options: ContainerMachineOptions;
  readonly #uploads = new SerialQueue();
  #powerLoss: Promise<unknown> | undefined;

  constructor(options: ContainerMachineOptions) {
    super(options);
    this.#options = options;
  }

  /**
   * The power loss that is being simulated, if any. During that time the container runs only to undo etcd's
   * unsynced changes. The promise never rejects.
   */
  get powerLoss(): Promise<unknown> | undefined {
    return this.#powerLoss;
  }

  override async findUnsupportedReason(): Promise<string | undefined> {
    const { plan, node, inspect } = this.#options;
    const info = await inspect();
    if (plan.etcd === undefined && info !== undefined && !supportsFaults(info))
      return `${node.name} runs the image of an older release of Corral; update it with "corral upgrade", or recreate the cluster`;
    return super.findUnsupportedReason();
  }

  /** The etcd of an older image cannot be recognized, and is assumed to be Corral's. */
  override async runsOtherProgram(): Promise<boolean> {
    const info = await this.#options.inspect();
    return info !== undefined && supportsFaults(info) && super.runsOtherProgram();
  }

  override async getDiskCoverage(): Promise<DiskCoverage> {
    const { paths: disks } = this.#options.disks;
    if (isStoreOnDisk(this.#options.getNode(), disks)) return { disks, store: 'disk' };
    // The node of a Compose service runs no etcd, so a power loss need not start it again to undo etcd's writes.
    if (this.#options.getNode().compose !== undefined) return { disks, store: 'none' };
    return { ...(await super.getDiskCoverage()), disks };
  }

  async isOutdated(): Promise<boolean> {
    const info = await this.#options.inspect();
    return info !== undefined && !String(info.HostConfig.CapAdd).includes('SYS_PTRACE');
  }

  async checkRule({ syncDelayMs = 0 }: Partial<MachineRule>): Promise<string | undefined> {
    const { disks, node } = this.#options;
    if (syncDelayMs === 0 || (await disks.canLimit())) return undefined;
    return `slowing the disks of ${node.name} needs the cgroup I/O controller (io or blkio), which this engine does not give to containers`;
  }

  /**
   * Kills the node, and returns the unsynced bytes of each disk. They are 0 if the node was already down,
   * because the kernel wrote everything back when the disks were unmounted.
   */
  async cutPower(): Promise<UnsyncedBytes> {
    const { cutPower, disks } = this.#options;
    return (await cutPower()) ?? new Map(disks.paths.map((path) => [path, observed(0)]));
  }

  findCorruptionObstacle(files: string | undefined): Promise<CorruptionObstacle | undefined> {
    return this.#options.disks.findCorruptionObstacle(files);
  }

  listWritten(paths: readonly string[]): Promise<readonly string[]> {
    return this.#options.disks.listWritten(paths);
  }

  async corrupt(request: CorruptionRequest): Promise<DamagedFile | CorruptionObstacle> {
    return (await this.#options.corrupt(request)) ?? 'not-mounted';
  }

  refillDisks(): Promise<void> {
    return this.#options.disks.refill();
  }

  needsReboot(): Promise<boolean> {
    return this.#options.disks.needsReboot();
  }

  /**
   * Uploads the current fault rule to the container, and applies it to the disks. Uploads run one at a time,
   * so that the latest rule arrives last. `otherFiles` go into the same archive, because each upload makes
   * Docker mount the container and start a program.
   */
  writeRule(otherFiles: readonly ArchiveFile[] = []): Promise<void> {
    return this.#uploads.run(async () => {
      const info = await this.#options.inspect();
      if (info === undefined) return;
      const rule = { path: `${machineDir}/${ruleFileName}`, text: this.ruleText };
      const isSlow = this.rule.syncDelayMs > 0;
      const files = supportsFaults(info) ? [...otherFiles, rule] : otherFiles;
      if (files.length > 0) await this.#upload(...files);
      await this.#options.disks.apply(isSlow);
    });
  }

  protected async isConfirmed(ruleId: string): Promise<boolean> {
    if (!(await this.#isRunning()) || (await this.#hasOnlyRealDisks())) return true;
    return [ruleId, 'down'].includes((await this.#query(confirmationScript)).trim());
  }

  protected async readStoreArgs(): Promise<readonly string[] | undefined> {
    if (!(await this.#isRunning())) return undefined;
    const report = await this.#query('/usr/lib/corral/units');
    const unit = parseUnits(report).find(({ name }) => name === storeUnit);
    return parseStoreProcess(report)?.args ?? (unit?.state === 'active' ? [] : undefined);
  }

  protected async isPoweredOn(): Promise<boolean> {
    return (await this.#options.inspect())?.State.Running === true;
  }

  protected undoUnsyncedChanges(seed: number): Promise<PowerLossResult> {
    const result = this.#runPowerLoss(seed).finally(() => (this.#powerLoss = undefined));
    this.#powerLoss = result.catch(() => undefined);
    return result;
  }

  /**
   * Starts the stopped container just to undo etcd's unsynced changes. This must happen inside the container,
   * because the Docker API can neither change part of a file nor delete a file.
   */
  async #runPowerLoss(seed: number): Promise<PowerLossResult> {
    const info = await this.#options.inspect();
    if (info === undefined || info.State.Status === 'created')
      return { keptWrites: 0, tornWrites: 0, lostWrites: 0 };
    if (!supportsFaults(info)) throw new Error('its image is from an older release of Corral');
    const container = this.#options.getContainer();
    await this.#options.prepareStart();
    await this.#upload(
      { path: seedPath, text: `${seed}\n` },
      { path: resultPath, text: 'the container exited before it had finished' },
    );
    await container.start().catch(async (error: unknown) => {
      await this.#upload({ path: seedPath, text: '' });
      throw error;
    });
    await container.wait({ condition: 'not-running' });
    const output = await readSingleFile(await container.getArchive({ path: resultPath }));
    if (!output.startsWith('{')) throw new Error(output.trim());
    return JSON.parse(output) as PowerLossResult;
  }

  async #hasOnlyRealDisks(): Promise<boolean> {
    if (this.#options.disks.paths.length === 0) return false;
    return (await this.getDiskCoverage()).store !== 'simulated';
  }

  async #upload(...files: readonly ArchiveFile[]): Promise<void> {
    await this.#options.getContainer().putArchive(await createTar(files), { path: '/' });
  }

  async #isRunning(): Promise<boolean> {
    const info = await this.#options.inspect();
    return (
      info !== undefined && toNodeState(info.State) === 'running' && this.#powerLoss === undefined
    );
  }

  /**
   * Runs a script on the node, and returns its output. Returns an empty string if the script fails or times
   * out, as when the node is killed or paused in the meantime.
   */
  async #query(script: string): Promise<string> {
    const { clock, run } = this.#options;
    let output = '';
    await waitAtMost(clock, queryTimeoutMs, async () => {
      const { code, stdout } = await run(script);
      if (code === 0) output = stdout;
    });
    return output;
  }
}

function supportsFaults(info: Docker.ContainerInspectInfo): boolean {
  return machineFaultsLabel in info.Config.Labels;
}
