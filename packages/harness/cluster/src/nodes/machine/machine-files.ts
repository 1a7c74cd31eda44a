// The files that give a node's programs disk, power and clock faults: the bundle of preload/main.ts,
// and the scripts that call it.
import { readFileSync } from 'node:fs';
import { findInstallation } from '../../model/installation/installation.js';
import type { DiskLocation } from './preload/power-loss.js';

/** docker/node/usr/lib/corral has the same names. */
export const machineScripts = {
  /** Preloaded by etcd2. */
  store: 'disk-and-clock.cjs',
  /** Preloaded by `clockPrograms`. */
  clock: 'clock.cjs',
  /** Takes a seed, and prints a `PowerLossResult` or an error message. */
  powerLoss: 'power-loss.cjs',
};

/** Corral's long-running programs on a node. */
export const clockPrograms: readonly string[] = ['etcd2', 'fleetd', 'flanneld', 'locksmithd'];

const bundleName = 'faults.cjs';
/** Read only once, so that a rebuild cannot give the nodes a record format that their daemon does not know. */
let bundle: string | undefined;

/** Returns the text of each file by name. They belong in the directory of the rule. */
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
