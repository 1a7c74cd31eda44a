// Runs one v3 etcdctl command (ETCDCTL_API=3) against a cluster. Messages and exit codes match the
// original.
import { isSetByCorral, nearestName, stackSuffix } from '@corral/kit';
import { failures } from '@corral/v3-protocol';
import { DualApiAccounts } from '../both-apis/dual-api-accounts.js';
import { Etcd3Caller } from '../v3/caller.js';
import { isEtcd3Failure } from '../v3/errors.js';
import { runCheckPerf } from './commands/check-perf.js';
import { etcdctl, dualApiEtcdctl } from './cli/command-set.js';
import type { CommandSet } from './cli/command-set.js';
import { commandFlags, lookUpCommand, commands, isOffline } from './cli/command-table.js';
import type { CommandName } from './cli/command-table.js';
import { readConnection } from './cli/connection-settings.js';
import { errorText, formatEndpointErrors } from '../command-line/error-text.js';
import { ExitError, exitCodes } from './cli/exit-error.js';
import type { CommandContext } from './cli/context.js';
import type { Io } from '../command-line/io.js';
import { createPrinter } from './cli/printer.js';
import { createDowngradeHandler } from './commands/downgrade.js';
import * as endpoints from './commands/endpoint-commands.js';
import { findCommand } from './cli/find-command.js';
import { UsageError, parseArgs } from './cli/flags.js';
import {
  conflictingVariable,
  helpFlag,
  applyV2Username,
  applyEnvVariables,
} from './cli/global-flags.js';
import { globalHelp, helpText, version } from './cli/help.js';
import * as keys from './commands/key-commands.js';
import * as leases from './commands/lease-commands.js';
import { runElect, runLock } from './commands/lock-commands.js';
import * as members from './commands/member-commands.js';
import { runMakeMirror } from './commands/make-mirror.js';
import {
  runSnapshotRestore,
  runSnapshotSave,
  runSnapshotStatus,
} from './commands/snapshot-commands.js';
import { runTxn } from './commands/txn.js';
import * as users from './commands/user-commands.js';
import { runWatch } from './commands/watch.js';

const handlers: Readonly<Record<CommandName, (context: CommandContext) => Promise<void>>> = {
  'alarm disarm': endpoints.runAlarmDisarm,
  'alarm list': endpoints.runAlarmList,
  'auth disable': users.runAuthDisable,
  'auth enable': users.runAuthEnable,
  'auth status': users.runAuthStatus,
  'check perf': runCheckPerf,
  compaction: keys.runCompaction,
  defrag: endpoints.runDefrag,
  del: keys.runDel,
  'downgrade cancel': createDowngradeHandler('cancel'),
  'downgrade enable': createDowngradeHandler('enable'),
  'downgrade validate': createDowngradeHandler('validate'),
  elect: runElect,
  'endpoint hashkv': endpoints.runEndpointHashKv,
  'endpoint health': endpoints.runEndpointHealth,
  'endpoint status': endpoints.runEndpointStatus,
  get: keys.runGet,
  'lease grant': leases.runLeaseGrant,
  'lease keep-alive': leases.runLeaseKeepAlive,
  'lease list': leases.runLeaseList,
  'lease revoke': leases.runLeaseRevoke,
  'lease timetolive': leases.runLeaseTimeToLive,
  lock: runLock,
  'make-mirror': runMakeMirror,
  'member add': members.runMemberAdd,
  'member list': members.runMemberList,
  'member promote': members.runMemberPromote,
  'member remove': members.runMemberRemove,
  'member update': members.runMemberUpdate,
  'move-leader': endpoints.runMoveLeader,
  put: keys.runPut,
  'role add': users.runRoleAdd,
  'role delete': users.runRoleDelete,
  'role get': users.runRoleGet,
  'role grant-permission': users.runRoleGrantPermission,
  'role list': users.runRoleList,
  'role revoke-permission': users.runRoleRevokePermission,
  'snapshot restore': runSnapshotRestore,
  'snapshot save': runSnapshotSave,
  'snapshot status': runSnapshotStatus,
  txn: runTxn,
  'user add': users.runUserAdd,
  'user delete': users.runUserDelete,
  'user get': users.runUserGet,
  'user grant-role': users.runUserGrantRole,
  'user list': users.runUserList,
  'user passwd': users.runUserPasswd,
  'user revoke-role': users.runUserRevokeRole,
  version: ({ print }) => {
    print(`etcdctl version: ${version}\nAPI version: ${version.replace(/\.\d+$/, '')}\n`);
    return Promise.resolve();
  },
  watch: runWatch,
};

export const interruptedCode = 130;
/** Commands that normally end with a signal. For these, a signal is not reported as an interruption. */
const signalTerminatedCommands = new Set<string>(['lock', 'elect']);

