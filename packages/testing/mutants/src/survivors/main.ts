// The entry point of `npx nx run mutants:mutation`. It exits explicitly, because vitest would keep the process
// alive.
import { errorMessage } from '@corral/kit';
import { runMutationCommand } from './command.js';

const print = (text: string): void => void process.stdout.write(`${text}\n`);
const code = await runMutationCommand(process.argv.slice(2), print).catch((error: unknown) => {
  process.stderr.write(
    `mutation: ${errorMessage(error)}\nSee npx nx run mutants:mutation -- --help\n`,
  );
  return 2;
});
process.exit(code);
