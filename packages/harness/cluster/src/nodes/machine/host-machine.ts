// The disk, power and clock faults of a node whose store runs on the host: a process node or a bare one.
import { mkdirSync, readFileSync, realpathSync, renameSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { seededPrng, tryOrUndefined } from '@corral/kit';
import type { PowerLossResult } from '../../model/runtime/machine-faults.js';
import type { NodeState } from '../../model/runtime/runtime.js';
import { machineScripts, renderMachineFiles } from './machine-files.js';
import { Machine } from './machine.js';
import type { MachineOptions } from './machine.js';
import { undoUnsyncedChanges } from './preload/power-loss.js';
import type { DiskLocation } from './preload/power-loss.js';
import { confirmationFileName, confirmationSignal, ruleFileName } from './preload/rule-file.js';
import { UndoLog } from './preload/undo-log.js';

type HostMachineOptions = MachineOptions & {
  readonly root: string;
  readonly getState: () => NodeState;
  readonly getStorePid: () => number | undefined;
  /** Returns the command line of the node's running etcd. Omitted if the node can only run Corral's etcd2. */
  readonly readStoreArgs?: () => readonly string[] | undefined;
};

/**
 * The name of the directory that holds the fault rule file and the preload scripts. In a node's sandbox, it
 * is a read-only subdirectory of /run/corral.
 */
export const machineDirName = 'machine';

export class HostMachine extends Machine {
  readonly #options: HostMachineOptions;
  readonly #dir: string;
  /**
   * The directory for the undo records of unsynced changes. It is outside the node's root, so that units
   * cannot forge records.
   */
  readonly #undoDir: string;
  #isInstalled = false;

  constructor(options: HostMachineOptions) {
    super(options);
    this.#options = options;
    this.#dir = join(dirname(options.root), 'inside', 'own', machineDirName);
    this.#undoDir = join(dirname(options.root), 'undo');
  }

  /** The Node.js options for Corral's etcd2. */
  get storeOptions(): readonly string[] {
    return ['--require', join(this.#dir, machineScripts.store)];
  }

  /**
   * Installs the preload scripts and the fault rule file. Call this before the node boots. The first call
   * replaces any rule that a previous daemon has left.
   */
  install(): void {
    if (this.#options.plan.etcd !== undefined) return;
    this.#createUndoDir();
    if (this.#isInstalled) return;
    const files = { ...renderMachineFiles(this.#locateDisk()), [ruleFileName]: this.ruleText };
    mkdirSync(this.#dir, { recursive: true });
    for (const [name, text] of Object.entries(files)) this.#writeFile(name, text);
    this.#isInstalled = true;
  }

  /** Runs `kill`, and then attributes the changes that the store had in progress to the store, however long they took. */
  async killStore(kill: () => Promise<unknown>): Promise<void> {
    const wasRunning = this.#options.getStorePid() !== undefined;
    await kill();
    // A failure is harmless, because the undo log then judges those changes by their duration.
    if (wasRunning) tryOrUndefined(() => new UndoLog(this.#undoDir).endInterruptedChanges());
  }

  protected writeRule(): Promise<void> {
    if (this.#isInstalled) this.#writeFile(ruleFileName, this.ruleText);
    return Promise.resolve();
  }

  protected isConfirmed(ruleId: string): Promise<boolean> {
    const { getState, getStorePid } = this.#options;
    const pid = getStorePid();
    if (pid === undefined || getState() !== 'running') return Promise.resolve(true);
    tryOrUndefined(() => process.kill(pid, confirmationSignal));
    const path = join(this.#undoDir, confirmationFileName);
    const confirmedId = tryOrUndefined(() => readFileSync(path, 'utf8'));
    return Promise.resolve(confirmedId === ruleId);
  }

  protected readStoreArgs(): Promise<readonly string[] | undefined> {
    return Promise.resolve(this.#options.readStoreArgs?.());
  }

  protected isPoweredOn(): Promise<boolean> {
    const { getState, getStorePid } = this.#options;
    return Promise.resolve(
      ['running', 'paused'].includes(getState()) || getStorePid() !== undefined,
    );
  }

  protected undoUnsyncedChanges(seed: number): Promise<PowerLossResult> {
    // Create the undo directory only if this daemon has not booted the node yet. After a boot, a missing
    // directory means that no changes were recorded, which must be reported as an error.
    if (!this.#isInstalled) this.#createUndoDir();
    return Promise.resolve(undoUnsyncedChanges(this.#locateDisk(), seededPrng(seed)));
  }

  #createUndoDir(): void {
    mkdirSync(this.#undoDir, { recursive: true, mode: 0o700 });
  }

  #locateDisk(): DiskLocation {
    const { root } = this.#options;
    const nodeDir = realpathSync.native(dirname(root));
    return { root: join(nodeDir, basename(root)), undoDir: join(nodeDir, basename(this.#undoDir)) };
  }

  #writeFile(name: string, text: string): void {
    const path = join(this.#dir, name);
    writeFileSync(`${path}.new`, text);
    renameSync(`${path}.new`, path);
  }
}
