// Unit name patterns in the syntax of Go's path.Match: `*`, `?`, `[a-z]`, `[^a]` and `\`. Names
// contain no slashes, so the rule for slashes is not needed.

export type Pattern = {
  readonly text: string;
  /** The literal prefix of every match. */
  readonly prefix: string;
  matches(name: string): boolean;
};

type PatternToken = '*' | ((character: string) => boolean);

const setMemberPattern = String.raw`(?:\\[^]|[^\]\\-])`;
const tokenPattern = new RegExp(
  String.raw`\*|\?|\[(?<not>\^?)(?<set>(?:${setMemberPattern}(?:-${setMemberPattern})?)+)\]|\\(?<escaped>[^])|[^\\[]`,
  'uy',
);
const rangePattern = new RegExp(`(${setMemberPattern})(?:-(${setMemberPattern}))?`, 'gu');

/** Compiles a pattern. Returns undefined if it is malformed. */
export function parsePattern(text: string): Pattern | undefined {
  const steps: PatternToken[] = [];
  let prefix = '';
  let isLiteral = true;
  tokenPattern.lastIndex = 0;
  while (tokenPattern.lastIndex < text.length) {
    const match = tokenPattern.exec(text);
    if (match === null) return undefined;
    const [tokenText] = match;
    const { not, set, escaped } = match.groups ?? {};
    if (tokenText === '*' || tokenText === '?' || set !== undefined) {
      isLiteral = false;
      steps.push(
        tokenText === '*'
          ? '*'
          : tokenText === '?'
            ? () => true
            : characterSetStep(set ?? '', not === '^'),
      );
      continue;
    }
    const literal = escaped ?? tokenText;
    if (isLiteral) prefix += literal;
    steps.push((character) => character === literal);
  }
  return { text, prefix, matches: (name) => matches(steps, name) };
}

function characterSetStep(set: string, isNegated: boolean): PatternToken {
  const unescape = (character: string): string => character.replace(/^\\/, '');
  const ranges = [...set.matchAll(rangePattern)].map(([, from = '', to = from]) => [
    unescape(from),
    unescape(to),
  ]);
  return (character) =>
    ranges.some(([from = '', to = '']) => from <= character && character <= to) !== isNegated;
}

/** Only the most recent `*` is ever backtracked, so this takes O(pattern length * name length) time. */
function matches(steps: readonly PatternToken[], name: string): boolean {
  let position = 0;
  let step = 0;
  let star: { readonly step: number; position: number } | undefined;
  while (position < name.length) {
    const currentStep = steps[step];
    if (currentStep === '*') {
      star = { step, position };
      step += 1;
    } else if (currentStep?.(name[position] ?? '') === true) {
      step += 1;
      position += 1;
    } else if (star === undefined) {
      return false;
    } else {
      star.position += 1;
      position = star.position;
      step = star.step + 1;
    }
  }
  return steps.slice(step).every((remainingStep) => remainingStep === '*');
}
