// Records what a release promises to its users: node tools/record-release.js NAME [DIRECTORY]
// DIRECTORY is a built tree of the release; default: this one.
import { join } from 'node:path';
import { runnerImport } from 'vite';

const [name, root = join(import.meta.dirname, '..')] = process.argv.slice(2);
if (name === undefined) {
  process.stderr.write('usage: node tools/record-release.js NAME [DIRECTORY]\n');
  process.exit(2);
}
// Node 20 has no `using`.
const { module } = await runnerImport(join(import.meta.dirname, 'released/contract.ts'), {
  oxc: { target: 'node20' },
});
process.stdout.write(`${await module.recordContract(root, name)}\n`);
