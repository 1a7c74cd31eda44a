// The entry point of corral-sim. It parses the command line, runs the command and prints the result.
import { errorMessage, randomPrng, systemClock, systemErrorCode } from '@corral/kit';
import { ScriptError } from '@corral/raft/scenario';
import { parseCommand, usage } from './command/args.js';
import { runCommand } from './command/command.js';

const parsed = parseCommand(process.argv.slice(2), randomPrng().below(2 ** 31));
if (parsed.kind === 'command') {
  process.exitCode = await runCommand(parsed.command, {
    clock: systemClock,
    out: (text) => void process.stdout.write(text),
    err: (text) => void process.stderr.write(text),
    code: process.env['CORRAL_JUDGED_CODE'] ?? 'unknown',
  }).catch((error: unknown) => {
    if (!(error instanceof ScriptError) && systemErrorCode(error) === undefined) throw error;
    process.stderr.write(`corral-sim: ${errorMessage(error)}\n`);
    return 2;
  });
} else if (parsed.kind === 'help') {
  process.stdout.write(usage);
} else {
  process.stderr.write(`corral-sim: ${parsed.message}\nSee corral-sim --help.\n`);
  process.exitCode = 2;
}
