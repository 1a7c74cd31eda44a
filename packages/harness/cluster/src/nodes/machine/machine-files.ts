// The files that give a node's programs disk, power and clock faults: the bundle of preload/main.ts,
// and the scripts that call it.
import { readFileSync } from 'node:fs';
import { findInstallation } from '../../model/installation/installation.js';
import type { DiskLocation } from './preload/power-loss.js';

/** The file names of the fault scripts. The scripts in docker/node/usr/lib/corral use the same names. */
export const machineScripts = {
  /** The script that etcd2 preloads, for disk and clock faults. */
  store: 'disk-and-clock.cjs',
  /** The script that the programs in `clockPrograms` preload, for clock faults only. */
  clock: 'clock.cjs',
  /**
   * The script that simulates a power loss. It takes a seed, and prints a `PowerLossResult` or an error
   * message.
   */
  powerLoss: 'power-loss.cjs',
};

/** The programs that clock faults affect: Corral's long-running programs on a node. */
export const clockPrograms: readonly string[] = ['etcd2', 'fleetd', 'flanneld', 'locksmithd'];

const bundleName = 'faults.cjs';
/**
 * The cached text of the bundle. It is read only once, so that a rebuild of Corral cannot make the nodes
 * write undo records in a format that their running daemon does not know.
 */
let bundle: string | undefined;

/**
 * Returns the texts of the bundle and the scripts, by file name. Write them to the directory that holds the
 * rule file.
 */
export function renderMachineFiles(disk: DiskLocation): Readonly<Record<string, string>> {
  bundle ??= readFileSync(findInstallation().machineFaults, 'utf8');
  const [faults, location] = [`require('./${bundleName}')`, JSON.stringify(disk)];
  return {
    [bundleName]: bundle,
    [machineScripts.store]: `${faults}.injectFaults(__dirname, ${location});\n`,
    [machineScripts.clock]: `${faults}.injectFaults(__dirname);\n`,
    [machineScripts.powerLoss]: `try { console.log(JSON.stringify(${faults}.losePower(${location}, Number(process.argv[2])))); }
catch (error) { console.log(error.message); }\n`,
  };
}
