// The entry point of journalctl.
import { notOnNodeMessage, createProgramContext } from '../program.js';
import { runJournalctl } from './run.js';

const controller = new AbortController();
process.once('SIGINT', () => controller.abort());
// Exit quietly if the reader closes the pipe, as in `journalctl | head`.
process.stdout.on('error', () => process.exit(0));

const context = createProgramContext(process);
if (context === undefined) {
  process.stderr.write(`journalctl: ${notOnNodeMessage}\n`);
  process.exitCode = 1;
} else {
  process.exitCode = await runJournalctl(process.argv.slice(2), context, controller.signal);
}
