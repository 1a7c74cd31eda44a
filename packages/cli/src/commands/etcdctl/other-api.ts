// A line behind what etcdctl says, where it asked one API for a key that only the other has.
import { nameFlag, servesV3 } from '@corral/cluster';
import type { Cluster } from '@corral/cluster';
import type { Remedy } from '@corral/kit';
import type { Context } from '../../context/context.js';
import { tell } from '../../context/context.js';
import { lineOf } from '../../words/other-words.js';

/** The exit code of etcdctl for v2 when the server refused it. */
const refusedCode = 4;
const answerLimitMs = 2_000;

type Read = { readonly verb: string; readonly key: string; readonly isPrefix: boolean };

/** `code` is how etcdctl has ended. */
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
    // For v3 an empty answer is none to complain of: no script has to wait for a hint.
    if (api === '3' && code === 0 && context.terminal.live) {
      const line = await lineOfV2(cluster, read);
      if (line !== undefined) tell(context, `corral: that key exists in the v2 API: ${line}\n`);
    }
  } catch {
    // It asks for a user, or nobody answers: etcdctl has said enough.
  }
}

/** Undefined for a command that reads no key, or several. */
function readOf(words: readonly string[]): Read | undefined {
  const [verb = '', key = '', ...more] = words.filter((word) => !word.startsWith('-'));
  if (!['get', 'ls'].includes(verb) || key === '' || more.length > 0) return undefined;
  return { verb, key, isPrefix: verb === 'ls' || words.includes('--prefix') };
}

/** How v3 reads the key that v2 does not have: there it may lack the slash. */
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

/** How v2 reads the key of which v3 has nothing. */
async function lineOfV2(cluster: Cluster, { key, isPrefix }: Read): Promise<Remedy | undefined> {
  await using inV3 = await cluster.etcd3({ timeoutMs: answerLimitMs });
  const { count } = await inV3.list(isPrefix ? { prefix: key } : key, { limit: 1 });
  if (count > 0) return undefined;
  await using inV2 = await cluster.client({ timeoutMs: answerLimitMs });
  const { node } = await inV2.keys.get(key);
  const line = lineOf([node.dir ? 'ls' : 'get', node.key]);
  return `ETCDCTL_API=2 corral etcdctl${nameFlag(cluster.name)} ${line}`;
}
