// Merges the public interface of a release into contract.txt, which later versions must satisfy.
//
//   node tools/released/record-release.js NAME [DIRECTORY]
//
// DIRECTORY is a built checkout of the release. It defaults to this checkout.
import { join, resolve } from 'node:path';
import { runnerImport } from 'vite';

const [name, root = join(import.meta.dirname, '../..')] = process.argv.slice(2);
if (name === undefined) {
  process.stderr.write('usage: node tools/released/record-release.js NAME [DIRECTORY]\n');
  process.exit(2);
}
// Transpile the `using` declarations, which Node 20 does not support.
const { module } = await runnerImport(join(import.meta.dirname, 'contract-file.ts'), {
  oxc: { target: 'node20' },
});
process.stdout.write(`${await module.recordRelease(resolve(root), name)}\n`);
