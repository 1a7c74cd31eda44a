// Runs one v2 etcdctl command against a cluster. Messages and exit codes match the original.
import { dialMapFrom, dialVariable, errorMessage, systemClock } from '@corral/kit';
import { splitUser } from '../command-line/connection.js';
import type { Io } from '../command-line/io.js';
import { notStarted, storeProgram } from '../command-line/store-program.js';
import { EtcdApiError } from '../errors.js';
import { EtcdClient } from '../etcd-client.js';
import type { CallOptions } from '../client.js';
import type { HttpRequest } from '../request.js';
import { runAuth } from './auth-commands.js';
import { commands } from './command-table.js';
import { runExecWatch } from './exec-watch.js';
import { EtcdctlUsageError, parseCommandLine, readDuration } from './flags.js';
import type { Parsed } from './flags.js';
import { commandHelp, globalHelp, version } from './help.js';
import { runImport } from './import.js';
import { readEndpoints, readTls } from './reach.js';
import { runKeyCommand } from './key-commands.js';
import { runClusterHealth, runMember } from './member-commands.js';

import { EtcdctlExit } from './context.js';
import type { CommandContext } from './context.js';
import { isUnavailable, lacksV2, unavailableText } from './unavailable.js';
import { noSuchTopic, wantedHelp } from './wanted-help.js';

/** Thrown when a command finds that the cluster has no v2 API, before it has sent a request of its own. */
class WithoutV2 extends EtcdctlExit {}

/**
 * Runs one command line and returns the exit code. Calls `v3Fallback` instead if the cluster has no
 * v2 API. Never rejects.
 */
export async function runEtcdctl(
  words: readonly string[],
  io: Io,
  withoutV2?: () => Promise<number>,
): Promise<number> {
  try {
    return await run(words, io);
  } catch (error) {
    if (error instanceof WithoutV2 && withoutV2 !== undefined) return withoutV2();
    return report(error, io);
  }
}

async function run(words: readonly string[], io: Io): Promise<number> {
  const parsed = parseCommandLine(words, io.isFree);
  const { global, command } = parsed;
  if (global.has('version')) {
    io.stdout(`etcdctl version ${version}\n`);
    return 0;
  }
  const headerTimeoutMs = readDuration(parsed, 'timeout', 2_000);
  const timeoutMs = readDuration(parsed, 'total-timeout', 5_000);
  const asked = wantedHelp(parsed);
  if (asked !== undefined) {
    io.stdout(asked);
    if (io.isFree === true && asked === globalHelp()) {
      io.stdout('\nThe v3 commands also work. To list them, run: ETCDCTL_API=3 etcdctl --help\n');
    }
    return 0;
  }
  if (commands[command] === undefined) throw noSuchTopic(command);
  const endpoints = await readEndpoints(parsed, io);
  const connection = {
    dialTimeoutMs: headerTimeoutMs,
    dialMap: dialMapFrom(io.environment[dialVariable]),
    ...(await readCredentials(parsed, io)),
    ...readTls(parsed, io.environment),
  };
  const trace = global.has('debug') ? io.stderr : () => undefined;
  const client = new EtcdClient({
    endpoints,
    timeoutMs,
    headerTimeoutMs,
    rounds: 1,
    ...connection,
    onRequest: (endpoint, request) => trace(curlLine(endpoint, request)),
  });
  let deadline: number | undefined;
  const limits = (): CallOptions => {
    deadline ??= systemClock.now() + timeoutMs;
    return { timeoutMs: deadline - systemClock.now(), signal: io.signal };
  };
  try {
    const form = global.get('output')?.[0] ?? 'simple';
    const learn = async (): Promise<void> => {
      if (!global.has('no-sync')) await sync(client, trace);
      trace(`Cluster-Endpoints: ${client.endpoints.join(', ')}\n`);
    };
    const context = {
      ...io,
      client,
      connection,
      parsed,
      form,
      timeoutMs,
      limits,
      trace,
      sync: learn,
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
 * Copies a member's data directory without contacting any member. Exits with 0, or with 1 and an
 * error on standard error.
 */
async function runBackup({ parsed, runProgram }: CommandContext): Promise<number> {
  const flags = backupFlags.flatMap((name) => {
    const value = parsed.flags.get(name)?.[0];
    return value === undefined ? [] : [`--${name}=${value}`];
  });
  const code = await runProgram([storeProgram, 'backup', ...flags], {}).catch((error: unknown) => {
    throw new EtcdctlExit(1, `${notStarted('back up', error)}\n`);
  });
  return code === 0 ? 0 : 1;
}

/** Formats the request as a curl command for --debug, quoted as etcdctl does. */
function curlLine(endpoint: string, { method, path, body }: HttpRequest): string {
  // Unlike the original etcdctl, redact passwords.
  const shown = body?.replace(/("password":)"(?:[^"\\]|\\.)*"/, '$1"..."');
  const data = shown === undefined ? '' : ` -d ${JSON.stringify(shown)}`;
  return `cURL Command: curl -X ${method} ${endpoint}${path}${data}\n`;
}

/** Switches to the client URLs that the members advertise, and keeps the configured endpoints as a fallback. */
async function sync(client: EtcdClient, trace: (text: string) => void): Promise<void> {
  const given = client.endpoints;
  trace(`start to sync cluster using endpoints(${given.join(',')})\n`);
  try {
    await client.sync();
  } catch (error) {
    if (!isUnavailable(error)) return;
    const text = unavailableText(error);
    throw lacksV2(error) ? new WithoutV2(2, text) : new EtcdctlExit(2, text);
  }
  trace(`got endpoints(${client.endpoints.join(',')}) after sync\n`);
  client.addEndpoints(given);
}

function report(error: unknown, io: Io): number {
  if (error instanceof EtcdctlUsageError) {
    const { mark, command } = error.details;
    const text = typeof command === 'string' ? commandHelp(command) : undefined;
    io.stdout(`Incorrect Usage${String(mark)} ${error.message}\n\n${text ?? globalHelp()}`);
    io.stderr(`${error.message}\n`);
    return 1;
  }
  if (error instanceof EtcdctlExit) {
    io.stderr(error.message);
    return error.exitCode;
  }
  if (error instanceof EtcdApiError) io.stderr(`Error:  ${error.message} [${error.index}]\n`);
  else if (isUnavailable(error)) io.stderr(unavailableText(error));
  else io.stderr(`Error:  ${errorMessage(error)}\n`);
  return 4;
}

/**
 * Reads `--username`, or ETCDCTL_USERNAME as etcdctl 3.4 does, and prompts if the password is
 * missing. While ETCDCTL_API is unset, the v3 flags and variables work as well.
 */
async function readCredentials(
  { global }: Parsed,
  io: Io,
): Promise<{ readonly username?: string; readonly password?: string }> {
  const ofV3 = io.isFree === true ? io.environment : {};
  const flag = global.get('username')?.[0] ?? global.get('user')?.[0];
  const given = flag ?? (io.environment['ETCDCTL_USERNAME'] || ofV3['ETCDCTL_USER']) ?? '';
  if (given === '') return {};
  const separate = global.get('password')?.[0] ?? ofV3['ETCDCTL_PASSWORD'] ?? '';
  if (separate !== '' && !given.includes(':')) return { username: given, password: separate };
  const { user, password } = splitUser(given);
  return { username: user, password: password ?? (await io.readPassword('Password: ')) };
}
