// corral-mutants: reads the command line and the README, and ends the process.
import { mutants } from './catalogue/index.js';
import { parseCommand, usage } from './command/args.js';
import { runCommand } from './command/command.js';

const parsed = parseCommand(process.argv.slice(2), mutants);
if (parsed.kind === 'command') {
  const interrupted = new AbortController();
  process.once('SIGINT', () => interrupted.abort());
  const code = await runCommand(parsed.command, {
    out: (text) => void process.stdout.write(text),
    err: (text) => void process.stderr.write(text),
    signal: interrupted.signal,
    code: process.env['CORRAL_JUDGED_CODE'] ?? 'unknown',
  });
  process.exitCode = interrupted.signal.aborted ? 130 : code;
} else if (parsed.kind === 'list') {
  for (const { rule, name, does } of parsed.chosen) {
    process.stdout.write(`${rule.padEnd(3)} ${name.padEnd(27)} ${does}\n`);
  }
} else if (parsed.kind === 'help') {
  process.stdout.write(usage);
} else {
  process.stderr.write(`corral-mutants: ${parsed.message}\nSee corral-mutants --help.\n`);
  process.exitCode = 2;
}
