// etcdutl, which operates on etcd's files while no member is using them. Messages and exit codes
// match etcd 3.6.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { hashHistory, summarizeDatabase } from '@corral/v3-protocol';
import { errorMessage, nearestName, stackSuffix } from '@corral/kit';
import type { Io } from '../command-line/io.js';
import { createPrinter, fieldLine, tableRenderers } from '../etcdctl3/cli/printer.js';
import type { Printer } from '../etcdctl3/cli/printer.js';
import { ExitError, badArguments } from '../etcdctl3/cli/exit-error.js';
import { findCommand } from '../etcdctl3/cli/find-command.js';
import { UsageError, requireSingleArg, parseArgs } from '../etcdctl3/cli/flags.js';
import type { Flags } from '../etcdctl3/cli/flags.js';
import { helpFlag } from '../etcdctl3/cli/global-flags.js';
import { formatSize } from '../etcdctl3/go-format/go-text.js';
import { globalHelp, helpText, version } from '../etcdctl3/cli/help.js';
import { readDatabase, runSnapshotRestore } from '../etcdctl3/commands/snapshot-commands.js';
import { etcdutl } from './command-table.js';
import type { CommandName } from './command-table.js';

type EtcdutlIo = Pick<Io, 'stdout' | 'stderr' | 'runProgram'>;

type Context = Printer & {
  readonly io: EtcdutlIo;
  readonly flags: Flags;
  readonly args: readonly string[];
};

const handlers: Readonly<Record<CommandName, (context: Context) => Promise<void> | void>> = {
  defrag: runDefrag,
  hashkv: runHashKv,
  migrate: runMigrate,
  'snapshot restore': runSnapshotRestore,
  'snapshot status': runSnapshotStatus,
  version: ({ print }) => {
    print(`etcdutl version: ${version}\nAPI version: ${version.replace(/\.\d+$/, '')}\n`);
  },
};

/** Runs one command line and returns the exit code. Never rejects. */
export async function runEtcdutl(argv: readonly string[], io: EtcdutlIo): Promise<number> {
  const { name, rest } = findCommand(argv, etcdutl);
  try {
    await run(name, rest, io);
    return 0;
  } catch (error) {
    // An `ExitError` with an empty message means that the reason was already printed.
    const reason = error instanceof ExitError ? error.message : errorMessage(error);
    if (reason !== '') io.stderr(`Error: ${reason}${stackSuffix(error)}\n`);
    if (error instanceof UsageError) {
      io.stderr(`${name === '' ? globalHelp(etcdutl) : helpText(name, etcdutl)}\n`);
    }
    return error instanceof ExitError ? error.exitCode : 1;
  }
}

async function run(name: string, rest: readonly string[], io: EtcdutlIo): Promise<void> {
  const handler = Object.entries(handlers).find(([commandName]) => commandName === name)?.[1];
  const flagDefinitions = handler === undefined ? [] : (etcdutl.commands[name]?.flags ?? []);
  const { flags, args } = parseArgs(rest, [...flagDefinitions, ...etcdutl.globalFlags, helpFlag]);
  if (handler === undefined) {
    const [arg = ''] = args;
    if (name === '' && arg !== '' && arg !== 'help') throw unknownCommandError(arg);
    const topic = name === '' ? findCommand(args.slice(1), etcdutl).name : name;
    io.stdout(topic === '' ? globalHelp(etcdutl) : helpText(topic, etcdutl));
    return;
  }
  if (flags.bool('help')) {
    io.stdout(helpText(name, etcdutl));
    return;
  }
  const printer = createPrinter(flags.text('write-out'), false, io.stdout);
  await handler({ ...printer, io, flags, args });
}

function unknownCommandError(arg: string): ExitError {
  const suggestion = nearestName(arg, Object.keys(etcdutl.commands));
  const hint = suggestion === undefined ? '' : `\n\nDid you mean this?\n\t${suggestion}\n`;
  const message = `unknown command "${arg}" for "etcdutl"`;
  return new ExitError('error', `${message}${hint}\nRun 'etcdutl --help' for usage.`);
}

