// Characters that are not what they look like. Word processors, web pages and chats put them in for
// blanks, quotes, hyphens and colons; to YAML they are letters.

type Kind = {
  readonly pattern: RegExp;
  readonly name: string;
  /** The cure for one that stands where YAML wants something of its own. */
  readonly cure: string;
  /** It has a right place in values, too. */
  readonly isText?: boolean;
};

/** YAML 1.1 ends a line there; editors and people go on reading. */
const hiddenLineEnd = /[\u0085\u2028\u2029]/;

const kinds: readonly Kind[] = [
  { pattern: /\t/, name: 'a tab', cure: 'indent with spaces', isText: true },
  { pattern: /[\u00a0\u202f]/, name: 'a no-break space', cure: 'use a regular space' },
  {
    pattern: /[\u1680\u2000-\u200a\u205f\u3000]/,
    name: 'a special space',
    cure: 'use a regular space',
  },
  { pattern: hiddenLineEnd, name: 'a special line break', cure: 'use a regular line break' },
  { pattern: /[\u00ad\u180e\ufeff]|\p{Cf}/u, name: 'an invisible character', cure: 'delete it' },
  {
    pattern: /[\u2018-\u201f\u00ab\u00bb\u2039\u203a]/,
    name: 'a curly quote',
    cure: 'use a straight quote',
  },
  { pattern: /[\u2010-\u2015\u2212]/, name: 'a dash', cure: 'use a hyphen', isText: true },
  { pattern: /[\uff1a\ufe55]/, name: 'a wide colon', cure: 'use a regular colon', isText: true },
  { pattern: /\p{Cc}/u, name: 'a control character', cure: 'delete it' },
];

const joined = (some: readonly Kind[]): RegExp =>
  new RegExp(some.map(({ pattern }) => pattern.source).join('|'), 'u');
const anyKind = joined(kinds);
const neverText = joined(kinds.filter(({ isText }) => isText !== true));

/** Where only YAML's own marks belong: indentation, the key with its colon, the next character. */
const structure = /^[^\p{L}\p{N}#]*(?:[^ :\uff1a#]*[^:\uff1a#]?[:\uff1a].{0,2})?/u;

export type Strange = {
  readonly character: string;
  /** Counted from 0. */
  readonly index: number;
};

/** The first character of a line that stands for one of YAML's marks, and is none. */
export function strangeMark(line: string): Strange | undefined {
  const marks = structure.exec(line)?.[0] ?? '';
  // YAML takes a tab for a blank, but not in front of a key.
  const indented = /^[\s-]*/.exec(marks)?.[0].length ?? 0;
  const found = new RegExp(anyKind, 'gu');
  for (const { 0: character, index } of marks.matchAll(found)) {
    if (character !== '\t' || index < indented) return { character, index };
  }
  const end = hiddenLineEnd.exec(line);
  return end === null ? undefined : { character: end[0], index: end.index };
}

/** The first character of a value or a key that its author hardly meant. */
export function findLookalike(text: string): string | undefined {
  // Nearly all are plain.
  if (/^[ -~]*$/.test(text)) return undefined;
  const mark = strangeMark(text)?.character;
  return neverText.exec(text.replace(/[\t\n]/g, ' '))?.[0] ?? (mark === '\t' ? undefined : mark);
}

/** In words and by number, as in "a no-break space (U+00A0)". */
export function nameCharacter(character: string): string {
  const name = kindOf(character)?.name ?? 'a character';
  const code = (character.codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(4, '0');
  return character === '\t' ? name : `${name} (U+${code})`;
}

/** Names the character that stands where one of YAML's marks belongs, and says what to do. */
export function explainCharacter(character: string): string {
  const cure = kindOf(character)?.cure ?? 'delete it';
  return `found ${nameCharacter(character)}: ${cure}`;
}

function kindOf(character: string): Kind | undefined {
  return kinds.find(({ pattern }) => pattern.test(character));
}
