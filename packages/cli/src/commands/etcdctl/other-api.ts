// Prints a hint if etcdctl looked for a key in the v2 API that exists only in v3, or the reverse.
import { nameFlag, servesV3 } from '@corral/cluster';
import type { Cluster } from '@corral/cluster';
import type { Remedy } from '@corral/kit';
import type { Context } from '../../context/context.js';
import { printErr } from '../../context/context.js';
import { toCommandLine } from '../../args/equivalents.js';

/** The exit code of etcdctl v2 when the server returns an error. */
const serverErrorExitCode = 4;
const requestTimeoutMs = 2_000;

type ReadCommand = { readonly verb: string; readonly key: string; readonly isPrefix: boolean };

/**
 * Prints a hint if the key that etcdctl did not find exists in the other API. `api` is the API that etcdctl
 * used, and `code` is its exit code.
 */
export async function suggestOtherApi(
  cluster: Cluster,
  args: readonly string[],
  { api, code }: { readonly api: '2' | '3'; readonly code: number },
  context: Context,
): Promise<void> {
  const read = parseReadCommand(args);
  if (read === undefined || !servesV3(cluster.plan)) return;
  try {
    if (api === '2' && code === serverErrorExitCode) {
      const command = await findV3Command(cluster, read);
      if (command !== undefined)
        printErr(context, `corral: that key exists in the v3 API: ${command}\n`);
    }
    // Look for the key in v2 after every successful v3 read, because v3 also succeeds for a missing key. Do
    // this only on a terminal, so that scripts are not slowed down.
    if (api === '3' && code === 0 && context.terminal.live) {
      const command = await findV2Command(cluster, read);
      if (command !== undefined)
        printErr(context, `corral: that key exists in the v2 API: ${command}\n`);
    }
  } catch {
    // Skip the hint if the lookup fails, for example because it needs authentication or gets no
    // response.
  }
}

/**
 * Parses the arguments of an etcdctl `get` or `ls` command. Returns undefined unless the command reads
 * exactly one key or prefix.
 */
function parseReadCommand(args: readonly string[]): ReadCommand | undefined {
  const [verb = '', key = '', ...extraArgs] = args.filter((arg) => !arg.startsWith('-'));
  if (!['get', 'ls'].includes(verb) || key === '' || extraArgs.length > 0) return undefined;
  return { verb, key, isPrefix: verb === 'ls' || args.includes('--prefix') };
}

/**
 * Returns the command that reads the key with the v3 API, or undefined if v3 does not have the key. Looks up
 * the key both with and without its leading slash.
 */
async function findV3Command(
  cluster: Cluster,
  { verb, key, isPrefix }: ReadCommand,
): Promise<Remedy | undefined> {
  await using client = await cluster.etcd3({ timeoutMs: requestTimeoutMs });
  for (const candidate of new Set([key, key.replace(/^\//, '')])) {
    if (candidate === '') continue;
    const { count } = await client.list(isPrefix ? { prefix: candidate } : candidate, { limit: 1 });
    if (count === 0) continue;
    const keysOnlyArgs = verb === 'ls' ? ['--keys-only'] : [];
    const command = toCommandLine([
      'get',
      ...(isPrefix ? ['--prefix', ...keysOnlyArgs] : []),
      candidate,
    ]);
    return `ETCDCTL_API=3 corral etcdctl${nameFlag(cluster.name)} ${command}`;
  }
  return undefined;
}

/**
 * Returns the command that reads the key with the v2 API. Returns undefined if the key exists in v3. Throws
 * if it exists in neither API.
 */
async function findV2Command(
  cluster: Cluster,
  { key, isPrefix }: ReadCommand,
): Promise<Remedy | undefined> {
  await using v3Client = await cluster.etcd3({ timeoutMs: requestTimeoutMs });
  const { count } = await v3Client.list(isPrefix ? { prefix: key } : key, { limit: 1 });
  if (count > 0) return undefined;
  await using v2Client = await cluster.client({ timeoutMs: requestTimeoutMs });
  const { node } = await v2Client.keys.get(key);
  const command = toCommandLine([node.dir ? 'ls' : 'get', node.key]);
  return `ETCDCTL_API=2 corral etcdctl${nameFlag(cluster.name)} ${command}`;
}