function runSnapshotStatus({ args, show }: Context): void {
  const path = requireSingleArg(args, 'snapshot status requires exactly one argument');
  const summary = readDatabase(path, summarizeDatabase);
  const { hash, revision, liveKeys: totalKey, totalSize, version: storageVersion } = summary;
  const row = [hash.toString(16), String(revision), String(totalKey), formatSize(totalSize)];
  const headers = ['hash', 'revision', 'total keys', 'total size', 'version'];
  show({
    ...tableRenderers(headers, [[...row, storageVersion]]),
    fields: () =>
      fieldLine('Hash', hash) +
      fieldLine('Revision', revision) +
      fieldLine('Keys', totalKey) +
      fieldLine('Size', totalSize) +
      `"Version" : ${storageVersion}\n`,
    json: () =>
      `${JSON.stringify({ hash, revision, totalKey, totalSize, version: storageVersion })}\n`,
  });
}

function runHashKv({ args, flags, show }: Context): void {
  const path = requireSingleArg(args, `accepts 1 arg(s), received ${args.length}`);
  const historyHash = readDatabase(path, (database) => hashHistory(database, flags.int('rev')));
  const { hash, revision: hashRevision, compactRevision } = historyHash;
  const row = [hash, hashRevision, compactRevision].map(String);
  show({
    ...tableRenderers(['hash', 'hash revision', 'compact revision'], [row]),
    fields: () =>
      fieldLine('Hash', hash) +
      fieldLine('Hash revision', hashRevision) +
      fieldLine('Compact revision', compactRevision),
    json: () => `${JSON.stringify({ hash, hashRevision, compactRevision })}\n`,
  });
}

function runDefrag({ flags, io }: Context): void {
  const dir = requireFlag(flags, 'data-dir');
  const fail = (reason: string): ExitError =>
    new ExitError('error', `Failed to defragment etcd data[${dir}] (${reason})`);
  const owner = detectDataOwner(dir);
  if (owner === 'etcd') throw fail(`it belongs to a real etcd: ${useRealEtcdutlAdvice}`);
  if (owner === undefined) throw fail(missingDatabaseMessage(dir));
  io.stderr(
    `${dir} does not need defragmentation: Corral does not store its data in a bbolt ` +
      'database\n',
  );
}

function runMigrate({ flags }: Context): void {
  const dir = requireFlag(flags, 'data-dir');
  const target = requireFlag(flags, 'target-version');
  if (!/^\d+\.\d+$/.test(target)) {
    throw badArguments(`wrong target version format, expected "X.Y", got "${target}"`);
  }
  const [major = 0, minor = 0] = target.split('.').map(Number);
  if (major < 3 || (major === 3 && minor < 5)) {
    throw badArguments(`target version "${target}" not supported. Minimal "3.5"`);
  }
  const owner = detectDataOwner(dir);
  if (owner === undefined) throw new ExitError('error', missingDatabaseMessage(dir));
  if (owner === 'etcd') {
    throw new ExitError(
      'error',
      `${dir} is the data directory of a real etcd: ${useRealEtcdutlAdvice}`,
    );
  }
  const advice =
    'To move its keys, save a snapshot and restore it with the etcdutl of the target version';
  throw new ExitError(
    'error',
    `${dir} contains Corral data, which no version of etcd can read. ${advice}`,
  );
}

const useRealEtcdutlAdvice = 'use the etcdutl that came with that etcd';

function requireFlag(flags: Flags, name: string): string {
  const value = flags.text(name);
  if (value === '') throw new UsageError('error', `required flag(s) "${name}" not set`);
  return value;
}

/** Detects which server wrote a data directory. Only a real etcd has a database file there. */
function detectDataOwner(dir: string): 'etcd' | 'corral' | undefined {
  if (existsSync(databasePath(dir))) return 'etcd';
  return existsSync(join(dir, 'member', 'wal')) ? 'corral' : undefined;
}

function databasePath(dir: string): string {
  return join(dir, 'member', 'snap', 'db');
}

function missingDatabaseMessage(dir: string): string {
  return `stat ${databasePath(dir)}: no such file or directory`;
}
