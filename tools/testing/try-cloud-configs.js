// Boots each cloud-config in a directory in three setups: on one central node, on three central
// nodes, and on a worker. Uses the process runtime, prints a table of results, and cleans up
// afterward. Run `npm run build` first.
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { parseArgs } from 'node:util';
import { parseUserData, substituteAddresses } from '@corral/cloudinit';
import { Cluster, readCloudConfig } from '@corral/cluster';
import { programNamesIn } from '@corral/kit';

/** @typedef {import('@corral/cluster').CloudConfigFile} CloudConfigFile */
/** @typedef {{ readonly central: number, readonly workers: number, readonly role: 'central' | 'worker' }} Setup */
/** @typedef {{ readonly cell: string, readonly messages: readonly string[] }} Result */

/** @type {Readonly<Record<string, Setup>>} */
const setups = {
  'CENTRAL 1': { central: 1, workers: 0, role: 'central' },
  'CENTRAL 3': { central: 3, workers: 0, role: 'central' },
  WORKER: { central: 1, workers: 1, role: 'worker' },
};
const builtinNames = new Set(programNamesIn('everywhere'));
const bootTimeoutMs = 60_000;
const usage = `usage: node tools/testing/try-cloud-configs.js DIRECTORY [--units] [FILTER...]

Boots each cloud-config (*.yaml, *.yml) in DIRECTORY in three setups: on one central node, on three central
nodes, and on a worker. Prints the boot time, or why the boot failed. With FILTER, tests only the files whose
names contain one of the filters.

  --units     Also boot files whose units run third-party programs. By default these are only validated.
  -h, --help  Show this help

Files with "validate-only" in their names are never booted. Exits with 1 if a boot failed.
`;

/**
 * Lists the programs that the units in a cloud-config run, other than Corral's own.
 *
 * @param {CloudConfigFile} file
 * @returns {readonly string[]}
 */
function listThirdPartyPrograms({ text }) {
  const address = '127.0.0.1';
  const data = parseUserData(
    substituteAddresses(text, { privateIpv4: address, publicIpv4: address }),
  );
  if (data.kind !== 'cloud-config') return [];
  const unitTexts = data.config.units.flatMap((unit) => [
    unit.content,
    ...unit.dropIns.map(({ content }) => content),
  ]);
  const paths = unitTexts.flatMap((unitText) => [
    ...unitText.matchAll(/^\s*Exec\w+\s*=\s*[-@:+!]*(\S+)/gm),
  ]);
  return [...new Set(paths.map(([, path = '']) => basename(path)))].filter(
    (name) => !builtinNames.has(name),
  );
}

/**
 * @param {CloudConfigFile} file
 * @param {Setup} setup
 * @param {string} home
 * @returns {Promise<Result>}
 */
async function boot(file, { role, central, workers }, home) {
  /** @type {string[]} */
  const messages = [];
  const startMs = performance.now();
  const name = `try-${process.pid}`;
  const cloudConfigs = { [role]: file };
  const spec = { name, central, workers, cloudConfigs, ignoreUnknown: false };
  const signal = AbortSignal.timeout(bootTimeoutMs);
  /** @param {import('@corral/cluster').Progress} progress */
  const onProgress = (progress) => {
    if (progress.kind === 'warning') messages.push(progress.text);
  };
  try {
    const cluster = await Cluster.up({ home, spec, signal, onProgress });
    try {
      const seconds = ((performance.now() - startMs) / 1000).toFixed(1);
      const { nodes } = await cluster.status();
      for (const unit of nodes.at(-1)?.units ?? []) {
        if (unit.state !== 'active')
          messages.push(`${unit.name} ${unit.state}: ${unit.reason ?? ''}`);
      }
      return { cell: `${seconds} s`, messages };
    } finally {
      await cluster.down();
    }
  } catch (error) {
    const {
      code = '',
      message = '',
      remedies = [],
    } = /** @type {{ code?: string, message?: string, remedies?: string[] }} */ (error);
    const fixHint = remedies.length > 0 ? `. Fix: ${remedies[0]}` : '';
    // These two errors mean that Corral rejected the file before it started anything. That is the
    // correct outcome for a file that cannot boot, so it is not a failure.
    const cell = ['E_CLOUD_CONFIG', 'E_CONFIG'].includes(code) ? 'refused' : 'FAILED';
    return { cell, messages: [...messages, `${code} ${message}${fixHint}`] };
  }
}

