// Decides which API an etcdctl command line is meant for.
import type { Io } from '../command-line/io.js';
import { commands, commandGroups } from './command-table.js';
import { parseCommandLine } from './flags.js';
import { etcdctl, dualApiEtcdctl } from '../etcdctl3/cli/command-set.js';
import { commandFlags, lookUpCommand, isOffline } from '../etcdctl3/cli/command-table.js';
import { findCommand } from '../etcdctl3/cli/find-command.js';
import { parseArgs } from '../etcdctl3/cli/flags.js';
import { globalFlags, helpFlag } from '../etcdctl3/cli/global-flags.js';
import { requestedHelp } from './help.js';

/** Values of ETCDCTL_API. */
type Api = '2' | '3';

/**
 * Selects the API for a command line. The first rule that applies decides:
 * 1. The command, if only one API has it (`ls` is v2, `put` is v3).
 * 2. `variable`, which is the value of ETCDCTL_API.
 * 3. The flags and arguments (`get --prefix a` and `get a b` are v3).
 * 4. The default is v2.
 */
export function selectApi(argv: readonly string[], variable?: string): Api {
  const args = argv[0] === 'help' ? argv.slice(1) : argv;
  if (variable === undefined) {
    // First parse the command for each API while accepting the credential flags of both. If exactly one API
    // fits, choose it. Only otherwise do the credential flags affect the choice.
    const [fitsV2, fitsV3] = [matchV2(args, true) === 'all', isValidV3Command(args)];
    if (fitsV2 !== fitsV3) return fitsV2 ? '2' : '3';
  }
  const [v2Match, v3Match] = [matchV2(args), matchV3(args)];
  if (v2Match === 'no' || v3Match === 'no') return v2Match === 'no' && v3Match !== 'no' ? '3' : '2';
  if (variable !== undefined) return variable === '3' ? '3' : '2';
  return v2Match === 'command' && v3Match === 'all' ? '3' : '2';
}

/**
 * Whether a v2 command line can be rerun with v3. It must be valid in v3 and target the same
 * cluster. v3 ignores ETCDCTL_ENDPOINT and ETCDCTL_PEERS, so the fallback is off if either is set.
 */
export function canFallBackToV3(args: readonly string[], environment: Io['environment']): boolean {
  const v2OnlyVariables = [environment['ETCDCTL_ENDPOINT'], environment['ETCDCTL_PEERS']];
  return !v2OnlyVariables.some(Boolean) && matchV3(args, true) === 'all';
}

/** Whether the command runs without a cluster, as help, version and the commands on local files do. */
export function isOfflineCommand(args: readonly string[], api: Api): boolean {
  try {
    if (api === '2') {
      const parsed = parseCommandLine(args);
      return (
        parsed.global.has('version') ||
        parsed.command === 'backup' ||
        requestedHelp(parsed) !== undefined
      );
    }
    const { name, rest } = findCommand(args);
    const parsed = parseArgs(rest, [...commandFlags(name), ...globalFlags, helpFlag]);
    const [topic = 'help'] = parsed.args;
    return name === '' ? topic === 'help' : isOffline(name) || parsed.flags.bool('help');
  } catch {
    // etcdctl reports the usage error itself.
    return false;
  }
}

/**
 * How well a command line matches an API. "no" means that the API lacks the command, "command" that
 * it has the command, and "all" that it also accepts the flags and arguments.
 */
type MatchLevel = 'no' | 'command' | 'all';

function matchV2(args: readonly string[], mayUseBothApis = false): MatchLevel {
  const hasCommand = (name: string): boolean => name in commands || name in commandGroups;
  try {
    const parsed = parseCommandLine(args, mayUseBothApis);
    if (!hasCommand(parsed.command)) return 'no';
    const argsMax = commands[parsed.command]?.argsUsage.match(/[<[]/g)?.length ?? 0;
    // The v2 parser treats an unknown flag after the key as an argument, so look for such flags
    // among the arguments. Skip those after "--", which are never flags.
    const literalArgCount = args.includes('--') ? args.length - args.indexOf('--') - 1 : 0;
    const mayBeFlags = parsed.args.slice(0, parsed.args.length - literalArgCount);
    const looksLikeV3 =
      parsed.args.length > argsMax || mayBeFlags.some((arg) => /^--?\w/.test(arg));
    return looksLikeV3 ? 'command' : 'all';
  } catch {
    const { name } = findCommand(args);
    return name === '' || hasCommand(name) ? 'command' : 'no';
  }
}

function matchV3(args: readonly string[], mayUseBothApis = false): MatchLevel {
  if (findCommand(args, mayUseBothApis ? dualApiEtcdctl : etcdctl).name === '') return 'no';
  return parseV3(args, mayUseBothApis) === undefined ? 'command' : 'all';
}

function isValidV3Command(args: readonly string[]): boolean {
  const parsed = parseV3(args, true);
  if (parsed === undefined || lookUpCommand(parsed.name) === undefined) return false;
  // Reject a `member` command with a second argument. That is how v2 takes peer URLs, whereas v3 uses a
  // flag.
  return !(parsed.name.startsWith('member ') && parsed.args.length > 1);
}

function parseV3(
  args: readonly string[],
  mayUseBothApis: boolean,
): { readonly name: string; readonly args: readonly string[] } | undefined {
  const commandSet = mayUseBothApis ? dualApiEtcdctl : etcdctl;
  const { name, rest } = findCommand(args, commandSet);
  try {
    return {
      name,
      args: parseArgs(rest, [...commandFlags(name), ...commandSet.globalFlags, helpFlag]).args,
    };
  } catch {
    return undefined;
  }
}
