// Reads how the etcd of a process node was started. It uses /proc instead of the unit's files, because
// the unit may run etcd through a script that adds settings.
import { existsSync, readFileSync } from 'node:fs';
import { isAbsolute, join } from 'node:path';
import type { Clock, Timer } from '@corral/kit';
import type { UnitState } from '@corral/units';
import {
  findStoreRole,
  isStoreProgram,
  readStoreSetting,
} from '../../model/store-settings/observed-store.js';
import type { StoreProcess } from '../../model/store-settings/observed-store.js';
import { findFirstChild } from './sandbox/namespaces.js';

type StoreObserverOptions = {
  /** Returns the host PID of the unit's main process. */
  readonly getPid: () => number | undefined;
  readonly onObserved: (store: StoreProcess) => void;
  readonly clock: Clock;
};

const intervalMinMs = 20;
const intervalMaxMs = 500;

export class StoreObserver {
  readonly #options: StoreObserverOptions;
  #timer: Timer | undefined;

  constructor(options: StoreObserverOptions) {
    this.#options = options;
  }

  /**
   * Call this when the state of the store's unit changes. If the unit is starting or running, polls its etcd
   * process until the process's role (member or proxy) is known.
   */
  update(state: UnitState['state']): void {
    this.#timer?.cancel();
    if (state === 'activating' || state === 'active') this.#observe(intervalMinMs);
  }

  #observe(intervalMs: number): void {
    const { getPid, onObserved, clock } = this.#options;
    const store = readStoreProcess(getPid());
    if (store !== undefined) onObserved(store);
    if (store !== undefined && findStoreRole(store) !== undefined) return;
    const retry = (): void => this.#observe(Math.min(intervalMs * 1.2, intervalMaxMs));
    this.#timer = clock.setTimer(intervalMs, retry, { background: true });
  }
}

/**
 * Reads the settings of an etcd process from /proc. If `pid` is a wrapper, such as a script, looks for etcd
 * among its descendants. Returns undefined if etcd has not started yet, or has exited.
 */
export function readStoreProcess(pid: number | undefined): StoreProcess | undefined {
  if (pid === undefined) return undefined;
  const readList = (name: string): readonly string[] =>
    readFileSync(`/proc/${pid}/${name}`, 'utf8').split('\0').slice(0, -1);
  // Resolve paths through /proc, because the process may have its own root directory.
  const toHostPath = (path: string): string =>
    join(`/proc/${pid}/${isAbsolute(path) ? 'root' : 'cwd'}`, path);
  try {
    const args = readList('cmdline');
    if (!isStoreProgram(args)) return readStoreProcess(findFirstChild(pid));
    const flags = { args, environment: readList('environ'), configLines: [] };
    // An empty environment means that the process is exiting.
    if (flags.environment.length === 0) return undefined;
    const configFile = readStoreSetting(flags, 'config-file');
    const configLines =
      configFile === '' ? [] : readFileSync(toHostPath(configFile), 'utf8').split('\n');
    const command = { ...flags, configLines };
    const dataDir = readStoreSetting(command, 'data-dir');
    const exists = (name: string): boolean => existsSync(toHostPath(join(dataDir, name)));
    return { ...command, dataDirs: dataDir === '' ? [] : ['member', 'proxy'].filter(exists) };
  } catch {
    return undefined;
  }
}
