// The `etcd` program: a server with the flags of etcd 3.6.
import { decodeText, errorMessage, readLimited } from '@corral/kit';
import { configFileOf } from '@corral/server-kit';
import type { ConfigFile } from '@corral/server-kit';
import { etcd } from './config/flags.js';
import { runServer } from './server-main.js';

const configBytesMax = 1024 * 1024;

const notHere: ReadonlyMap<string | undefined, string> = new Map([
  [
    'gateway',
    'give clients the URLs of all members, or put a TCP load balancer in front of the members',
  ],
  ['grpc-proxy', 'give clients the URLs of all members'],
]);

async function main(): Promise<void> {
  const [, , ...words] = process.argv;
  const instead = notHere.get(words[0]);
  if (instead !== undefined) {
    process.stderr.write(`etcd ${words[0] ?? ''} is not supported: ${instead}\n`);
    process.exit(2);
  }
  const path = configFileOf(etcd, words, process.env);
  await runServer(etcd, path === undefined ? undefined : await load(path));
}

async function load(path: string): Promise<ConfigFile> {
  try {
    const text = decodeText(await readLimited(path, configBytesMax));
    const { parseConfigText, readConfigFile } = await import('./config/config-file.js');
    return readConfigFile(etcd, path, parseConfigText(text));
  } catch (error) {
    process.stderr.write(`cannot read the configuration file ${path}: ${errorMessage(error)}\n`);
    process.exit(1);
  }
}

void main();
