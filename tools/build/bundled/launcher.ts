// Starts a program from its bundle and V8 code cache. programs.js writes a copy for each entry of each program.
import { readBundle } from '@corral/kit/bundled';
import { requireNode } from '@corral/kit/needed-node';

/** The build replaces this name with the settings of the copy. */
declare const LAUNCHER: {
  /** The directory of the bundle, relative to the launcher. */
  readonly dir: string;
  readonly entry: string;
  readonly usesLocalCache: boolean;
  /** The exit code if Node is too old. */
  readonly exitCode: number;
  /** The compiled entry module in a clone, relative to `dir`. */
  readonly module: string;
};

const { dir, entry, usesLocalCache, exitCode, module } = LAUNCHER;
requireNode(exitCode);
const bundleDir = new URL(dir, import.meta.url);
// Only the compiled modules of a clone map back to source lines.
const moduleUrl = process.sourceMapsEnabled && new URL(module, bundleDir);
if (moduleUrl && process.getBuiltinModule('node:fs').existsSync(moduleUrl)) {
  void import(moduleUrl.href);
} else {
  const nodeOptions = process.env['NODE_OPTIONS'] ?? '';
  const bundle = readBundle(bundleDir, { usesLocalCache, nodeOptions });
  if (bundle === undefined)
    throw new Error('this program is not built. In a clone, run: npm run package');
  bundle.run(entry);
}
