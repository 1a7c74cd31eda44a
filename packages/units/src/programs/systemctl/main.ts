// The entry point of systemctl.
import { noNode, surroundingsOf } from '../program.js';
import { runSystemctl } from './run.js';

// The reader has closed the pipe.
process.stdout.on('error', () => process.exit(0));

const context = surroundingsOf(process);
if (context === undefined) {
  process.stderr.write(`systemctl: ${noNode}\n`);
  process.exit(1);
}
// Exit explicitly, because a job started with --no-block still holds its connection open.
process.exit(await runSystemctl(process.argv.slice(2), context));
