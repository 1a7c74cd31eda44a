// The entry point of the bundle that a node's programs preload with `node --require`, through the
// scripts in machine-files.ts. It uses only Node's own modules, and is not part of any program.
import { renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { performance } from 'node:perf_hooks';
import { isMainThread } from 'node:worker_threads';
import { seededPrng } from '@corral/kit/internal/prng';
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

/** For a store that `confirmationSignal` does not reach, because a wrapper script is its unit's main process. */
const confirmationIntervalMs = 1_000;

/** `dir` holds the rule. Only the store has a `disk`. */
export function injectFaults(dir: string, disk?: DiskLocation): void {
  const now = (): number => performance.now();
  const getRule = createRuleReader(join(dir, ruleFileName), now);
  shiftWallClock(() => getRule().clockOffsetMs);
  // The store's worker threads only hash passwords.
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
      // The real disk may be full. The daemon reports a rule that is never confirmed.
    }
  };
  confirm();
  process.on(confirmationSignal, confirm);
  setInterval(confirm, confirmationIntervalMs).unref();
}
