// The `etcd` program: a server with the flags of etcd 3.6.
import { decodeText, errorMessage, readLimited } from '@corral/kit';
import { findConfigFile } from '@corral/server-kit';
import type { ConfigFile } from '@corral/server-kit';
import { etcd } from './config/flags.js';
import { runServer } from './server-main.js';

const configBytesMax = 1024 * 1024;

const unsupportedSubcommands: ReadonlyMap<string | undefined, string> = new Map([
  [
    'gateway',
    'give clients the URLs of all members, or put a TCP load balancer in front of the members',
  ],
  ['grpc-proxy', 'give clients the URLs of all members'],
]);

async function main(): Promise<void> {
  const [, , ...args] = process.argv;
  const alternative = unsupportedSubcommands.get(args[0]);
  if (alternative !== undefined) {
    process.stderr.write(`etcd ${args[0] ?? ''} is not supported: ${alternative}\n`);
    process.exit(2);
  }
  const path = findConfigFile(etcd, args, process.env);
  await runServer(etcd, path === undefined ? undefined : await loadConfigFile(path));
}

async function loadConfigFile(path: string): Promise<ConfigFile> {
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
