// Decides which API an etcdctl command line is meant for.
import type { Io } from '../command-line/io.js';
import { commands, groups } from './command-table.js';
import { parseCommandLine } from './flags.js';
import { etcdctl, freeEtcdctl } from '../etcdctl3/command-set.js';
import { commandFlags, commandOf, isOffline } from '../etcdctl3/command-table.js';
import { findCommand } from '../etcdctl3/find-command.js';
import { parseWords } from '../etcdctl3/flags.js';
import { globalFlags, helpFlag } from '../etcdctl3/global-flags.js';
import { wantedHelp } from './wanted-help.js';

/** Values of ETCDCTL_API. */
export type Api = '2' | '3';

/**
 * Selects the API by the command (`ls` is v2, `put` is v3). For a command that both APIs have,
 * `variable` (the value of ETCDCTL_API) decides. If it is unset, the flags and arguments decide
 * (`get --prefix a` and `get a b` are v3), and the default is v2.
 */
export function apiOf(given: readonly string[], variable?: string): Api {
  const words = given[0] === 'help' ? given.slice(1) : given;
  if (variable === undefined) {
    // Either API's credential flags are accepted, so they decide only if the rest of the line fits
    // both APIs.
    const [fitsV2, fitsV3] = [fitV2(words, true) === 'all', isWholeV3Command(words)];
    if (fitsV2 !== fitsV3) return fitsV2 ? '2' : '3';
  }
  const [inV2, inV3] = [fitV2(words), fitV3(words)];
  if (inV2 === 'no' || inV3 === 'no') return inV2 === 'no' && inV3 !== 'no' ? '3' : '2';
  if (variable !== undefined) return variable === '3' ? '3' : '2';
  return inV2 === 'command' && inV3 === 'all' ? '3' : '2';
}

/**
 * Whether the command line is also valid in v3 and targets the same cluster there. v3 reads neither
 * ETCDCTL_ENDPOINT nor ETCDCTL_PEERS.
 */
export function servesForV3(words: readonly string[], environment: Io['environment']): boolean {
  const ofV2 = [environment['ETCDCTL_ENDPOINT'], environment['ETCDCTL_PEERS']];
  return !ofV2.some(Boolean) && fitV3(words, true) === 'all';
}

/**
 * Whether etcdctl handles the command without a cluster, as it does for help, the version and
 * commands on files.
 */
export function needsNoStore(words: readonly string[], api: Api): boolean {
  try {
    if (api === '2') {
      const parsed = parseCommandLine(words);
      return (
        parsed.global.has('version') ||
        parsed.command === 'backup' ||
        wantedHelp(parsed) !== undefined
      );
    }
    const { name, rest } = findCommand(words);
    const parsed = parseWords(rest, [...commandFlags(name), ...globalFlags, helpFlag]);
    const [topic = 'help'] = parsed.words;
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
type Fit = 'no' | 'command' | 'all';

function fitV2(words: readonly string[], isFree = false): Fit {
  const has = (name: string): boolean => name in commands || name in groups;
  try {
    const parsed = parseCommandLine(words, isFree);
    if (!has(parsed.command)) return 'no';
    const wordsMax = commands[parsed.command]?.words.match(/[<[]/g)?.length ?? 0;
    // After a key, v2 treats an unknown flag as another argument. Nothing after "--" is a flag.
    const end = words.includes('--') ? words.length - words.indexOf('--') - 1 : 0;
    const mayBeFlags = parsed.words.slice(0, parsed.words.length - end);
    const isOfV3 = parsed.words.length > wordsMax || mayBeFlags.some((one) => /^--?\w/.test(one));
    return isOfV3 ? 'command' : 'all';
  } catch {
    const { name } = findCommand(words);
    return name === '' || has(name) ? 'command' : 'no';
  }
}

function fitV3(words: readonly string[], isFree = false): Fit {
  if (findCommand(words, isFree ? freeEtcdctl : etcdctl).name === '') return 'no';
  return parseV3(words, isFree) === undefined ? 'command' : 'all';
}

function isWholeV3Command(words: readonly string[]): boolean {
  const parsed = parseV3(words, true);
  if (parsed === undefined || commandOf(parsed.name) === undefined) return false;
  // v2 takes peer URLs as a second argument, whereas v3 takes them as a flag.
  return !(parsed.name.startsWith('member ') && parsed.words.length > 1);
}

function parseV3(
  words: readonly string[],
  isFree: boolean,
): { readonly name: string; readonly words: readonly string[] } | undefined {
  const set = isFree ? freeEtcdctl : etcdctl;
  const { name, rest } = findCommand(words, set);
  try {
    return {
      name,
      words: parseWords(rest, [...commandFlags(name), ...set.globalFlags, helpFlag]).words,
    };
  } catch {
    return undefined;
  }
}
