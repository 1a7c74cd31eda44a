// Predicts which units a process node would start, skip or reject. Writes the unit files to a
// temporary directory and applies the supervisor's rules to them, without starting anything.
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { applyPlan, rootTarget } from '@corral/cloudinit';
import type { Step, Target } from '@corral/cloudinit';
import { programNamesIn } from '@corral/kit';
import { dryRunBoot } from '@corral/units';
import type { DryRunUnit, UnitCommand } from '@corral/units';
import { isBuiltinServer } from '../process/environment/mapping.js';
import { writeShippedFiles, writeShippedUnits } from '../process/system-files.js';

const programs = Object.fromEntries(
  programNamesIn('everywhere', 'process nodes').map((name) => [name, name]),
);
const machineId = '0'.repeat(32);
const unitPathPattern = /^\/(etc|run)\/systemd\//;

/** Simulates a boot with the planned `steps` of a cloud-config, and returns the outcome for each unit. */
export async function dryRunUnits(
  steps: readonly Step[],
  hostname = 'localhost',
): Promise<readonly DryRunUnit[]> {
  using tempDir = mkdtempDisposableSync(join(tmpdir(), 'corral-forecast-'));
  const root = tempDir.path;
  writeShippedUnits(root);
  writeShippedFiles(root, {});
  const commands: UnitCommand[] = [];
  const baseTarget = rootTarget({ root });
  const target: Target = {
    ...baseTarget,
    writeFile: ({ path, bytes, mode }) =>
      baseTarget.writeFile({ path, bytes: redactContents(path, bytes), mode, owner: '' }),
    command: (command, unit) => {
      commands.push({ command, unit });
      return Promise.resolve('done');
    },
  };
  const kinds: readonly Step['kind'][] = ['file', 'mask', 'unmask', 'enable', 'unit-command'];
  const relevantSteps = steps.filter(({ kind }) => kinds.includes(kind));
  await applyPlan(relevantSteps, target, { onFailure: () => undefined });
  const specifiers = { hostname, machineId, bootId: machineId };
  const isOwnServer = (path: string): boolean => isBuiltinServer(path, root, programs);
  return dryRunBoot({ root, mapping: { specifiers, isOwnServer } }, commands);
}

/**
 * Replaces the contents of files outside the systemd directories, because they may hold secrets.
 * The dry run only needs to know whether such a file exists and whether it is empty.
 */
function redactContents(path: string, bytes: Buffer): Buffer {
  return unitPathPattern.test(path) ? bytes : Buffer.alloc(Math.min(1, bytes.length), '.');
}
