// The `snapshot` commands: save, restore and status. A snapshot file is an etcd database followed
// by its SHA-256 hash.
import { open, rename, rm } from 'node:fs/promises';
import { DatabaseReader, failures, summarizeDatabase } from '@corral/v3-protocol';
import { errorMessage, systemErrorCode } from '@corral/kit';
import { formatStartError, etcd2Program } from '../../command-line/etcd2-executable.js';
import { isEtcd3Failure } from '../../v3/errors.js';
import { monitoredStream } from '../../v3/monitored-stream.js';
import { commandFlags } from '../cli/command-table.js';
import { errorText } from '../../command-line/error-text.js';
import { ExitError } from '../cli/exit-error.js';
import { requireSingleArg } from '../cli/flags.js';
import type { CommandContext } from '../cli/context.js';
import { fieldLine, tableRenderers } from '../cli/printer.js';
import { formatSize } from '../go-format/go-text.js';

const accessFailures = [
  failures.emptyUserName,
  failures.authenticationFailed,
  failures.permissionDenied,
];

export async function runSnapshotSave(context: CommandContext): Promise<void> {
  const { args, flags, endpoints, hasCorralEndpoints, io, print } = context;
  const path = requireSingleArg(args, 'snapshot save expects one argument');
  const [endpoint] = endpoints;
  if (endpoint === undefined || (endpoints.length > 1 && !hasCorralEndpoints)) {
    const names = endpoints.map(({ name }) => name).join(' ');
    const reason = 'snapshot must be requested to one selected node, not multiple';
    throw new ExitError('interrupted', `${reason} [${names}]`);
  }
  const signal = flags.isGiven('command-timeout')
    ? AbortSignal.any([io.signal, AbortSignal.timeout(flags.duration('command-timeout'))])
    : io.signal;
  const partPath = `${path}.part`;
  try {
    const url = endpoints.length > 1 ? await findUpToDateMember(context) : endpoint.url;
    await downloadSnapshot(context, url, partPath, signal);
    // Opening the file verifies that it is neither truncated nor corrupt.
    new DatabaseReader(partPath)[Symbol.dispose]();
    await rename(partPath, path);
  } catch (error) {
    await rm(partPath, { force: true });
    throw new ExitError('interrupted', errorText(error));
  }
  print(`Snapshot saved at ${path}\n`);
}

/**
 * Picks the endpoint to take a snapshot from. Prefers a member that serves a quorum read, because
 * it has every committed write. Without a quorum, picks the member with the highest applied index.
 */
async function findUpToDateMember({
  caller,
  callerForEndpoint,
  endpoints,
  io,
  callOptions,
}: CommandContext): Promise<string> {
  try {
    return (await caller.call('range', { key: 'health', countOnly: true }, callOptions)).endpoint;
  } catch (error) {
    if (accessFailures.some((failure) => isEtcd3Failure(error, failure))) throw error;
    const results = await Promise.allSettled(
      endpoints.map((endpoint) => callerForEndpoint(endpoint).call('status', {}, callOptions)),
    );
    const [newest] = results
      .flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []))
      .sort((a, b) => b.raftAppliedIndex - a.raftAppliedIndex);
    if (newest === undefined) throw error;
    io.stderr(
      `Warning: no quorum; the snapshot of ${newest.endpoint} may lack the latest writes\n`,
    );
    return newest.endpoint;
  }
}

async function downloadSnapshot(
  { caller }: CommandContext,
  url: string,
  path: string,
  signal: AbortSignal,
): Promise<void> {
  const file = await open(path, 'w', 0o600).catch((error: unknown) => {
    const reason =
      systemErrorCode(error) === 'ENOENT' ? 'no such file or directory' : errorMessage(error);
    throw new Error(`could not open ${path} (open ${path}: ${reason})`);
  });
  try {
    for await (const { blob } of monitoredStream(caller, url, 'snapshot', {}, signal)) {
      await file.write(Buffer.from(blob, 'latin1'));
    }
    await file.sync();
  } finally {
    await file.close();
  }
}

export async function runSnapshotRestore({
  args,
  flags,
  io,
}: Pick<CommandContext, 'args' | 'flags'> & {
  readonly io: Pick<CommandContext['io'], 'runProgram'>;
}): Promise<void> {
  const path = requireSingleArg(args, 'snapshot restore requires exactly one argument');
  const setFlags = commandFlags('snapshot restore').filter(({ name }) => flags.isGiven(name));
  const options = setFlags.map(({ name }) => `--${name}=${flags.text(name)}`);
  const code = await io
    .runProgram([etcd2Program, 'restore', ...options, '--', path], {})
    .catch((error: unknown) => {
      throw new ExitError('error', formatStartError('restore', error));
    });
  // `etcd2 restore` has already printed the error.
  if (code !== 0) throw new ExitError('error');
}

export function runSnapshotStatus({ args, show }: CommandContext): Promise<void> {
  const path = requireSingleArg(args, 'snapshot status requires exactly one argument');
  const { hash, revision, totalKeys, totalSize } = readDatabase(path, summarizeDatabase);
  const row = [hash.toString(16), String(revision), String(totalKeys), formatSize(totalSize)];
  show({
    ...tableRenderers(['hash', 'revision', 'total keys', 'total size'], [row]),
    fields: () =>
      fieldLine('Hash', hash) +
      fieldLine('Revision', revision) +
      fieldLine('Keys', totalKeys) +
      fieldLine('Size', totalSize),
    json: () => `${JSON.stringify({ hash, revision, totalKey: totalKeys, totalSize })}\n`,
  });
  return Promise.resolve();
}

/**
 * Opens a snapshot file and returns the result of `read`. Throws `ExitError` if the file cannot be
 * opened or `read` throws.
 */
export function readDatabase<T>(path: string, read: (database: DatabaseReader) => T): T {
  try {
    using database = new DatabaseReader(path);
    return read(database);
  } catch (error) {
    const isMissing = systemErrorCode(error) === 'ENOENT';
    const reason = isMissing ? `stat ${path}: no such file or directory` : errorMessage(error);
    throw new ExitError('error', reason);
  }
}
