// The interface through which a plan is applied, either to a directory that acts as the root file
// system or to the real machine.
import type { UnitSetup } from '@corral/units';
import type { UserConfig } from '../config/cloud-config.js';

export interface Target extends UnitSetup {
  setHostname(name: string): Promise<void>;
  /** Creates the user, or sets the password of one that exists. */
  ensureUser(user: UserConfig): Promise<'created' | 'exists'>;
  /** Replaces the keys in the named key set. The default is the set that holds the user-data's keys. */
  authorizeKeys(user: string, keys: readonly string[], keySetName?: string): Promise<void>;
  writeFile(file: {
    readonly path: string;
    readonly bytes: Buffer;
    readonly mode: number;
    readonly owner: string;
  }): Promise<{ readonly problem: string | undefined }>;
  /** Resolves to undefined if the file does not exist. */
  readText(path: string): Promise<string | undefined>;
  hostname(): Promise<string>;
  mask(path: string): Promise<void>;
  /** Removes a mask. A unit file with content is left in place, and the result is 'refused'. */
  unmask(path: string): Promise<'done' | 'refused'>;
  /** Takes a network interface down. A directory target returns 'skipped'. */
  takeDown(name: string): Promise<'done' | 'missing' | 'skipped'>;
  /** A directory target returns 'skipped'. */
  loadModule(name: string, options: readonly string[]): Promise<'done' | 'skipped'>;
  /** Starts the script as a unit without waiting for it to finish. Only the machine target implements this. */
  startScript?(path: string, unit: string): Promise<void>;
}
