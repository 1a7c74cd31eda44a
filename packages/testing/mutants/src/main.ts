// The entry point of corral-mutants. It parses the command line, runs the command and sets the exit
// code.
import { mutants } from './catalog/index.js';
import { parseCommand, usage } from './command/args.js';
import { exitCodes, runCommand } from './command/command.js';
import { runLiveCommand } from './command/live-command.js';
import { runCoverageCommand } from './check-coverage/command.js';

const parsed = parseCommand(process.argv.slice(2), mutants);
const abortController = new AbortController();
const context = {
  out: (text: string) => void process.stdout.write(text),
  err: (text: string) => void process.stderr.write(text),
  signal: abortController.signal,
  codeVersion: process.env['CORRAL_JUDGED_CODE'] ?? 'unknown',
};
if (parsed.kind === 'command') {
  process.once('SIGINT', () => abortController.abort());
  const exitCode = await runCommand(parsed.command, context);
  process.exitCode = abortController.signal.aborted ? 130 : exitCode;
} else if (parsed.kind === 'live-command' || parsed.kind === 'coverage') {
  // The clusters must be removed first, even if the signal arrives twice, as it does under npx.
  for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP'])
    process.on(name, () => abortController.abort());
  const liveContext = { ...context, environment: process.env };
  const exitCode =
    parsed.kind === 'coverage'
      ? await runCoverageCommand(parsed.seeds, liveContext)
      : await runLiveCommand(parsed.command, liveContext);
  process.exitCode = abortController.signal.aborted ? 130 : exitCode;
} else if (parsed.kind === 'list') {
  const lines = parsed.selected.map((bug) => {
    const { rule, seenIn } = 'rule' in bug ? bug : { rule: '-', seenIn: undefined };
    const origin = seenIn === undefined ? '' : `; seen in ${seenIn}`;
    return `${rule.padEnd(3)} ${bug.name.padEnd(27)} ${bug.does}${origin}\n`;
  });
  // Use a single write. `| head` closes the pipe, and a later write would fail with EPIPE.
  process.stdout.write(lines.join(''));
} else if (parsed.kind === 'help') {
  process.stdout.write(usage);
} else {
  process.stderr.write(`corral-mutants: ${parsed.message}\nSee corral-mutants --help.\n`);
  process.exitCode = exitCodes.usage;
}
