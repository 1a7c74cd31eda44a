// Prints a hint after etcdctl's output if it looked up a key in one API that exists only in the other.
import { nameFlag, servesV3 } from '@corral/cluster';
import type { Cluster } from '@corral/cluster';
import type { Remedy } from '@corral/kit';
import type { Context } from '../../context/context.js';
import { tell } from '../../context/context.js';
import { lineOf } from '../../words/other-words.js';

/** The exit code of etcdctl v2 when the server returns an error. */
const refusedCode = 4;
const answerLimitMs = 2_000;

type Read = { readonly verb: string; readonly key: string; readonly isPrefix: boolean };

/** Suggests the equivalent command for the other API, if the key exists there. `code` is etcdctl's exit code. */
export async function explainApi(
  cluster: Cluster,
  words: readonly string[],
  { api, code }: { readonly api: '2' | '3'; readonly code: number },
  context: Context,
): Promise<void> {
  const read = readOf(words);
  if (read === undefined || !servesV3(cluster.plan)) return;
  try {
    if (api === '2' && code === refusedCode) {
      const line = await lineOfV3(cluster, read);
      if (line !== undefined) tell(context, `corral: that key exists in the v3 API: ${line}\n`);
    }
    // An empty v3 result is not an error, so look for a hint only on a terminal, and do not slow
    // scripts down.
    if (api === '3' && code === 0 && context.terminal.live) {
      const line = await lineOfV2(cluster, read);
      if (line !== undefined) tell(context, `corral: that key exists in the v2 API: ${line}\n`);
    }
  } catch {
    // The server requires authentication or does not respond. etcdctl has already reported that.
  }
}

/** Returns undefined unless the command reads exactly one key or prefix. */
function readOf(words: readonly string[]): Read | undefined {
  const [verb = '', key = '', ...more] = words.filter((word) => !word.startsWith('-'));
  if (!['get', 'ls'].includes(verb) || key === '' || more.length > 0) return undefined;
  return { verb, key, isPrefix: verb === 'ls' || words.includes('--prefix') };
}

/** Returns the v3 command that reads a key that is missing in v2. The v3 key may lack the leading slash. */
async function lineOfV3(
  cluster: Cluster,
  { verb, key, isPrefix }: Read,
): Promise<Remedy | undefined> {
  await using client = await cluster.etcd3({ timeoutMs: answerLimitMs });
  for (const one of new Set([key, key.replace(/^\//, '')])) {
    if (one === '') continue;
    const { count } = await client.list(isPrefix ? { prefix: one } : one, { limit: 1 });
    if (count === 0) continue;
    const names = verb === 'ls' ? ['--keys-only'] : [];
    const line = lineOf(['get', ...(isPrefix ? ['--prefix', ...names] : []), one]);
    return `ETCDCTL_API=3 corral etcdctl${nameFlag(cluster.name)} ${line}`;
  }
  return undefined;
}

/** Returns the v2 command that reads a key, if the key does not exist in v3. */
async function lineOfV2(cluster: Cluster, { key, isPrefix }: Read): Promise<Remedy | undefined> {
  await using inV3 = await cluster.etcd3({ timeoutMs: answerLimitMs });
  const { count } = await inV3.list(isPrefix ? { prefix: key } : key, { limit: 1 });
  if (count > 0) return undefined;
  await using inV2 = await cluster.client({ timeoutMs: answerLimitMs });
  const { node } = await inV2.keys.get(key);
  const line = lineOf([node.dir ? 'ls' : 'get', node.key]);
  return `ETCDCTL_API=2 corral etcdctl${nameFlag(cluster.name)} ${line}`;
}
