// Keeps a search from overwriting the user's reports and snapshots. This is needed for a wrapper such as
// `make test`, and for a command that runs as a whole. When tests run individually, Corral turns these outputs
// off instead.
import { ClusterError } from '@corral/kit';
import type { ShimCall } from '../wrapper/shim-server.js';
import { findReportFiles, findSnapshotFlag } from './command-outputs.js';
import type { Command } from './command-outputs.js';
import { listSnapshotFiles } from './project-outputs.js';
import { saveFiles } from './saved-files.js';
import type { FileStorage, Restore } from './saved-files.js';
import { listScriptLines } from './script-lines.js';

/** Matches a call of `corral try` or `corral run` in a script, also through a variable such as `$(CORRAL)`. */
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

/**
 * Saves the reports and snapshots that the commands may overwrite, and returns the function that restores them.
 * Throws ClusterError E_USAGE if a command has a flag that updates snapshots.
 */
export function guardOutputs(commands: readonly Command[], storage: FileStorage): Restore {
  for (const command of commands) rejectSnapshotUpdate(command);
  const scriptOutputs = commands.flatMap((command) => {
    const lines = listTestLines(command);
    // If a line of a script updates snapshots, save the snapshots instead of rejecting the command. The line may
    // belong to a Makefile target that does not run.
    const mayUpdate = lines.some((line) => findSnapshotFlag(line) !== undefined);
    const reports = lines.flatMap(findReportFiles);
    return mayUpdate ? [...reports, ...listSnapshotFiles(command)] : reports;
  });
  return saveFiles([...commands.flatMap(findReportFiles), ...scriptOutputs], storage);
}

type WrapperReports = {
  /**
   * Restores all saved reports. Call it if the wrapper has run as a whole, and may therefore have written any of
   * them.
   */
  restoreAll(): void;
  /**
   * Restores only the reports that the wrapper's own steps may have destroyed. Call it if Corral has intercepted
   * all of the wrapper's test commands (`calls`), so that no run with a fault has written a report.
   */
  restoreAround(calls: readonly ShimCall[]): void;
};

/** Saves the report files that are named in a wrapper command such as `make test`, or in the scripts that it runs. */
export function saveReports(command: Command, storage: FileStorage): WrapperReports {
  const lines = listTestLines(command);
  const [commandReports, scriptOutputs] = [
    findReportFiles(command),
    lines.flatMap(findReportFiles),
  ];
  const pipelineFiles = lines.filter(hasPipe).flatMap(findReportFiles);
  const restore = saveFiles([...commandReports, ...scriptOutputs], storage);
  return {
    restoreAll: () => restore(),
    restoreAround(calls) {
      const reports = calls.flatMap(findReportFiles);
      const redirected = calls.flatMap(({ output }) => output.files);
      // If a test command's output goes into a pipe, Corral cannot tell which file it ends up in. In that case,
      // restore the files of all pipelines.
      const isPiped = calls.some(({ output }) => output.isCaptured && output.files.length === 0);
      restore((path, current) => {
        if (commandReports.includes(path) || (isPiped && pipelineFiles.includes(path))) return true;
        if (current === 'missing') return reports.includes(path) || redirected.includes(path);
        return current.size === 0 || redirected.includes(path);
      });
    },
  };
}

/**
 * Returns the lines of the command's scripts, except for lines that start Corral. The output of such a line is
 * the log of a search, and must not be restored like a report.
 */
function listTestLines(command: Command): readonly Command[] {
  return listScriptLines(command).filter(({ words }) => !corralCall.test(words.join(' ')));
}

function hasPipe({ words }: Command): boolean {
  return words.some((word) => /(?<!\|)\|(?!\|)/.test(word));
}
