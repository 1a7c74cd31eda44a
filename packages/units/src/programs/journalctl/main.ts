// The entry point of journalctl.
import { noNode, surroundingsOf } from '../program.js';
import { runJournalctl } from './run.js';

const end = new AbortController();
process.once('SIGINT', () => end.abort());
// The reader has closed the pipe.
process.stdout.on('error', () => process.exit(0));

const surroundings = surroundingsOf(process);
if (surroundings === undefined) {
  process.stderr.write(`journalctl: ${noNode}\n`);
  process.exitCode = 1;
} else {
  process.exitCode = await runJournalctl(process.argv.slice(2), surroundings, end.signal);
}
