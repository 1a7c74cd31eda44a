// Compiles each package into its dist/ with `tsc -b`. On its own, tsc trusts modification times, keeps the
// output of deleted sources, and notices neither damaged output nor a changed library. So the record of the
// previous run decides what tsc has to look at again.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, rmSync, utimesSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { kit, root } from './kit.js';
import { extendLock } from './lock.js';

/** @import { FileStates } from '@corral/kit/build' */

const configs = ['tsconfig.json', 'tsconfig.base.json'];
const projectConfigs = ['tsconfig.build.json', 'tsconfig.page.json'];
const buildInfos = ['dist/.tsbuildinfo', 'dist/page/.tsbuildinfo'];
/** The files in a package's dist/ that belong to other outputs. */
const foreignFiles = ['built-page.js', 'commit.txt'];

/** @type {import('./outputs.js').Output} */
export const compiledOutput = {
  async build({ hasSameWorkspace }) {
    const previous = hasSameWorkspace ? kit.readRecord(root, 'compiled') : undefined;
    const [changedInputs, changedOutputs] = [previous?.inputs, previous?.outputs].map(listChanged);
    const inputs = [...configs];
    const written = [];
    for (const dir of kit.findPackages(root).values()) {
      const sources = kit.listFiles(join(root, dir, 'src')).filter((path) => /\.tsx?$/.test(path));
      const emitted = sources.flatMap(listEmitted);
      inputs.push(`${dir}/src/`, ...sources.map((path) => `${dir}/src/${path}`));
      const ownConfigs = projectConfigs.map((name) => `${dir}/${name}`);
      inputs.push(...ownConfigs.filter((path) => existsSync(join(root, path))));
      written.push(...emitted.map((path) => `${dir}/dist/${path}`));
      written.push(...buildInfos.map((path) => `${dir}/${path}`));
      const isInPackage = (/** @type {string} */ path) => path.startsWith(`${dir}/`);
      const isReusable =
        changedOutputs?.some(isInPackage) === false &&
        changedInputs?.every((path) => !configs.includes(path));
      if (isReusable === true && changedInputs?.some(isInPackage) === false) continue;
      removeOrphans(join(root, dir, 'dist'), emitted);
      for (const file of buildInfos.map((path) => join(root, dir, path))) {
        // tsc compares the content of each source that is newer than this file.
        if (isReusable === true && existsSync(file)) utimesSync(file, 1, 1);
        else rmSync(file, { force: true });
      }
    }
    return { inputs, written, ...(await runTsc()) };
  },
};

/** @param {FileStates | undefined} states */
function listChanged(states) {
  return states && Object.keys(states).filter((path) => kit.hasChanged(root, states, path));
}

/** @param {string} source */
function listEmitted(source) {
  if (source.endsWith('.d.ts')) return [];
  return ['js', 'js.map', 'd.ts', 'd.ts.map'].map((end) => source.replace(/tsx?$/, end));
}

/** @param {string} distDir @param {readonly string[]} emitted */
function removeOrphans(distDir, emitted) {
  const expected = new Set([...emitted, ...foreignFiles]);
  for (const path of kit.listFiles(distDir)) if (!expected.has(path)) rmSync(join(distDir, path));
}

/** tsc writes its output despite type errors, so they are a result. Rejects if tsc itself fails. */
async function runTsc() {
  const args = ['node_modules/typescript/bin/tsc', '-b', '--checkers', '1', '--pretty', 'false'];
  // tsc is a Go program. Collecting garbage less often saves a sixth of its processor time.
  const env = { GOGC: '400', ...process.env };
  const child = spawn(process.execPath, args, {
    cwd: root,
    env,
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  if (child.pid !== undefined) extendLock(child.pid);
  const [output, [code, signal]] = await Promise.all([text(child.stdout), once(child, 'exit')]);
  if (code === 0) return {};
  // An error without a position in a source, such as a full disk, may not happen again.
  const errors = output.split('\n').filter((line) => /\berror TS\d+:/.test(line));
  const hasOnlyTypeErrors = errors.every((line) => /\.tsx?\(\d+,\d+\): /.test(line));
  if (errors.length > 0 && hasOnlyTypeErrors && signal === null) return { typeErrors: output };
  throw new Error(`${output}tsc exited with ${code ?? signal}`);
}
