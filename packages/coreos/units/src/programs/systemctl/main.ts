// The entry point of systemctl.
import { notOnNodeMessage, createProgramContext } from '../program.js';
import { runSystemctl } from './run.js';

// Exit quietly if the reader closes the pipe, as in `systemctl | head`.
process.stdout.on('error', () => process.exit(0));

const context = createProgramContext(process);
if (context === undefined) {
  process.stderr.write(`systemctl: ${notOnNodeMessage}\n`);
  process.exit(1);
}
// Exit explicitly, because a job started with --no-block still holds its connection open.
void runSystemctl(process.argv.slice(2), context).then((code) => process.exit(code));
