// Runs one v2 etcdctl command against a cluster. Messages and exit codes match the original.
import { errorMessage, redirectEndpoints, stackSuffix, systemClock } from '@corral/kit';
import { splitUserPassword } from '../command-line/connection.js';
import type { Io } from '../command-line/io.js';
import { formatStartError, etcd2Program } from '../command-line/etcd2-executable.js';
import { EtcdApiError } from '../errors.js';
import { EtcdClient } from '../etcd-client.js';
import type { CallOptions } from '../sender.js';
import type { HttpRequest } from '../http-transport.js';
import { runAuth } from './auth-commands.js';
import { commands } from './command-table.js';
import { runExecWatch } from './exec-watch.js';
import { EtcdctlUsageError, parseCommandLine, readDuration } from './flags.js';
import type { ParsedCommandLine } from './flags.js';
import { commandHelp, globalHelp, noSuchTopicError, requestedHelp, version } from './help.js';
import { runImport } from './import.js';
import { readEndpoints, readTls } from './connection-settings.js';
import { runKeyCommand } from './key-commands.js';
import { runClusterHealth, runMember } from './member-commands.js';

import { EtcdctlExitError } from './context.js';
import type { CommandContext } from './context.js';
import { isUnavailable, lacksV2, unavailableText } from './unavailable.js';

/**
 * Thrown if the initial endpoint sync finds that the cluster has no v2 API. The command itself has
 * sent nothing at that point.
 */
class MissingV2Error extends EtcdctlExitError {}

/**
 * Runs one command line and returns the exit code. Calls `v3Fallback` instead if the cluster has no
 * v2 API. Never rejects.
 */
export async function runEtcdctl(
  args: readonly string[],
  io: Io,
  v3Fallback?: () => Promise<number>,
): Promise<number> {
  try {
    return await run(args, io);
  } catch (error) {
    if (error instanceof MissingV2Error && v3Fallback !== undefined) return v3Fallback();
    return reportError(error, io);
  }
}

async function run(args: readonly string[], io: Io): Promise<number> {
  const parsed = parseCommandLine(args, io.mayUseBothApis);
  const { global, command } = parsed;
  if (global.has('version')) {
    io.stdout(`etcdctl version ${version}\n`);
    return 0;
  }
  const headerTimeoutMs = readDuration(parsed, 'timeout', 2_000);
  const timeoutMs = readDuration(parsed, 'total-timeout', 5_000);
  const helpText = requestedHelp(parsed);
  if (helpText !== undefined) {
    io.stdout(helpText);
    if (io.mayUseBothApis === true && helpText === globalHelp()) {
      io.stdout('\nThe v3 commands also work. To list them, run: ETCDCTL_API=3 etcdctl --help\n');
    }
    return 0;
  }
  if (commands[command] === undefined) throw noSuchTopicError(command);
  const { endpoints, dialMap, ignoresTlsFiles } = redirectEndpoints(
    await readEndpoints(parsed, io),
    io.environment,
    (text) => io.stderr(`Warning: ${text}\n`),
  );
  const connection = {
    dialTimeoutMs: headerTimeoutMs,
    dialMap,
    ...(await readCredentials(parsed, io)),
    ...(ignoresTlsFiles ? {} : readTls(parsed, io.environment)),
  };
  const trace = global.has('debug') ? io.stderr : () => undefined;
  const client = new EtcdClient({
    endpoints,
    timeoutMs,
    headerTimeoutMs,
    rounds: 1,
    ...connection,
    onRequest: (endpoint, request) => trace(formatCurlCommand(endpoint, request)),
  });
  let deadline: number | undefined;
  const callOptions = (): CallOptions => {
    deadline ??= systemClock.now() + timeoutMs;
    return { timeoutMs: deadline - systemClock.now(), signal: io.signal };
  };
  try {
    const outputFormat = global.get('output')?.[0] ?? 'simple';
    const syncEndpoints = async (): Promise<void> => {
      if (!global.has('no-sync')) await sync(client, trace, io.signal);
      trace(`Cluster-Endpoints: ${client.endpoints.join(', ')}\n`);
    };
    const context = {
      ...io,
      client,
      connection,
      parsed,
      outputFormat,
      timeoutMs,
      callOptions,
      trace,
      sync: syncEndpoints,
    };
    return await runCommand(context);
  } finally {
    client.close();
  }
}

