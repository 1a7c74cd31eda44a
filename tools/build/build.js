// Brings outputs of the build up to date, and rebuilds only the stale ones. outputs.js has their names.
//
//   node tools/build/build.js [--ignore-type-errors] [OUTPUT_OR_GROUP...]     by default, the group `package`
import * as fs from 'node:fs';
import { availableParallelism } from 'node:os';
import { basename, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { kit, kitCode, root } from './kit.js';
import { lockBuild } from './lock.js';
import { groups, outputs } from './outputs.js';
import { requireOwnPackages } from './workspace-links.js';

/**
 * @import { Output } from './outputs.js'
 * @typedef {ReturnType<typeof readKeys>} Keys
 */

await main();

async function main() {
  requireOwnPackages(root);
  const { values: flags, positionals } = parseArgs({
    options: { 'ignore-type-errors': { type: 'boolean' } },
    allowPositionals: true,
  });
  const codeHash = hashBuildCode();
  const keys = readKeys(codeHash);
  const names = selectOutputs(positionals.length === 0 ? ['package'] : positionals, keys);
  const isCurrent = (/** @type {string} */ name) =>
    kit.isCurrent(root, kit.readRecord(root, name), computeKey(name, keys));
  if (!isWritable()) requireUnchangedSources(names, keys);
  else if (!names.every(isCurrent) || listLeftovers(names).some((path) => !isLocalCache(path))) {
    await lockBuild();
    // The workspace may have changed during the wait for the lock.
    const rebuilt = await updateOutputs(names, readKeys(codeHash));
    for (const path of listLeftovers(names))
      if (rebuilt.length > 0 || !isLocalCache(path)) fs.rmSync(path, { force: true });
    if (isComplete(names)) removeEmptyDirs(join(root, 'dist'));
    const list = rebuilt.length > 8 ? `${rebuilt.length} outputs` : rebuilt.sort().join(', ');
    if (list !== '') console.error(`built ${list} in ${process.uptime().toFixed(1)} s`);
  }
  const typeErrors = names.includes('compiled') && kit.readRecord(root, 'compiled')?.result;
  if (typeof typeErrors === 'string' && flags['ignore-type-errors'] !== true) fail(typeErrors);
}

function hashBuildCode() {
  const dir = import.meta.dirname;
  const files = kit.listFiles(dir).filter((file) => /\.js$|^bundled\//.test(file));
  return kit.hashContent(
    [kitCode, ...files.map((file) => fs.readFileSync(join(dir, file)))].join(),
  );
}

/** The key of every record starts with `common`. */
function readKeys(/** @type {string} */ codeHash) {
  const workspace = kit.hashWorkspace(root);
  return { workspace, common: `${codeHash} ${workspace} ` };
}

/** @param {string} name @param {Keys} keys */
function computeKey(name, keys) {
  return keys.common + (findOutput(name).key?.() ?? '');
}

/** @param {readonly string[]} args @param {Keys} keys */
function selectOutputs(args, keys) {
  const requested = args.flatMap(expand);
  // The launchers start every program, so they must not be from another version of the build than the CLI.
  const needsEverything =
    requested.includes('launchers') && !kit.readRecord(root, 'corral')?.key.startsWith(keys.common);
  return groups.package.filter((name) => needsEverything || requested.includes(name));
}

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

function isComplete(/** @type {readonly string[]} */ names) {
  return names.length === groups.package.length;
}

function isWritable() {
  try {
    fs.accessSync(root, fs.constants.W_OK);
    return true;
  } catch {
    return false;
  }
}

/** @param {readonly string[]} names @param {Keys} keys */
function requireUnchangedSources(names, keys) {
  for (const name of names) {
    const record = kit.readRecord(root, name);
    // Another user's git may not tell the commit, and another Node only starts the programs more slowly.
    if (record?.key.startsWith(keys.common) && kit.isCurrent(root, record, record.key)) continue;
    fail(`${name} is stale, but you cannot write to ${root}. Have its owner run: npm run package`);
  }
}

/**
 * Rebuilds each stale output after those that it needs, and returns the names of the rebuilt ones.
 *
 * @param {readonly string[]} names @param {Keys} keys
 */
async function updateOutputs(names, keys) {
  /** @type {Map<string, Promise<void>>} */
  const updates = new Map();
  /** @type {string[]} */
  const rebuilt = [];
  const [queue, checkQueue] = [createQueue(availableParallelism() + 1), createQueue(1)];

  const results = await Promise.allSettled(names.map(update));
  // Outputs that share a broken source fail with the same message.
  const errors = results.flatMap((result) => ('reason' in result ? describe(result.reason) : []));
  return errors.length === 0 ? rebuilt : fail([...new Set(errors)].join('\n'));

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
    await checkQueue(() => sleep(1));
    const key = computeKey(name, keys);
    const previous = kit.readRecord(root, name);
    if (kit.isCurrent(root, previous, key)) return;
    const saveRecord = kit.startRecord(root, name, key);
    const hasSameWorkspace = previous?.key.includes(keys.workspace) === true;
    const built = await output.build({ hasSameWorkspace, update, queue });
    const { inputs, files = {}, written = [] } = built;
    for (const [path, content] of Object.entries(files)) publish(path, content);
    saveRecord({ inputs, outputs: [...Object.keys(files), ...written], result: built.typeErrors });
    rebuilt.push(name);
  }
}

/** Leaves an identical file alone, so that nothing mistakes it for a new one. */
function publish(/** @type {string} */ path, /** @type {string | Buffer} */ content) {
  const file = join(root, path);
  if (!fs.existsSync(file) || !fs.readFileSync(file).equals(Buffer.from(content)))
    kit.replaceFile(file, content);
  if (/^dist\/bin\/[^.]+$/.test(path)) fs.chmodSync(file, 0o755);
}

/** Lists the files in dist/ that no output has written. Only a complete build can tell. */
function listLeftovers(/** @type {readonly string[]} */ names) {
  if (!isComplete(names)) return [];
  const known = new Set(
    names.flatMap((name) => Object.keys(kit.readRecord(root, name)?.outputs ?? {})),
  );
  return fs
    .readdirSync(join(root, 'dist'), { recursive: true, withFileTypes: true })
    .filter((entry) => !entry.isDirectory())
    .map((entry) => join(entry.parentPath, entry.name))
    .filter((path) => !known.has(path.slice(root.length + 1)));
}

/** Programs write these code caches themselves. They stay until something is rebuilt. */
function isLocalCache(/** @type {string} */ path) {
  return basename(path).startsWith('local-cache.');
}

/** @param {string} dir */
function removeEmptyDirs(dir) {
  for (const entry of fs.readdirSync(dir, { withFileTypes: true }))
    if (entry.isDirectory()) removeEmptyDirs(join(dir, entry.name));
  if (fs.readdirSync(dir).length === 0) fs.rmdirSync(dir);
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
