// Runs a scenario script, which consists of blocks of commands, each followed by its output. `#`
// starts a comment.
import { Args } from './args.js';
import { commands } from './commands.js';
import { Scenario } from './scenario.js';

const divider = '----';

/** Runs the script and returns it with the recorded output replaced by the actual output. */
export function runScript(text: string): string {
  const scenario = new Scenario();
  const output: string[] = [];
  let inOutput = false;
  for (const line of text.trimEnd().split('\n')) {
    if (line === divider) inOutput = true;
    else if (line === '') {
      if (inOutput) output.push(divider, ...scenario.lines.splice(0));
      output.push('');
      inOutput = false;
    } else if (!inOutput) {
      output.push(line);
      if (!line.startsWith('#')) runCommand(scenario, line);
    }
  }
  if (inOutput) output.push(divider, ...scenario.lines);
  return `${output.join('\n')}\n`;
}

function runCommand(scenario: Scenario, line: string): void {
  const [name = '', ...args] = line.split(' ');
  const command = Object.entries(commands).find(([commandName]) => commandName === name)?.[1];
  if (command === undefined) throw new Error(`unknown command ${name}`);
  try {
    command(scenario, new Args(args));
  } catch (error) {
    throw new Error(`"${line}" failed`, { cause: error });
  }
}
