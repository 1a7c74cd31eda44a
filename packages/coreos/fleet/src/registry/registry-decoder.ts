// Turns the registry's directories into cluster state. It fetches the units' texts, and remembers
// what it has already parsed or logged.
import type { EtcdNode } from '@corral/etcd-client';
import type { Logger } from '@corral/kit';
import type { Job, SchedulingState, Snapshot } from '../model/snapshot.js';
import { attachUnitFiles, readJobEntries, readMachines, readStates } from './directories.js';
import type { InvalidKeyHandler } from './directories.js';
import type { ReadResult } from './keys.js';
import type { UnitFileStore } from './unit-file-store.js';

export class RegistryDecoder {
  readonly #unitFiles: UnitFileStore;
  readonly #logger: Logger;
  #jobs: ReadonlyMap<string, Job> = new Map();
  #machines: { readonly node: EtcdNode | undefined; readonly byId: SchedulingState['machines'] } = {
    node: undefined,
    byId: new Map(),
  };
  /** Maps each invalid key to the modified index at which it was logged, so that each value is logged once. */
  readonly #loggedInvalidKeys = new Map<string, number>();

  constructor(unitFiles: UnitFileStore, logger: Logger) {
    this.#unitFiles = unitFiles;
    this.#logger = logger;
  }

  async decodeAssignments(jobs: ReadResult, machines: ReadResult): Promise<SchedulingState> {
    const entries = readJobEntries(jobs.node, this.#onInvalidKey);
    const files = await this.#unitFiles.get(entries.map(({ hash }) => hash));
    this.#jobs = attachUnitFiles(entries, { files, jobs: this.#jobs }, this.#onInvalidKey);
    const { node } = machines;
    if (node !== this.#machines.node)
      this.#machines = { node, byId: readMachines(node, this.#onInvalidKey) };
    return {
      machines: this.#machines.byId,
      jobs: this.#jobs,
      index: Math.min(jobs.index, machines.index),
    };
  }

  decodeStates(directory: EtcdNode | undefined): Snapshot['states'] {
    return readStates(directory, this.#onInvalidKey);
  }

  readonly #onInvalidKey: InvalidKeyHandler = ({ key, modifiedIndex }, reason) => {
    if (this.#loggedInvalidKeys.get(key) === modifiedIndex) return;
    this.#loggedInvalidKeys.set(key, modifiedIndex);
    this.#logger.warn('ignored an invalid registry value', { key, why: reason });
  };
}
