// Implements `corral cp`, which copies files and directories between nodes and the host. `-` stands
// for a tar archive on stdin or stdout.
import { resolve } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { copyFiles, filesBelow, packFiles, unpackFiles } from '@corral/cluster';
import type { Cluster } from '@corral/cluster';
import type { Context } from '../context/context.js';
import { tell } from '../context/context.js';
import { UsageError } from '../render/error.js';
import type { CommonOptions } from '../options/forms.js';
import { findNode, openCluster } from '../options/options.js';

type Named = { readonly node: string | undefined; readonly path: string };
type Place = Parameters<typeof copyFiles>[0];

export async function runCopy(
  source: string,
  target: string,
  flags: CommonOptions,
  context: Context,
): Promise<void> {
  const [from, to] = [readPlace(source), readPlace(target)];
  if (from.node === undefined && to.node === undefined) {
    throw new UsageError(
      `cp ${source} ${target}: the source or the target must be on a node (NODE:PATH)`,
    );
  }
  const cluster = await openCluster(undefined, flags, context);
  const placeOf = (named: Named): Promise<Place> => findPlace(named, cluster, context);
  if (target === '-') {
    const archive = await packFiles(await placeOf(from));
    // Leave stdout open: it belongs to the process, and its reader may already have closed it.
    await pipeline(archive, context.ends.stdout, { end: false });
    return;
  }
  const place = await placeOf(to);
  if (source === '-') {
    const { stdin } = context.ends;
    if (stdin === undefined)
      throw new UsageError('cp -: stdin is not available; pipe a tar archive into the command');
    await unpackFiles(stdin, place);
  } else await copyFiles(await placeOf(from), place);
  if (flags.quiet !== true) tell(context, `copied ${source} to ${target}\n`);
}

/**
 * Parses `NODE:PATH`. Text that starts with a slash or a dot, or has a slash before the colon, is a
 * path on the host.
 */
export function readPlace(text: string): Named {
  const match = /^([^/.:][^/:]*):(.*)$/s.exec(text);
  if (match === null) return { node: undefined, path: text };
  const [, node = '', path = ''] = match;
  if (path === '') throw new UsageError(`${text}: expected a path after the colon`);
  return { node, path };
}

async function findPlace(named: Named, cluster: Cluster, context: Context): Promise<Place> {
  if (named.node === undefined) {
    // `resolve` drops a trailing `/` or `/.`, which affects how a directory is copied.
    const end = /\/\.?$/.exec(named.path)?.[0] ?? '';
    const path = resolve(context.folder, named.path);
    return { side: filesBelow('/', ''), path: `${path === '/' ? '' : path}${end}` };
  }
  const node = await findNode(cluster, named.node);
  const { files } = cluster.access(node, context.environment);
  return { side: files, path: named.path.startsWith('/') ? named.path : `/${named.path}` };
}