async function runCommand(context: CommandContext): Promise<number> {
  const { command } = context.parsed;
  switch (command) {
    case 'backup':
      return runBackup(context);
    case 'cluster-health':
      return runClusterHealth(context);
    case 'import':
      return runImport(context);
    default:
      await context.sync();
      if (command.startsWith('member ')) return runMember(context);
      if (/^(user|role|auth) /.test(command)) return runAuth(context);
      return command === 'exec-watch' ? runExecWatch(context) : runKeyCommand(context);
  }
}

const backupFlags = ['data-dir', 'wal-dir', 'backup-dir', 'backup-wal-dir'];

/**
 * Backs up a member's data directory by running `etcd2 backup`, which contacts no member. Returns
 * exit code 0 or 1. Errors go to standard error.
 */
async function runBackup({ parsed, runProgram }: CommandContext): Promise<number> {
  const flags = backupFlags.flatMap((name) => {
    const value = parsed.flags.get(name)?.[0];
    return value === undefined ? [] : [`--${name}=${value}`];
  });
  const code = await runProgram([etcd2Program, 'backup', ...flags], {}).catch((error: unknown) => {
    throw new EtcdctlExitError(1, `${formatStartError('back up', error)}\n`);
  });
  return code === 0 ? 0 : 1;
}

/** Formats the request as a curl command for --debug, quoted as etcdctl does. */
function formatCurlCommand(endpoint: string, { method, path, body }: HttpRequest): string {
  // Unlike the original etcdctl, redact passwords.
  const redactedBody = body?.replace(/("password":)"(?:[^"\\]|\\.)*"/, '$1"..."');
  const data = redactedBody === undefined ? '' : ` -d ${JSON.stringify(redactedBody)}`;
  return `cURL Command: curl -X ${method} ${endpoint}${path}${data}\n`;
}

/** Switches to the client URLs that the members advertise, and keeps the configured endpoints as a fallback. */
async function sync(
  client: EtcdClient,
  trace: (text: string) => void,
  signal: AbortSignal,
): Promise<void> {
  const configuredEndpoints = client.endpoints;
  trace(`start to sync cluster using endpoints(${configuredEndpoints.join(',')})\n`);
  try {
    await client.sync({ signal });
  } catch (error) {
    signal.throwIfAborted();
    if (!isUnavailable(error)) return;
    const text = unavailableText(error);
    throw lacksV2(error) ? new MissingV2Error(2, text) : new EtcdctlExitError(2, text);
  }
  trace(`got endpoints(${client.endpoints.join(',')}) after sync\n`);
  client.addEndpoints(configuredEndpoints);
}

function reportError(error: unknown, io: Io): number {
  if (error instanceof EtcdctlUsageError) {
    const { mark: punctuation, command } = error.details;
    const text = typeof command === 'string' ? commandHelp(command) : undefined;
    io.stdout(`Incorrect Usage${String(punctuation)} ${error.message}\n\n${text ?? globalHelp()}`);
    io.stderr(`${error.message}\n`);
    return 1;
  }
  if (error instanceof EtcdctlExitError) {
    io.stderr(error.message);
    return error.exitCode;
  }
  if (error instanceof EtcdApiError) io.stderr(`Error:  ${error.message} [${error.index}]\n`);
  else if (isUnavailable(error)) io.stderr(unavailableText(error));
  else io.stderr(`Error:  ${errorMessage(error)}${stackSuffix(error)}\n`);
  return 4;
}

/**
 * Reads `--username`, or ETCDCTL_USERNAME as etcdctl 3.4 does, and prompts if the password is
 * missing. While ETCDCTL_API is unset, the v3 flags and variables work as well.
 */
async function readCredentials(
  { global }: ParsedCommandLine,
  io: Io,
): Promise<{ readonly username?: string; readonly password?: string }> {
  const v3Environment = io.mayUseBothApis === true ? io.environment : {};
  const flag = global.get('username')?.[0] ?? global.get('user')?.[0];
  const userSpec =
    flag ?? (io.environment['ETCDCTL_USERNAME'] || v3Environment['ETCDCTL_USER']) ?? '';
  if (userSpec === '') return {};
  const separatePassword = global.get('password')?.[0] ?? v3Environment['ETCDCTL_PASSWORD'] ?? '';
  if (separatePassword !== '' && !userSpec.includes(':'))
    return { username: userSpec, password: separatePassword };
  const { user, password } = splitUserPassword(userSpec);
  return { username: user, password: password ?? (await io.readPassword('Password: ')) };
}
