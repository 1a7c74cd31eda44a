// Suggests known commands and options that resemble a mistyped one.
import { editDistance } from '@corral/kit';
import type { Command } from 'commander';
import type { Context } from '../context/context.js';
import { commandHere, lineOf, optionHere } from './other-words.js';
import { commandNamed } from './typed-words.js';

const foundMax = 3;

/**
 * Returns up to three candidates that start with `input`, shortest first. If there are none,
 * returns those within a few typos, closest first. Leading dashes are ignored.
 */
export function near(word: string, known: readonly string[]): readonly string[] {
  const wrong = bare(word);
  const begun = known.filter((one) => wrong !== '' && bare(one).startsWith(wrong));
  if (begun.length > 0) return begun.sort((a, b) => a.length - b.length).slice(0, foundMax);
  // Allow fewer typos in short words. The filter below also assumes that the first letter is rarely
  // mistyped.
  const limit = Math.max(1, Math.floor(wrong.length / 3));
  return known
    .filter((one) => wrong.slice(0, 2).includes(bare(one).slice(0, 1)))
    .map((one) => ({ one, far: farness(wrong, bare(one)) }))
    .filter(({ far }) => far <= limit)
    .sort((a, b) => a.far - b.far)
    .slice(0, foundMax)
    .map(({ one }) => one);
}

/** Returns a hint such as "Did you mean start or stop?", or undefined if nothing is similar. */
export function didYouMean(word: string, known: readonly string[]): string | undefined {
  const found = near(word, known);
  return found.length === 0 ? undefined : `Did you mean ${found.join(' or ')}?`;
}

/**
 * Appends a suggestion to commander's message about an unknown command or option: Corral's
 * equivalent, or a similar name. A subcommand typed without its group is suggested in full with its
 * arguments, as in `fault kill leader`.
 */
export async function withSuggestion(
  complaint: string,
  command: Command,
  words: readonly string[],
  context: Context,
): Promise<string> {
  // `corral ls /key` was probably meant as `etcdctl ls`, which lists keys.
  if (/^too many arguments for 'ls'/.test(complaint) && command.parent?.parent === null) {
    const here = await commandHere(words, context);
    return here === undefined ? complaint : `${complaint} ${here}`;
  }
  const [, kind, wrong = ''] = /^unknown (command|option) '([^'=]*)/.exec(complaint) ?? [];
  if (kind === undefined) return complaint;
  const hint =
    kind === 'option'
      ? (optionHere(command.name(), wrong, words) ?? didYouMean(wrong, optionsOf(command)))
      : await commandMeant(wrong, command, words, context);
  return hint === undefined ? complaint : `${complaint}. ${hint}`;
}

async function commandMeant(
  wrong: string,
  command: Command,
  words: readonly string[],
  context: Context,
): Promise<string | undefined> {
  // `corral check` tests clusters. With a file name, the user probably meant `cloud-config check`.
  if (command.name() === 'check' && /\.(ya?ml|txt)$/.test(wrong)) {
    return `Did you mean: corral cloud-config ${lineOf(words)}`;
  }
  const here = command.parent === null ? await commandHere(words, context) : undefined;
  if (here !== undefined) return here;
  const rest = words.slice(words.indexOf(wrong) + 1);
  const whole = command.commands.flatMap((group) => {
    const found = commandNamed(group, wrong);
    return found === undefined || !isShown(found, group)
      ? []
      : [`corral ${lineOf([group.name(), found.name(), ...rest])}`];
  });
  if (whole.length > 0) return `Did you mean: ${whole.join(', or: ')}`;
  const names = command.commands.filter((one) => isShown(one, command)).map((one) => one.name());
  return didYouMean(wrong, names);
}

/** Hidden commands exist only to explain an error, and must not be suggested. */
function isShown(command: Command, group: Command): boolean {
  return group.createHelp().visibleCommands(group).includes(command);
}

function optionsOf(command: Command): readonly string[] {
  return ['--help', ...command.options.flatMap(({ long }) => long ?? [])];
}

function bare(word: string): string {
  return word.replace(/^--?/, '');
}

/**
 * For longer input, also compares with the candidate's prefix, because the input may be both
 * mistyped and abbreviated.
 */
function farness(wrong: string, right: string): number {
  const whole = editDistance(wrong, right);
  if (wrong.length < 4) return whole;
  return Math.min(whole, editDistance(wrong, right.slice(0, wrong.length)));
}
