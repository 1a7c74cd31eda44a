// Detects lookalike characters. Word processors, web pages and chat programs substitute them for
// spaces, quotes, hyphens and colons, but YAML treats them as ordinary text.

type CharacterClass = {
  readonly pattern: RegExp;
  readonly name: string;
  /** How to fix the character if it appears in place of YAML syntax. */
  readonly fix: string;
  /** True if the character may legitimately appear inside a value. */
  readonly isValidInValue?: boolean;
};

/** YAML 1.1 treats these characters as line breaks, but editors do not display them as such. */
const unicodeLineBreakPattern = /[\u0085\u2028\u2029]/;

const characterClasses: readonly CharacterClass[] = [
  { pattern: /\t/, name: 'a tab', fix: 'indent with spaces', isValidInValue: true },
  { pattern: /[\u00a0\u202f]/, name: 'a no-break space', fix: 'use a regular space' },
  {
    pattern: /[\u1680\u2000-\u200a\u205f\u3000]/,
    name: 'a special space',
    fix: 'use a regular space',
  },
  {
    pattern: unicodeLineBreakPattern,
    name: 'a special line break',
    fix: 'use a regular line break',
  },
  { pattern: /[\u00ad\u180e\ufeff]|\p{Cf}/u, name: 'an invisible character', fix: 'delete it' },
  {
    pattern: /[\u2018-\u201f\u00ab\u00bb\u2039\u203a]/,
    name: 'a curly quote',
    fix: 'use a straight quote',
  },
  { pattern: /[\u2010-\u2015\u2212]/, name: 'a dash', fix: 'use a hyphen', isValidInValue: true },
  {
    pattern: /[\uff1a\ufe55]/,
    name: 'a wide colon',
    fix: 'use a regular colon',
    isValidInValue: true,
  },
  { pattern: /\p{Cc}/u, name: 'a control character', fix: 'delete it' },
];

const combinePatterns = (classes: readonly CharacterClass[]): RegExp =>
  new RegExp(classes.map(({ pattern }) => pattern.source).join('|'), 'u');
const anyLookalikePattern = combinePatterns(characterClasses);
const invalidInValuePattern = combinePatterns(
  characterClasses.filter(({ isValidInValue }) => isValidInValue !== true),
);

/**
 * Matches the part of a line where only YAML syntax belongs: the indentation, the key with its
 * colon, and the characters right after the colon.
 */
const syntaxPrefixPattern = /^[^\p{L}\p{N}#]*(?:[^ :\uff1a#]*[^:\uff1a#]?[:\uff1a].{0,2})?/u;

type LookalikeMatch = {
  readonly character: string;
  /** The 0-based index in the line. */
  readonly index: number;
};

/** Finds the first character in a line that looks like YAML syntax but is not. */
export function findSyntaxLookalike(line: string): LookalikeMatch | undefined {
  const syntaxPrefix = syntaxPrefixPattern.exec(line)?.[0] ?? '';
  // Report a tab only in the indentation, because YAML accepts it as whitespace elsewhere.
  const indentLength = /^[\s-]*/.exec(syntaxPrefix)?.[0].length ?? 0;
  const globalPattern = new RegExp(anyLookalikePattern, 'gu');
  for (const { 0: character, index } of syntaxPrefix.matchAll(globalPattern)) {
    if (character !== '\t' || index < indentLength) return { character, index };
  }
  const lineBreak = unicodeLineBreakPattern.exec(line);
  return lineBreak === null ? undefined : { character: lineBreak[0], index: lineBreak.index };
}

/** Returns the first lookalike character in a key or value that is probably unintended, such as a curly quote. */
export function findLookalike(text: string): string | undefined {
  // Fast path: almost all text is printable ASCII.
  if (/^[ -~]*$/.test(text)) return undefined;
  const syntaxLookalike = findSyntaxLookalike(text)?.character;
  return (
    invalidInValuePattern.exec(text.replace(/[\t\n]/g, ' '))?.[0] ??
    (syntaxLookalike === '\t' ? undefined : syntaxLookalike)
  );
}

/** Returns the character's name and code point, such as "a no-break space (U+00A0)". */
export function describeCharacter(character: string): string {
  const name = findCharacterClass(character)?.name ?? 'a character';
  const code = (character.codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(4, '0');
  return character === '\t' ? name : `${name} (U+${code})`;
}

/** Returns a hint that names a lookalike found in place of YAML syntax, and says how to fix it. */
export function explainCharacter(character: string): string {
  const fix = findCharacterClass(character)?.fix ?? 'delete it';
  return `found ${describeCharacter(character)}: ${fix}`;
}

function findCharacterClass(character: string): CharacterClass | undefined {
  return characterClasses.find(({ pattern }) => pattern.test(character));
}
