// Runs a scenario script. It consists of blocks of commands, each optionally followed by `----` and
// its recorded output. An empty line ends a block, and `#` starts a comment.
import { Violation } from '../testing/index.js';
import { TraceRecorder } from '../trace/recorder.js';
import type { Trace } from '../trace/trace.js';
import { ScriptError } from './args.js';
import { runCommand } from './commands.js';
import { Scenario } from './scenario.js';

const divider = '----';

/**
 * Runs the script until it violates an invariant. `text` is the script with its actual output, and
 * `skipped` lists the commands that did not apply. Throws a `ScriptError` that names `file` and the line.
 */
export function runScript(
  script: string,
  file: string,
): { text: string; trace: Trace; skipped: string[] } {
  const scenario = new Scenario();
  const output: string[] = (scenario.output = []);
  const recorder = (scenario.recorder = new TraceRecorder());
  const [lines, skipped]: [string[], string[]] = [[], []];
  let warningTrace: Trace | undefined;
  let inOutput = false;
  for (const [i, line] of `${script.trimEnd()}\n`.split(/\r?\n/).entries()) {
    const command = line.trim().replace(/\s+/g, ' ').replace(/ #.*/, '');
    if (command === '' && inOutput) lines.push(divider, ...output.splice(0));
    if (command === '' || command === divider) inOutput = command === divider;
    if (inOutput) continue;
    lines.push(line);
    if (command === '' || command.startsWith('#')) continue;
    try {
      const reason = runCommand(scenario, command);
      if (reason !== undefined) skipped.push(`${file}:${i + 1}: skipped "${command}": ${reason}`);
      const { warning } = scenario.results;
      if (warning !== undefined) warningTrace ??= recorder.toTrace(file, warning);
    } catch (error) {
      if (error instanceof ScriptError) throw new ScriptError(`${file}:${i + 1}: ${error.message}`);
      if (!(error instanceof Violation)) throw error;
      return { text: lines.join('\n'), trace: recorder.toTrace(file, error), skipped };
    }
  }
  if (scenario.disks.size === 0) throw new ScriptError(`${file}: the script has no "cluster" line`);
  return { text: lines.join('\n'), trace: warningTrace ?? recorder.toTrace(file), skipped };
}
