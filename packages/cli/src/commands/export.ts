// Implements `corral export`, which writes a cluster as deployment files for other machines. The
// file goes to stdout, so that it can be redirected. Features that the export omits are listed on
// stderr.
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join, relative, resolve } from 'node:path';
import type { Cluster } from '@corral/cluster';
import { describeOmission, writers } from '@corral/export';
import type { ExportedCluster, ExportedFile, Omission } from '@corral/export';
import { ClusterError, errorMessage, shellQuote } from '@corral/kit';
import type { Context } from '../context/context.js';
import { show, tell } from '../context/context.js';
import { UsageError } from '../render/error.js';
import { printObject } from '../render/objects.js';
import { outputForm } from '../options/forms.js';
import type { CommonOptions } from '../options/forms.js';
import { openCluster, storeOf } from '../options/options.js';

export type ExportFlags = CommonOptions & {
  readonly store?: string;
  readonly out?: string;
  readonly data?: string;
};

/** Throws UsageError or ClusterError. */
export async function runExport(
  target: string | undefined,
  name: string | undefined,
  flags: ExportFlags,
  context: Context,
): Promise<void> {
  if (target === undefined) return exportDataAlone(flags, context);
  const form = outputForm(flags);
  const write = Object.hasOwn(writers, target) ? writers[target] : undefined;
  if (write === undefined) {
    throw new UsageError(
      `unknown export target "${target}"; expected one of: ${Object.keys(writers).join(', ')}`,
    );
  }
  const store = storeOf(flags.store);
  const cluster = await openCluster(name, flags, context);
  const exported = await cluster.exported({ store });
  const folder = flags.out === undefined ? undefined : resolve(context.folder, flags.out);
  // Generate the files before writing any data, so that a rejected export leaves nothing behind.
  const plain = write(exported);
  if (folder === undefined && form === 'table' && plain.files.length > 1) {
    throw new UsageError(
      `the ${target} export consists of ${plain.files.length} files: use --out DIR to choose a directory for them`,
    );
  }
  if (folder !== undefined) refuseWritten(folder, plain.files);
  const { files, omissions } =
    flags.data === undefined
      ? plain
      : write(
          await withData(cluster, exported, resolve(context.folder, flags.data), {
            beside: folder,
            context,
          }),
        );
  if (folder !== undefined) writeFiles(folder, files);
  if (form === 'json' || form === 'yaml') {
    await printObject(context, form, {
      schema: 1,
      cluster: cluster.name,
      target,
      files,
      omissions,
    });
    return;
  }
  if (folder === undefined) context.streams.stdout(files[0].text);
  else for (const file of files) show(context, `${join(folder, file.name)}\n`);
  if (flags.quiet !== true) tellOmissions(omissions, context);
}

/** Exports only the data, and prints the command that starts a store from it. */
async function exportDataAlone(flags: ExportFlags, context: Context): Promise<void> {
  const { data, out } = flags;
  if (data === undefined || out !== undefined) {
    const targets = Object.keys(writers).join(', ');
    throw new UsageError(
      `specify a target (${targets}), or use --data DIR without --out to export only the data`,
    );
  }
  const form = outputForm(flags);
  const cluster = await openCluster(undefined, flags, context);
  const store = storeOf(flags.store) ?? (cluster.plan.etcd === undefined ? 'corral' : 'etcd');
  const folder = resolve(context.folder, data);
  const { environment, signal } = context;
  const options = { folder, store, isAlone: true, signal };
  const { omissions } = await cluster.exportData(options, environment);
  if (form === 'json' || form === 'yaml') {
    await printObject(context, form, { schema: 1, cluster: cluster.name, folder, omissions });
    return;
  }
  show(context, `${folder}\n`);
  if (flags.quiet === true) return;
  const place = shellQuote(data);
  const start = store === 'etcd' ? `etcd --data-dir ${place}` : `corral up NAME --from ${place}`;
  tell(context, `to start from this data: ${start}\n`);
  tellOmissions(omissions, context);
}

/**
 * Writes the data to `dir` and returns the export with a reference to it. The reference is relative
 * to `outDir`. Without `outDir` it is absolute, because the shell may redirect stdout anywhere.
 */
async function withData(
  cluster: Cluster,
  exported: ExportedCluster,
  folder: string,
  { beside, context }: { readonly beside: string | undefined; readonly context: Context },
): Promise<ExportedCluster> {
  const store = exported.store.kind;
  const { environment, signal } = context;
  const written = await cluster.exportData({ folder, store, signal }, environment);
  return {
    ...exported,
    token: written.token,
    data: { ...written.data, folder: beside === undefined ? folder : wayFrom(beside, folder) },
    omissions: [...exported.omissions, ...written.omissions],
  };
}

function wayFrom(beside: string, folder: string): string {
  const way = relative(beside, folder);
  return way.startsWith('..') ? way : `./${way}`;
}

/** Refuses to overwrite a file, because the user may have edited it. */
function refuseWritten(folder: string, files: readonly ExportedFile[]): void {
  const there = files.map(({ name }) => join(folder, name)).find((path) => existsSync(path));
  if (there !== undefined) throw cannotWrite(folder, `${there} already exists`);
}

function writeFiles(folder: string, files: readonly ExportedFile[]): void {
  try {
    mkdirSync(folder, { recursive: true });
    for (const { name, text } of files) writeFileSync(join(folder, name), text, { flag: 'wx' });
  } catch (error) {
    throw cannotWrite(folder, errorMessage(error), error);
  }
}

function cannotWrite(folder: string, why: string, cause?: unknown): ClusterError {
  return new ClusterError('E_FAILED', `cannot write to ${folder}: ${why}`, {
    cause,
    remedies: ['choose another directory with --out DIR'],
  });
}

function tellOmissions(omissions: readonly Omission[], context: Context): void {
  if (omissions.length === 0) return;
  const lines = omissions.map((one) => `  ${describeOmission(one)}\n`);
  tell(context, `not carried over:\n${lines.join('')}`);
}
