// The entry point of corral-sim. It parses the command line, runs the command and prints the result.
import { randomPrng, systemClock } from '@corral/kit';
import { parseCommand, usage } from './command/args.js';
import { runCommand } from './command/command.js';

const parsed = parseCommand(process.argv.slice(2), randomPrng().below(2 ** 31));
if (parsed.kind === 'command') {
  process.exitCode = await runCommand(parsed.command, {
    clock: systemClock,
    out: (text) => void process.stdout.write(text),
    err: (text) => void process.stderr.write(text),
    code: process.env['CORRAL_JUDGED_CODE'] ?? 'unknown',
  });
} else if (parsed.kind === 'help') {
  process.stdout.write(usage);
} else {
  process.stderr.write(`corral-sim: ${parsed.message}\nSee corral-sim --help.\n`);
  process.exitCode = 2;
}
