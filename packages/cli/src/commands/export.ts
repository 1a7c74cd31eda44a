// Implements `corral export`, which writes a cluster as deployment files for other machines. The
// file goes to stdout, so that it can be redirected. Features that the export omits are listed on
// stderr.
import { existsSync, fchmodSync, fstatSync, writeFileSync } from 'node:fs';
import { join, relative, resolve } from 'node:path';
import type { Cluster } from '@corral/cluster';
import { describeOmission, requireMountablePath, writers } from '@corral/export';
import type { ExportedCluster, ExportedFile, Omission } from '@corral/export';
import {
  ClusterError,
  errorMessage,
  escapeControls,
  makeDirs,
  shellQuote,
  tryOrUndefined,
} from '@corral/kit';
import { parseOptions, pickOptions } from '@corral/cluster/options';
import type { Context } from '../context/context.js';
import { printOut, printErr } from '../context/context.js';
import { UsageError } from '../render/error.js';
import { printObject } from '../render/objects.js';
import { readOutputFormat } from '../options/output-format.js';
import type { CommonOptions } from '../options/output-format.js';
import { openCluster } from '../options/select-cluster.js';

export type ExportFlags = CommonOptions & {
  readonly store?: string;
  readonly out?: string;
  readonly data?: string;
};

/**
 * Exports a cluster in the format `target`, or only its data if there is no `target`. Throws UsageError or
 * ClusterError.
 */
export async function runExport(
  target: string | undefined,
  name: string | undefined,
  flags: ExportFlags,
  context: Context,
): Promise<void> {
  if (target === undefined) return exportDataOnly(flags, context);
  const format = readOutputFormat(flags);
  const write = Object.hasOwn(writers, target) ? writers[target] : undefined;
  if (write === undefined) {
    throw new UsageError(
      `unknown export target "${target}"; expected one of: ${Object.keys(writers).join(', ')}`,
    );
  }
  const store = parseOptions(pickOptions({ store: flags.store })).store;
  const cluster = await openCluster(name, flags, context);
  const exported = await cluster.exported({ store });
  const dir = flags.out === undefined ? undefined : resolve(context.folder, flags.out);
  // Generate the files before writing any data, so that a rejected export leaves nothing behind.
  const withoutData = write(exported);
  if (dir === undefined && format === 'table' && withoutData.files.length > 1) {
    throw new UsageError(
      `the ${target} export consists of ${withoutData.files.length} files: use --out DIR to choose a directory for them`,
    );
  }
  if (dir !== undefined) requireFilesAbsent(dir, withoutData.files);
  if (flags.data !== undefined) {
    const dataDir = resolve(context.folder, flags.data);
    requirePrintablePath(dir === undefined ? dataDir : toRelativePath(dir, dataDir));
    // Reject directories that cannot appear in a container mount. The exported restore commands mount the
    // data directory, by a path that starts with the Compose file's directory.
    if (target === 'compose' && exported.store.kind === 'etcd') {
      requireMountablePath(dataDir, 'choose another directory with --data DIR');
      if (dir !== undefined) requireMountablePath(dir, 'choose another directory with --out DIR');
    }
  }
  const { files, omissions } =
    flags.data === undefined
      ? withoutData
      : write(
          await exportWithData(cluster, exported, resolve(context.folder, flags.data), {
            outDir: dir,
            context,
          }),
        );
  if (dir === undefined) protectStdout(context);
  else writeFiles(dir, files);
  if (format === 'json' || format === 'yaml') {
    await printObject(context, format, {
      schema: 1,
      cluster: cluster.name,
      target,
      files,
      omissions,
    });
    return;
  }
  if (dir === undefined) context.streams.stdout(files[0].text);
  else for (const file of files) printOut(context, `${join(dir, file.name)}\n`);
  if (flags.quiet !== true) printOmissions(omissions, context);
}

/**
 * Makes the file private to which the shell redirects stdout, because the export has the cluster's secrets. A file
 * that has other contents, or that belongs to someone else, keeps its mode.
 */