/** Runs one command line and returns the exit code. Never rejects. */
export async function runEtcdctl3(argv: readonly string[], io: Io): Promise<number> {
  const { name, rest } = findCommand(argv, selectCommandSet(io));
  try {
    await run(name, rest, io);
    return io.signal.aborted && !signalTerminatedCommands.has(name) ? interruptedCode : 0;
  } catch (error) {
    if (io.signal.aborted && !signalTerminatedCommands.has(name)) return interruptedCode;
    if (io.signal.aborted && !(error instanceof ExitError)) {
      io.stderr('Error: context canceled\n');
      return exitCodes.error;
    }
    if (error instanceof UsageError) io.stdout(`${name === '' ? globalHelp() : helpText(name)}\n`);
    return reportError(error, io);
  }
}

function selectCommandSet({ mayUseBothApis }: Io): CommandSet {
  return mayUseBothApis === true ? dualApiEtcdctl : etcdctl;
}

async function run(name: string, rest: readonly string[], io: Io): Promise<void> {
  const parsed = parseArgs(rest, [
    ...commandFlags(name),
    ...selectCommandSet(io).globalFlags,
    helpFlag,
  ]);
  const { flags, args } = parsed;
  if (lookUpCommand(name) === undefined) {
    const [arg = ''] = args;
    if (name === '' && arg !== '' && arg !== 'help') throw unknownCommandError(arg);
    const topic = findCommand(args.slice(1)).name;
    io.stdout(name === '' && topic === '' ? globalHelp() : helpText(name === '' ? topic : name));
    return;
  }
  if (flags.bool('help')) {
    io.stdout(helpText(name));
    return;
  }
  const conflict = isOffline(name) ? undefined : conflictingVariable(flags, io.environment);
  if (conflict !== undefined) {
    const advice = 'either unset environment variable or disable flag';
    const problem = `is shadowed by corresponding command-line flag (${advice})`;
    io.stderr(`conflicting environment variable "${conflict}" ${problem}\n`);
    throw new ExitError('error');
  }
  const environment =
    io.mayUseBothApis === true ? applyV2Username(flags, io.environment) : io.environment;
  for (const variable of applyEnvVariables(flags, environment)) {
    io.stderr(`Warning: unrecognized variable ${variable} is ignored\n`);
  }
  const printer = createPrinter(flags.text('write-out'), flags.bool('hex'), io.stdout);
  const { endpoints: resolvedEndpoints, connection } = await readConnection(flags, io);
  const callers: Etcd3Caller[] = [];
  const createCaller = (urls: readonly string[]): Etcd3Caller => {
    const caller = new Etcd3Caller({ ...connection, endpoints: urls });
    callers.push(caller);
    return caller;
  };
  const urls = resolvedEndpoints.map(({ url }) => url);
  const usesBothApis = io.mayUseBothApis === true && /^(user|role|auth) /.test(name);
  using bothApis = usesBothApis
    ? new DualApiAccounts('v3', { ...connection, endpoints: urls }, io)
    : undefined;
  const context: CommandContext = {
    ...printer,
    ...parsed,
    io,
    endpoints: resolvedEndpoints,
    hasCorralEndpoints:
      isSetByCorral('ETCDCTL_ENDPOINTS', environment) &&
      flags.text('endpoints') === environment['ETCDCTL_ENDPOINTS'],
    bothApis,
    caller: createCaller(urls),
    callerForEndpoint: ({ url }) => createCaller([url]),
    callOptions: { signal: io.signal },
  };
  try {
    await handlers[name as CommandName](context);
  } finally {
    for (const caller of callers) caller.close();
  }
}

const v3Equivalents: ReadonlyMap<string, string> = new Map([
  ['set', 'put'],
  ['mk', 'put'],
  ['rm', 'del'],
  ['ls', 'get --prefix --keys-only'],
  ['cluster-health', 'endpoint health'],
  ['backup', 'snapshot save'],
]);

function unknownCommandError(arg: string): ExitError {
  const suggestion = v3Equivalents.get(arg) ?? nearestName(arg, Object.keys(commands));
  const hint = suggestion === undefined ? '' : `\n\nDid you mean this?\n\t${suggestion}\n`;
  const message = `unknown command "${arg}" for "etcdctl"`;
  return new ExitError('error', `${message}${hint}\nRun 'etcdctl --help' for usage.`);
}

function reportError(error: unknown, io: Io): number {
  if (error instanceof ExitError) {
    if (error.message !== '') io.stderr(`Error: ${error.message}\n`);
    return error.exitCode;
  }
  io.stderr(`Error: ${errorText(error)}${stackSuffix(error)}\n`);
  for (const reason of formatEndpointErrors(error)) io.stderr(`${reason}\n`);
  // The original authenticates while it connects, so a failed login counts as a connection error.
  const isAuthFailure = isEtcd3Failure(error, failures.authenticationFailed);
  return isAuthFailure ? exitCodes.badConnection : exitCodes.error;
}
