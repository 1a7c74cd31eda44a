// Which API a command line of etcdctl is for.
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
 * By the command (`ls`, `put`). For one that both APIs have, `variable` decides, which is ETCDCTL_API; without it the
 * flags and words do (`get --prefix a`, `get a b`), and else it is v2.
 */
export function apiOf(given: readonly string[], variable?: string): Api {
  const words = given[0] === 'help' ? given.slice(1) : given;
  if (variable === undefined) {
    // Credentials may be spelled either way, so they decide only when the rest of the line fits both.
    const [fitsV2, fitsV3] = [fitV2(words, true) === 'all', isWholeV3Command(words)];
    if (fitsV2 !== fitsV3) return fitsV2 ? '2' : '3';
  }
  const [inV2, inV3] = [fitV2(words), fitV3(words)];
  if (inV2 === 'no' || inV3 === 'no') return inV2 === 'no' && inV3 !== 'no' ? '3' : '2';
  if (variable !== undefined) return variable === '3' ? '3' : '2';
  return inV2 === 'command' && inV3 === 'all' ? '3' : '2';
}

/** Whether a line means as much in the v3 API, and for the same cluster: that API reads none of these variables. */
export function servesForV3(words: readonly string[], environment: Io['environment']): boolean {
  const ofV2 = [environment['ETCDCTL_ENDPOINT'], environment['ETCDCTL_PEERS']];
  return !ofV2.some(Boolean) && fitV3(words, true) === 'all';
}

/** Whether etcdctl answers by itself: with help, with its version, or from files. */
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
    // etcdctl tells of the mistake.
    return false;
  }
}

/** Whether an API has the command, and takes its flags and words, too. */
type Fit = 'no' | 'command' | 'all';

function fitV2(words: readonly string[], isFree = false): Fit {
  const has = (name: string): boolean => name in commands || name in groups;
  try {
    const parsed = parseCommandLine(words, isFree);
    if (!has(parsed.command)) return 'no';
    const wordsMax = commands[parsed.command]?.words.match(/[<[]/g)?.length ?? 0;
    // Behind a key it takes a flag that it does not know for one more word. Behind "--" there are no flags.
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
  // v2 takes peer URLs as a second argument, v3 as a flag.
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
