// Prints the `--help` output of several subcommands of one program as a JSON array. Starting Node
// once for each subcommand would be slow.
//
//   node tools/released/print-help.js ROOT PROGRAM '[["status"],["node","add"]]'
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { findPackageDir } from '@corral/kit/internal';

/** @typedef {Record<'stdout' | 'stderr', (text: string) => void>} Streams */
/** @typedef {(args: string[], streams: Streams) => Promise<unknown>} Run */

const [root = '', program = '', commands = '[]'] = process.argv.slice(2);
const { signal } = new AbortController();
const color = { stdout: false, stderr: false };

/**
 * Loaders for the built programs that have subcommands. Each returns a function that takes
 * arguments and streams.
 *
 * @type {Record<string, () => Promise<Run>>}
 */
const loaders = {
  async corral() {
    const { runCommand } = await load('cli', 'index.js');
    const terminal = { live: false, screen: false, colour: color, unicode: true, width: 200 };
    return (args, streams) => runCommand(args, { streams, terminal, environment: {}, signal });
  },
  async etcdctl() {
    const { runEtcdctl } = await load('etcd-client', 'etcdctl/run.js');
    return (args, streams) => runEtcdctl(args, { ...streams, environment: {}, signal });
  },
  async etcdutl() {
    const { runEtcdutl } = await load('etcd-client', 'etcdutl/run.js');
    return runEtcdutl;
  },
  async fleetctl() {
    const { runFleetctl } = await load('fleet', 'fleetctl/run.js');
    return (args, streams) => runFleetctl(args, { ...streams, environment: {}, signal });
  },
  async locksmithctl() {
    const { runLocksmithctl } = await load('locksmith', 'locksmithctl/run.js');
    return (args, streams) => runLocksmithctl(args, { ...streams, environment: {}, signal });
  },
};

/**
 * @param {string} packageName
 * @param {string} path Relative to the package's build output.
 */
function load(packageName, path) {
  return import(pathToFileURL(join(root, findPackageDir(root, packageName), 'dist', path)).href);
}

const run = await loaders[program]?.();
if (run === undefined) throw new Error(`no loader for the program ${program}`);
const helpTexts = [];
for (const args of JSON.parse(commands)) {
  let text = '';
  /** @param {string} chunk */
  const append = (chunk) => (text += chunk);
  await run([...args, '--help'], { stdout: append, stderr: append });
  helpTexts.push(text);
}
process.stdout.write(JSON.stringify(helpTexts));