function protectStdout({ ends: { stdout } }: Context): void {
  if (!('fd' in stdout) || typeof stdout.fd !== 'number') return;
  const { fd } = stdout;
  const stats = fstatSync(fd);
  if (stats.isFile() && stats.size === 0) tryOrUndefined(() => fchmodSync(fd, 0o600));
}

async function exportDataOnly(flags: ExportFlags, context: Context): Promise<void> {
  const { data, out } = flags;
  if (data === undefined || out !== undefined) {
    const targets = Object.keys(writers).join(', ');
    throw new UsageError(
      `specify a target (${targets}), or use --data DIR without --out to export only the data`,
    );
  }
  const format = readOutputFormat(flags);
  const cluster = await openCluster(undefined, flags, context);
  const store =
    parseOptions(pickOptions({ store: flags.store })).store ??
    (cluster.plan.etcd === undefined ? 'corral' : 'etcd');
  const dir = resolve(context.folder, data);
  const { environment, signal } = context;
  const options = { folder: dir, store, isAlone: true, signal };
  const { omissions } = await cluster.exportData(options, environment);
  if (format === 'json' || format === 'yaml') {
    await printObject(context, format, {
      schema: 1,
      cluster: cluster.name,
      folder: dir,
      omissions,
    });
    return;
  }
  printOut(context, `${dir}\n`);
  if (flags.quiet === true) return;
  const quotedDir = shellQuote(data);
  const startCommand =
    store === 'etcd' ? `etcd --data-dir ${quotedDir}` : `corral up NAME --from ${quotedDir}`;
  printErr(context, `to start from this data: ${startCommand}\n`);
  printOmissions(omissions, context);
}

/**
 * Writes the cluster's data to `dir`, and returns `exported` with the path of that data added. The
 * path is relative to `outDir`. Without `outDir` it is absolute, because stdout may be redirected
 * anywhere.
 */
async function exportWithData(
  cluster: Cluster,
  exported: ExportedCluster,
  dir: string,
  { outDir, context }: { readonly outDir: string | undefined; readonly context: Context },
): Promise<ExportedCluster> {
  const store = exported.store.kind;
  const { environment, signal } = context;
  const written = await cluster.exportData({ folder: dir, store, signal }, environment);
  return {
    ...exported,
    token: written.token,
    data: { ...written.data, folder: outDir === undefined ? dir : toRelativePath(outDir, dir) },
    omissions: [...exported.omissions, ...written.omissions],
  };
}

function toRelativePath(outDir: string, dir: string): string {
  const path = relative(outDir, dir);
  return path.startsWith('../') ? path : `./${path}`;
}

/**
 * Throws UsageError if the data path contains a control character. The path appears in commands in the header
 * comment of an exported file, and a comment cannot hold such a character unchanged.
 */
function requirePrintablePath(path: string): void {
  const escapedPath = escapeControls(path);
  if (escapedPath === path) return;
  throw new UsageError(
    `--data ${escapedPath}: the exported commands cannot name a path with a control character; choose another directory`,
  );
}

/** Throws if one of `files` already exists. An export never overwrites a file, which the user may have edited. */
function requireFilesAbsent(dir: string, files: readonly ExportedFile[]): void {
  const existingPath = files.map(({ name }) => join(dir, name)).find((path) => existsSync(path));
  if (existingPath !== undefined) throw cannotWriteError(dir, `${existingPath} already exists`);
}

/** The files are private, because they keep the cluster's secrets. No exported container mounts them. */
function writeFiles(dir: string, files: readonly ExportedFile[]): void {
  try {
    makeDirs(dir);
    for (const { name, text } of files)
      writeFileSync(join(dir, name), text, { flag: 'wx', mode: 0o600 });
  } catch (error) {
    throw cannotWriteError(dir, errorMessage(error), error);
  }
}

function cannotWriteError(dir: string, reason: string, cause?: unknown): ClusterError {
  return new ClusterError('E_FAILED', `cannot write to ${dir}: ${reason}`, {
    cause,
    remedies: ['choose another directory with --out DIR'],
  });
}

function printOmissions(omissions: readonly Omission[], context: Context): void {
  if (omissions.length === 0) return;
  const lines = omissions.map((omission) => `  ${describeOmission(omission)}\n`);
  printErr(context, `not carried over:\n${lines.join('')}`);
}
