// Which API a command line of etcdctl is for.
import type { Io } from '../command-line/io.js';
import { commands, groups } from './command-table.js';
import { parseCommandLine } from './flags.js';
import { commandFlags } from '../etcdctl3/command-table.js';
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
  const [inV2, inV3] = [fitV2(words), fitV3(words)];
  if (inV2 === 'no' || inV3 === 'no') return inV2 === 'no' && inV3 !== 'no' ? '3' : '2';
  if (variable !== undefined) return variable === '3' ? '3' : '2';
  return inV2 === 'command' && inV3 === 'all' ? '3' : '2';
}

/** Whether a line means as much in the v3 API, and for the same cluster: that API reads none of these variables. */
export function servesForV3(words: readonly string[], environment: Io['environment']): boolean {
  const ofV2 = [environment['ETCDCTL_ENDPOINT'], environment['ETCDCTL_PEERS']];
  return !ofV2.some(Boolean) && fitV3(words) === 'all';
}

/** Whether etcdctl answers by itself, with help or its version. */
export function needsNoStore(words: readonly string[], api: Api): boolean {
  try {
    if (api === '2') {
      const parsed = parseCommandLine(words);
      return parsed.global.has('version') || wantedHelp(parsed) !== undefined;
    }
    const { name, rest } = findCommand(words);
    const parsed = parseWords(rest, [...commandFlags(name), ...globalFlags, helpFlag]);
    const [topic = 'help'] = parsed.words;
    return name === '' ? topic === 'help' : name === 'version' || parsed.flags.bool('help');
  } catch {
    // etcdctl tells of the mistake.
    return false;
  }
}

/** Whether an API has the command, and takes its flags and words, too. */
type Fit = 'no' | 'command' | 'all';

function fitV2(words: readonly string[]): Fit {
  const has = (name: string): boolean => name in commands || name in groups;
  try {
    const parsed = parseCommandLine(words);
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

function fitV3(words: readonly string[]): Fit {
  const { name, rest } = findCommand(words);
  if (name === '') return 'no';
  try {
    parseWords(rest, [...commandFlags(name), ...globalFlags, helpFlag]);
    return 'all';
  } catch {
    return 'command';
  }
}
