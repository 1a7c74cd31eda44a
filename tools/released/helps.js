// Prints the `--help` output of several subcommands of one program as a JSON array. Starting Node
// once for each subcommand would be slow.
//
//   node tools/released/helps.js ROOT PROGRAM '[["status"],["node","add"]]'
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';

const [root, program, commands] = process.argv.slice(2);
const { signal } = new AbortController();
const colour = { stdout: false, stderr: false };

/**
 * Loaders for the built programs that have subcommands. Each returns a function that takes
 * arguments and streams.
 */
const programs = {
  async corral() {
    const { runCommand } = await load('cli/dist/index.js');
    const terminal = { live: false, screen: false, colour, unicode: true, width: 200 };
    return (words, streams) => runCommand(words, { streams, terminal, environment: {}, signal });
  },
  async etcdctl() {
    const { runEtcdctl } = await load('etcd-client/dist/etcdctl/run.js');
    return (words, streams) => runEtcdctl(words, { ...streams, environment: {}, signal });
  },
  async etcdutl() {
    const { runEtcdutl } = await load('etcd-client/dist/etcdutl/run.js');
    return runEtcdutl;
  },
  async fleetctl() {
    const { runFleetctl } = await load('fleet/dist/fleetctl/run.js');
    return (words, streams) => runFleetctl(words, { ...streams, environment: {}, signal });
  },
  async locksmithctl() {
    const { runLocksmithctl } = await load('locksmith/dist/locksmithctl/run.js');
    return (words, streams) => runLocksmithctl(words, { ...streams, environment: {}, signal });
  },
};

function load(path) {
  return import(pathToFileURL(join(root, 'packages', path)).href);
}

const run = await programs[program]();
const helps = [];
for (const words of JSON.parse(commands)) {
  let text = '';
  const show = (more) => (text += more);
  await run([...words, '--help'], { stdout: show, stderr: show });
  helps.push(text);
}
process.stdout.write(JSON.stringify(helps));
