// The entry point of the bundle that a node's programs preload with `node --require`, through the
// scripts in machine-files.ts. It uses only Node's own modules, and is not part of any program.
import { renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { performance } from 'node:perf_hooks';
import { isMainThread } from 'node:worker_threads';
import { seededPrng } from '@corral/kit/prng';
import type { PowerLossResult } from '../../../model/runtime/machine-faults.js';
import { hookFileSystem } from './fs-hooks.js';
import { NodeDisk } from './node-disk.js';
import { undoUnsyncedChanges } from './power-loss.js';
import type { DiskLocation } from './power-loss.js';
import {
  confirmationFileName,
  confirmationSignal,
  createRuleReader,
  ruleFileName,
} from './rule-file.js';
import type { IdentifiedRule } from './rule-file.js';
import { shiftWallClock } from './wall-clock.js';

/**
 * How often the store checks for a new rule to confirm. This is needed if a wrapper script is the unit's main
 * process, because `confirmationSignal` then does not reach the store.
 */
const confirmationIntervalMs = 1_000;

/**
 * Makes this process apply the faults from the rule file in `dir`. Clock faults always apply. Disk faults
 * apply only with a `disk`, which only the store passes.
 */
export function injectFaults(dir: string, disk?: DiskLocation): void {
  const now = (): number => performance.now();
  const getRule = createRuleReader(join(dir, ruleFileName), now);
  shiftWallClock(() => getRule().clockOffsetMs);
  // The store's worker threads need no file system hooks, because they only hash passwords.
  if (disk === undefined || !isMainThread) return;
  hookFileSystem(new NodeDisk(disk, getRule, now), { now, setTimer: setTimeout });
  confirmRules(join(disk.undoDir, confirmationFileName), getRule);
}

export function losePower(disk: DiskLocation, seed: number): PowerLossResult {
  return undoUnsyncedChanges(disk, seededPrng(seed));
}

function confirmRules(path: string, getRule: () => IdentifiedRule): void {
  let confirmedId: string | undefined;
  const confirm = (): void => {
    const { id } = getRule();
    if (id === undefined || id === confirmedId) return;
    try {
      writeFileSync(`${path}.new`, id);
      renameSync(`${path}.new`, path);
      confirmedId = id;
    } catch {
      // Ignore the error, such as a disk that is really full. The daemon reports a rule that is never
      // confirmed.
    }
  };
  confirm();
  process.on(confirmationSignal, confirm);
  setInterval(confirm, confirmationIntervalMs).unref();
}