/**
 * @param {string} path
 * @param {boolean} allowThirdParty
 * @param {string} home
 * @returns {Promise<Result[]>}
 */
async function tryFile(path, allowThirdParty, home) {
  try {
    const file = readCloudConfig(path);
    const thirdPartyPrograms = allowThirdParty ? [] : listThirdPartyPrograms(file);
    if (path.includes('validate-only') || thirdPartyPrograms.length > 0) {
      const { findings } = parseUserData(file.text);
      const skipReasons =
        thirdPartyPrograms.length > 0
          ? [
              `its units run third-party programs (use --units to boot it): ${thirdPartyPrograms.join(' ')}`,
            ]
          : [];
      const findingLines = findings.map(
        ({ line, column, message }) => `${line}:${column} ${message}`,
      );
      return [{ cell: 'not booted', messages: [...skipReasons, ...findingLines] }];
    }
    const results = [];
    for (const setup of Object.values(setups)) results.push(await boot(file, setup, home));
    return results;
  } catch (error) {
    return [{ cell: 'refused', messages: [String(error)] }];
  }
}

/**
 * @param {string} message
 * @returns {never}
 */
function exitWithUsageError(message) {
  process.stderr.write(
    `${message}. Run node tools/testing/try-cloud-configs.js --help for usage.\n`,
  );
  process.exit(2);
}

function parseCommandLine() {
  try {
    return parseArgs({
      allowPositionals: true,
      options: {
        units: { type: 'boolean', default: false },
        help: { type: 'boolean', short: 'h', default: false },
      },
    });
  } catch (error) {
    // Keep only the first sentence. The rest of the parseArgs message is advice on arguments that
    // start with a dash.
    return exitWithUsageError(/** @type {Error} */ (error).message.split('. ')[0] ?? '');
  }
}

/** @param {string} dir */
function listFiles(dir) {
  try {
    return readdirSync(dir).filter((name) => /\.ya?ml$/.test(name));
  } catch (error) {
    return exitWithUsageError(`${dir} cannot be read: ${/** @type {Error} */ (error).message}`);
  }
}

const { values, positionals } = parseCommandLine();
if (values.help) {
  process.stdout.write(usage);
  process.exit();
}
const [dir = exitWithUsageError('DIRECTORY is missing'), ...filters] = positionals;
const names = listFiles(dir);
const selectedNames = names.filter(
  (name) => filters.length === 0 || filters.some((filter) => name.includes(filter)),
);
if (selectedNames.length === 0)
  exitWithUsageError(`${dir} contains no matching *.yaml or *.yml file`);
const width = Math.max(0, ...selectedNames.map((name) => name.length));
const home = mkdtempSync(join(tmpdir(), 'corral-try-'));
let failures = 0;
const headers = Object.keys(setups).map((header) => header.padEnd(10));
process.stdout.write(`${'FILE'.padEnd(width)}  ${headers.join('')}\n`);
for (const name of selectedNames.sort()) {
  const results = await tryFile(join(dir, name), values.units, home);
  failures += results.filter(({ cell }) => cell === 'FAILED').length;
  const cells = results.map(({ cell }) => cell.padEnd(10)).join('');
  process.stdout.write(`${name.padEnd(width)}  ${cells.trimEnd()}\n`);
  const messages = new Set(results.flatMap((result) => result.messages));
  for (const line of messages) process.stdout.write(`    ${line.replaceAll(`${dir}/`, '')}\n`);
}
rmSync(home, { recursive: true, force: true });
process.exitCode = failures > 0 ? 1 : 0;
