// Protects the user's reports and snapshots from a wrapper, and from a command that runs as a whole. For individual
// tests, the runners turn these outputs off instead.
import { ClusterError } from '@corral/kit';
import type { ShimCall } from '../wrapper/shim-server.js';
import { findReportFiles, findSnapshotFlag } from './command-outputs.js';
import type { Command } from './command-outputs.js';
import { listSnapshotFiles } from './project-outputs.js';
import { saveFiles } from './saved-files.js';
import type { FileStorage, Restore } from './saved-files.js';
import { listScriptLines } from './script-lines.js';

/** Also matches a variable such as `$(CORRAL)`. */
const corralCall = /\bcorral[)}"']*\s(.*\s)?(try|run)\s/i;

/** Throws ClusterError E_USAGE if the command would store the results of a run with a fault as its snapshots. */
export function rejectSnapshotUpdate(command: Command): void {
  const flag = findSnapshotFlag(command);
  if (flag === undefined) return;
  throw new ClusterError(
    'E_USAGE',
    `with ${flag}, a run with a fault would overwrite your snapshots instead of failing`,
    { remedies: [`remove ${flag} from the test command`] },
  );
}

/** Prepares for runs of the commands with faults. */
export function guardOutputs(commands: readonly Command[], storage: FileStorage): Restore {
  for (const command of commands) rejectSnapshotUpdate(command);
  const guessed = commands.flatMap((command) => {
    const lines = listTestLines(command);
    // Such a line is no reason to reject the command, because it may belong to another target of a Makefile.
    const mayUpdate = lines.some((line) => findSnapshotFlag(line) !== undefined);
    const reports = lines.flatMap(findReportFiles);
    return mayUpdate ? [...reports, ...listSnapshotFiles(command)] : reports;
  });
  return saveFiles([...commands.flatMap(findReportFiles), ...guessed], storage);
}

export type WrapperReports = {
  /** For a wrapper that has run as a whole, and may therefore have written any of its reports. */
  restoreAll(): void;
  /**
   * For a wrapper whose test commands were all searched through shims. No run with a fault has written a report, so
   * this only restores what the wrapper's own steps may have destroyed.
   */
  restoreAround(calls: readonly ShimCall[]): void;
};

/** Saves the reports that a wrapper and its scripts name. */
export function saveReports(command: Command, storage: FileStorage): WrapperReports {
  const lines = listTestLines(command);
  const [certain, guessed] = [findReportFiles(command), lines.flatMap(findReportFiles)];
  const pipelineFiles = lines.filter(hasPipe).flatMap(findReportFiles);
  const restore = saveFiles([...certain, ...guessed], storage);
  return {
    restoreAll: () => restore(),
    restoreAround(calls) {
      const reports = calls.flatMap(findReportFiles);
      const redirected = calls.flatMap(({ output }) => output.files);
      // A shim cannot tell where its pipe leads.
      const isPiped = calls.some(({ output }) => output.isCaptured && output.files.length === 0);
      restore((path, current) => {
        if (certain.includes(path) || (isPiped && pipelineFiles.includes(path))) return true;
        if (current === 'missing') return reports.includes(path) || redirected.includes(path);
        return current.size === 0 || redirected.includes(path);
      });
    },
  };
}

/** The output of a line that starts Corral is the log of a search, not a report. */
function listTestLines(command: Command): readonly Command[] {
  return listScriptLines(command).filter(({ words }) => !corralCall.test(words.join(' ')));
}

function hasPipe({ words }: Command): boolean {
  return words.some((word) => /(?<!\|)\|(?!\|)/.test(word));
}
