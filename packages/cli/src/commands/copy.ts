// Implements `corral cp`, which copies files and directories between nodes and the host. `-` stands
// for a tar archive on stdin or stdout.
import { resolve } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { copyFiles, createFileAccess, packFiles, unpackFiles } from '@corral/cluster';
import type { Cluster } from '@corral/cluster';
import type { Context } from '../context/context.js';
import { printErr } from '../context/context.js';
import { consumeStdin } from '../context/stdin.js';
import { UsageError } from '../render/error.js';
import type { CommonOptions } from '../options/output-format.js';
import { findNode } from '../options/options.js';
import { openCluster } from '../options/select-cluster.js';

type CopyOperand = { readonly node: string | undefined; readonly path: string };
type CopyLocation = Parameters<typeof copyFiles>[0];

export async function runCopy(
  source: string,
  target: string,
  flags: CommonOptions,
  context: Context,
): Promise<void> {
  const [from, to] = [parseCopyOperand(source), parseCopyOperand(target)];
  if (from.node === undefined && to.node === undefined) {
    throw new UsageError(
      `cp ${source} ${target}: the source or the target must be on a node (NODE:PATH)`,
    );
  }
  const cluster = await openCluster(undefined, flags, context);
  const locate = (operand: CopyOperand): Promise<CopyLocation> =>
    resolveLocation(operand, cluster, context);
  if (target === '-') {
    const archive = await packFiles(await locate(from));
    // Leave stdout open: it belongs to the process, and its reader may already have closed it.
    await pipeline(archive, context.ends.stdout, { end: false });
    return;
  }
  const destination = await locate(to);
  if (source === '-') {
    const { stdin } = context.ends;
    if (stdin === undefined)
      throw new UsageError('cp -: stdin is not available; pipe a tar archive into the command');
    await consumeStdin(stdin, context.signal, (archive) => unpackFiles(archive, destination));
  } else await copyFiles(await locate(from), destination);
  if (flags.quiet !== true) printErr(context, `copied ${source} to ${target}\n`);
}

/**
 * Parses `NODE:PATH`. Text that starts with a slash or a dot, or has a slash before the colon, is a
 * path on the host.
 */
export function parseCopyOperand(text: string): CopyOperand {
  const match = /^([^/.:][^/:]*):(.*)$/s.exec(text);
  if (match === null) return { node: undefined, path: text };
  const [, node = '', path = ''] = match;
  if (path === '') throw new UsageError(`${text}: expected a path after the colon`);
  return { node, path };
}

async function resolveLocation(
  operand: CopyOperand,
  cluster: Cluster,
  context: Context,
): Promise<CopyLocation> {
  if (operand.node === undefined) {
    // Keep a trailing `/` or `/.`, which `resolve` drops, because it affects how a directory is copied.
    const suffix = /\/\.?$/.exec(operand.path)?.[0] ?? '';
    const path = resolve(context.folder, operand.path);
    return { side: createFileAccess('/', ''), path: `${path === '/' ? '' : path}${suffix}` };
  }
  const node = await findNode(cluster, operand.node);
  const { files } = cluster.access(node, context.environment);
  return { side: files, path: operand.path.startsWith('/') ? operand.path : `/${operand.path}` };
}
