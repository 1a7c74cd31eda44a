// The outputs that make the programs in dist/ an npm package without dependencies: its library, its
// commands, its commit and the licenses of what it bundles.
import assert from 'node:assert/strict';
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { bundle, kit, root } from './kit.js';
import { findSourceCommit } from './source-commit.js';

/** @import { Output } from './outputs.js' */

/** The entry points that users import. They must match `exports` in package.json. */
export const libraryEntries = {
  index: 'packages/harness/cluster/src/public/index.ts',
  vitest: 'packages/harness/cluster/src/vitest.ts',
  check: 'packages/harness/cluster/src/public/check.ts',
};
const read = (/** @type {string} */ path) => readFileSync(join(root, path), 'utf8');

/** @type {Output} */
export const libraryOutput = {
  async build({ queue }) {
    const { chunks, inputs } = await queue(() =>
      bundle({
        entry: libraryEntries,
        // Users of corral/vitest install vitest themselves.
        input: { external: ['vitest'] },
        output: { format: 'esm', chunkFileNames: '[name]-[hash].js' },
      }),
    );
    // Write the entry points last, so that the chunks that they import exist. All files are in one
    // directory, because `findInstallation` looks for the programs there.
    const sorted = chunks.toSorted((a, b) => Number(a.isEntry) - Number(b.isEntry));
    return {
      inputs,
      files: Object.fromEntries(sorted.map(({ fileName, code }) => [`dist/${fileName}`, code])),
    };
  },
};

/** @type {Output} */
export const commandsOutput = {
  async build() {
    const scriptPath = 'packages/cli/bin/corral';
    const script = read(scriptPath);
    const [nodeCheckLine] =
      /^command -v node .*\n/m.exec(script) ??
      assert.fail('the corral script does not check for Node');
    const { chunks, inputs } = await bundle({
      entry: { main: 'packages/kit/src/machine/needed-node.ts' },
      output: { format: 'esm' },
    });
    /** @type {Record<string, string>} */
    const files = {
      'dist/needed-node.js': chunks[0].code,
      'dist/bin/corral.js': `import '../programs/corral/start.cjs';\n`,
      'dist/bin/corral': script.replace(
        '"$(readlink -f "$0").js"',
        '"$(dirname "$(readlink -f "$0")")/../programs/corral/start.cjs"',
      ),
    };
    for (const program of kit.builtinPrograms) {
      const { name, place } = program;
      if (place !== 'everywhere' && place !== 'installation') continue;
      const launcher = 'isCompiled' in program ? `../programs/${name}/start.cjs` : `${name}.js`;
      // The version check comes first, because an old Node may fail to parse the program.
      if (!('isCompiled' in program)) {
        files[`dist/bin/${launcher}`] =
          `import { requireNode } from '../needed-node.js';\nrequireNode();\nawait import('../programs/${name}.mjs');\n`;
      }
      // `corral try` sets CORRAL_ETCD_SHIM to intercept tests that start etcd. Forward to the shim,
      // in case this script comes before it on the tests' PATH.
      const shimRedirect =
        name === 'etcd' ? '[ -z "$CORRAL_ETCD_SHIM" ] || exec "$CORRAL_ETCD_SHIM" "$@"\n' : '';
      files[`dist/bin/${name}`] =
        `#!/bin/sh\n${shimRedirect}${nodeCheckLine}corral_script=$(readlink -f "$0")\nexec node "\${corral_script%/*}/${launcher}" "$@"\n`;
    }
    return { inputs: [...inputs, scriptPath], files };
  },
};

/** @type {string | undefined} */
let commit;
const findCommit = () => (commit ??= findSourceCommit(root, process.env) ?? '');

/**
 * The commit for `corral version`, or an empty file if it is unknown. It is in no bundle, so that a new
 * commit alone outdates no program, image or running daemon.
 *
 * @type {Output}
 */
export const commitOutput = {
  key: findCommit,
  build: () => ({
    inputs: [],
    files: { 'dist/commit.txt': findCommit(), 'packages/cli/dist/commit.txt': findCommit() },
  }),
};

/** @param {readonly string[]} bundles the names of their outputs @returns {Output} */
export function licensesOutput(bundles) {
  return {
    needs: bundles,
    build() {
      const dirs = bundles
        .flatMap((name) => Object.keys(kit.readRecord(root, name)?.inputs ?? {}))
        .flatMap((path) => /^(?:.*\/)?node_modules\/(?:@[^/]+\/)?[^/]+(?=\/)/.exec(path) ?? []);
      const inputs = bundles.map(kit.toRecordPath);
      const texts = [...new Set(dirs)].sort().map((dir) => {
        const { name, version, license } = JSON.parse(read(`${dir}/package.json`));
        const file = readdirSync(join(root, dir)).find((entry) =>
          /^(licen[cs]e|copying)/i.test(entry),
        );
        if (file !== undefined) inputs.push(`${dir}/${file}`);
        const text = file === undefined ? `Licence: ${license}` : read(`${dir}/${file}`);
        return `${name} ${version}\n\n${text.trim()}\n`;
      });
      return {
        inputs,
        files: { 'dist/LICENCES-OF-LIBRARIES.txt': texts.join(`\n${'-'.repeat(72)}\n\n`) },
      };
    },
  };
}
