// What was probably meant: known words near to a wrong one.
import { editDistance } from '@corral/kit';
import type { Command } from 'commander';
import type { Context } from '../context/context.js';
import { commandHere, lineOf, optionHere } from './other-words.js';
import { commandNamed } from './typed-words.js';

const foundMax = 3;

/**
 * At most three known words: those that the word begins, the shortest first; where there are none, those
 * that few typing mistakes lead to, the nearest first. Dashes of options do not count.
 */
export function near(word: string, known: readonly string[]): readonly string[] {
  const wrong = bare(word);
  const begun = known.filter((one) => wrong !== '' && bare(one).startsWith(wrong));
  if (begun.length > 0) return begun.sort((a, b) => a.length - b.length).slice(0, foundMax);
  // In a short word every letter counts, and hardly anybody mistypes the first one.
  const limit = Math.max(1, Math.floor(wrong.length / 3));
  return known
    .filter((one) => wrong.slice(0, 2).includes(bare(one).slice(0, 1)))
    .map((one) => ({ one, far: farness(wrong, bare(one)) }))
    .filter(({ far }) => far <= limit)
    .sort((a, b) => a.far - b.far)
    .slice(0, foundMax)
    .map(({ one }) => one);
}

/** "Did you mean start or stop?"; undefined where nothing is near. */
export function didYouMean(word: string, known: readonly string[]): string | undefined {
  const found = near(word, known);
  return found.length === 0 ? undefined : `Did you mean ${found.join(' or ')}?`;
}

/**
 * For what commander says of an unknown command or option: the same with what does it here, or is near to
 * it. A command that lacks its noun is given whole, with the `args` behind it: `fault kill leader`.
 */
export async function withSuggestion(
  complaint: string,
  command: Command,
  words: readonly string[],
  context: Context,
): Promise<string> {
  // `etcdctl ls` lists keys.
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
  // `check` alone is about clusters.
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

/** Some words are only answered. */
function isShown(command: Command, group: Command): boolean {
  return group.createHelp().visibleCommands(group).includes(command);
}

function optionsOf(command: Command): readonly string[] {
  return ['--help', ...command.options.flatMap(({ long }) => long ?? [])];
}

function bare(word: string): string {
  return word.replace(/^--?/, '');
}

/** Of a long word also from the beginning alone: it may be mistyped and cut short. */
function farness(wrong: string, right: string): number {
  const whole = editDistance(wrong, right);
  if (wrong.length < 4) return whole;
  return Math.min(whole, editDistance(wrong, right.slice(0, wrong.length)));
}
