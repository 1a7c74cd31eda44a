// Brings outputs of the build up to date, and rebuilds only the stale ones. outputs.js has their names.
//
//   node tools/build/build.js [--ignore-type-errors] [OUTPUT_OR_GROUP...]     by default, the group `package`
import {
  accessSync,
  chmodSync,
  constants,
  existsSync,
  readFileSync,
  readdirSync,
  rmSync,
  rmdirSync,
} from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { kit, kitCode, root } from './kit.js';
import { lockBuild } from './lock.js';
import { groups, outputs } from './outputs.js';
import { requireOwnPackages } from './workspace-links.js';

/** @import { Output } from './outputs.js' */

requireOwnPackages(root);
const { values: flags, positionals } = parseArgs({
  options: { 'ignore-type-errors': { type: 'boolean' } },
  allowPositionals: true,
});
const scripts = kit.listFiles(import.meta.dirname).filter((file) => file.endsWith('.js'));
const codeHash = kit.hashContent(
  [kitCode, ...scripts.map((file) => readFileSync(join(import.meta.dirname, file)))].join(),
);
let workspaceHash = kit.hashWorkspace(root);
const requested = (positionals.length === 0 ? ['package'] : positionals).flatMap(expand);
// The launchers start every program, so they must not be from another version of the build than the CLI.
const needsEverything =
  requested.includes('launchers') && !hasCommonKey(kit.readRecord(root, 'corral'));
const names = groups.package.filter((name) => needsEverything || requested.includes(name));
const isComplete = names.length === groups.package.length;
/** @type {Map<string, Promise<void>>} */
const updates = new Map();
/** @type {string[]} */
const rebuilt = [];
let lastTurn = Promise.resolve();
const queue = createQueue(availableParallelism() + 1);

if (!isWritable()) {
  // Another user's git may not tell the commit, and another Node only starts the programs more slowly.
  const stale = names.find((name) => {
    const record = kit.readRecord(root, name);
    return !hasCommonKey(record) || !kit.isCurrent(root, record, record?.key ?? '');
  });
  if (stale !== undefined)
    fail(`${stale} is stale, but you cannot write to ${root}. Have its owner run: npm run package`);
} else if (!names.every(isCurrent) || listLeftovers().length > 0) {
  await lockBuild();
  workspaceHash = kit.hashWorkspace(root);
  const results = await Promise.allSettled(names.map(update));
  // Outputs that share a broken source fail with the same message.
  const errors = new Set(
    results.flatMap((result) => ('reason' in result ? describe(result.reason) : [])),
  );
  if (errors.size > 0) fail([...errors].join('\n'));
  for (const path of listLeftovers()) rmSync(path, { force: true });
  if (isComplete) removeEmptyDirs(join(root, 'dist'));
  const list = rebuilt.length > 8 ? `${rebuilt.length} outputs` : rebuilt.sort().join(', ');
  if (list !== '') console.error(`built ${list} in ${process.uptime().toFixed(1)} s`);
}
const typeErrors = names.includes('compiled')
  ? kit.readRecord(root, 'compiled')?.result
  : undefined;
if (typeof typeErrors === 'string' && flags['ignore-type-errors'] !== true) fail(typeErrors);

/** @param {string} name @returns {readonly string[]} */
function expand(name) {
  const group = Object.entries(groups).find(([groupName]) => groupName === name)?.[1];
  return group?.flatMap(expand) ?? [...(findOutput(name).needs ?? []).flatMap(expand), name];
}

/** @param {string} name @returns {Output} */
function findOutput(name) {
  const known = [...Object.keys(groups), ...groups.package].join(', ');
  return outputs[name] ?? fail(`unknown output "${name}". Choose from: ${known}`);
}

/** @param {string} name */
function computeKey(name) {
  return `${codeHash} ${workspaceHash} ${findOutput(name).key?.() ?? ''}`;
}

/** @param {{ readonly key: string } | undefined} record */
function hasCommonKey(record) {
  return record?.key.startsWith(`${codeHash} ${workspaceHash} `) === true;
}

function isWritable() {
  try {
    accessSync(root, constants.W_OK);
    return true;
  } catch {
    return false;
  }
}

/** @param {string} name */
function isCurrent(name) {
  return kit.isCurrent(root, kit.readRecord(root, name), computeKey(name));
}

/** @param {string} name @returns {Promise<void>} */
function update(name) {
  const promise = updates.get(name) ?? buildIfStale(name);
  updates.set(name, promise);
  return promise;
}

/** @param {string} name */
async function buildIfStale(name) {
  const output = findOutput(name);
  await Promise.all((output.needs ?? []).map(update));
  // Pause between the checks of outputs, because a bundle that has started needs this thread for its plugins.
  await (lastTurn = lastTurn.then(() => sleep(1)));
  const key = computeKey(name);
  const previous = kit.readRecord(root, name);
  if (kit.isCurrent(root, previous, key)) return;
  const saveRecord = kit.startRecord(root, name, key);
  const built = await output.build({
    hasSameWorkspace: previous?.key.includes(workspaceHash) === true,
    update,
    queue,
  });
  const { inputs, files = {}, written = [] } = built;
  for (const [path, content] of Object.entries(files)) publish(path, content);
  saveRecord({ inputs, outputs: [...Object.keys(files), ...written], result: built.typeErrors });
  rebuilt.push(name);
}

/** Leaves an identical file alone, so that nothing mistakes it for a new one. */
function publish(/** @type {string} */ path, /** @type {string | Buffer} */ content) {
  const file = join(root, path);
  if (!existsSync(file) || !readFileSync(file).equals(Buffer.from(content)))
    kit.replaceFile(file, content);
  if (/^dist\/bin\/[^.]+$/.test(path)) chmodSync(file, 0o755);
}

/** Lists the files in dist/ that no output has written, except the code caches that programs write. */
function listLeftovers() {
  if (!isComplete) return [];
  const known = new Set(
    names.flatMap((name) => Object.keys(kit.readRecord(root, name)?.outputs ?? {})),
  );
  return readdirSync(join(root, 'dist'), { recursive: true, withFileTypes: true })
    .filter((entry) => !entry.isDirectory())
    .filter(({ name }) => rebuilt.length > 0 || !name.startsWith('local-cache.'))
    .map((entry) => join(entry.parentPath, entry.name))
    .filter((path) => !known.has(path.slice(root.length + 1)));
}

/** @param {string} dir */
function removeEmptyDirs(dir) {
  for (const entry of readdirSync(dir, { withFileTypes: true }))
    if (entry.isDirectory()) removeEmptyDirs(join(dir, entry.name));
  if (readdirSync(dir).length === 0) rmdirSync(dir);
}

/** Returns a function that runs at most `size` jobs at once, in the order of the calls. */
function createQueue(/** @type {number} */ size) {
  /** @type {(() => void)[]} */
  const waiting = [];
  let free = size;
  /** @type {<T>(job: () => Promise<T>) => Promise<T>} */
  return async (job) => {
    if (--free < 0) await new Promise((resolve) => waiting.push(() => resolve(undefined)));
    return job().finally(() => {
      free += 1;
      waiting.shift()?.();
    });
  };
}

/** @param {unknown} error @returns {string[]} */
function describe(error) {
  const { errors, message } = /** @type {Error & { errors?: Error[] }} */ (error);
  return errors?.map((cause) => cause.message) ?? [message];
}

/** @param {string} message @returns {never} */
function fail(message) {
  console.error(`${message.trimEnd()}\nthe build failed`);
  process.exit(1);
}
