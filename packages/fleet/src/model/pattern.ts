// Unit name patterns in the syntax of Go's path.Match: `*`, `?`, `[a-z]`, `[^a]` and `\`. Names
// contain no slashes, so the rule for slashes is not needed.

export type Pattern = {
  readonly text: string;
  /** The literal prefix of every match. */
  readonly prefix: string;
  /** True if there are no wildcards, so that only `prefix` itself matches. */
  readonly isLiteral: boolean;
  matches(name: string): boolean;
};

type Step = '*' | ((character: string) => boolean);

const member = String.raw`(?:\\[^]|[^\]\\-])`;
const token = new RegExp(
  String.raw`\*|\?|\[(?<not>\^?)(?<set>(?:${member}(?:-${member})?)+)\]|\\(?<escaped>[^])|[^\\[]`,
  'uy',
);
const range = new RegExp(`(${member})(?:-(${member}))?`, 'gu');

/** Returns undefined if the pattern is malformed. */
export function parsePattern(text: string): Pattern | undefined {
  const steps: Step[] = [];
  let prefix = '';
  let isLiteral = true;
  token.lastIndex = 0;
  while (token.lastIndex < text.length) {
    const found = token.exec(text);
    if (found === null) return undefined;
    const [all] = found;
    const { not, set, escaped } = found.groups ?? {};
    if (all === '*' || all === '?' || set !== undefined) {
      isLiteral = false;
      steps.push(all === '*' ? '*' : all === '?' ? () => true : inSet(set ?? '', not === '^'));
      continue;
    }
    const wanted = escaped ?? all;
    if (isLiteral) prefix += wanted;
    steps.push((character) => character === wanted);
  }
  return { text, prefix, isLiteral, matches: (name) => matches(steps, name) };
}

function inSet(set: string, isNegated: boolean): Step {
  const bare = (one: string): string => one.replace(/^\\/, '');
  const ranges = [...set.matchAll(range)].map(([, from = '', to = from]) => [bare(from), bare(to)]);
  return (character) =>
    ranges.some(([from = '', to = '']) => from <= character && character <= to) !== isNegated;
}

/**
 * Only the last `*` ever needs to backtrack, so the time is at most proportional to pattern length
 * times name length.
 */
function matches(steps: readonly Step[], name: string): boolean {
  let at = 0;
  let step = 0;
  let star: { readonly step: number; at: number } | undefined;
  while (at < name.length) {
    const wanted = steps[step];
    if (wanted === '*') {
      star = { step, at };
      step += 1;
    } else if (wanted?.(name[at] ?? '') === true) {
      step += 1;
      at += 1;
    } else if (star === undefined) {
      return false;
    } else {
      star.at += 1;
      at = star.at;
      step = star.step + 1;
    }
  }
  return steps.slice(step).every((left) => left === '*');
}
