// Serializes the Compose, Swarm and Kubernetes files. They are meant to be read, so values can have
// comments, and both YAML 1.1 and 1.2 parsers must read the same data from them.
import { escapeControls } from '@corral/kit';
import { Document, Scalar, isNode, isScalar, isSeq, visit } from 'yaml';
import type { Node } from 'yaml';

/** The entries of a YAML mapping. An entry whose value is undefined is omitted. */
export type Mapping = Readonly<Record<string, unknown>>;

/** Formats a YAML document. `escapeValue` is applied to every string that is not a key. */
export function formatYaml(contents: Mapping, escapeValue = (text: string) => text): string {
  const document = new Document(contents, { aliasDuplicateObjects: false });
  visit(document, {
    Pair(_, { key, value }) {
      // Move a value's comment and empty line above its key.
      if (!isScalar(key) || !isNode(value)) return;
      [key.commentBefore, value.commentBefore] = [value.commentBefore ?? null, null];
      [key.spaceBefore, value.spaceBefore] = [value.spaceBefore ?? false, false];
    },
    Scalar(position, scalar, path) {
      if (typeof scalar.value !== 'string' || (position === 'key' && scalar.value === '<<')) return;
      const text = position === 'key' ? scalar.value : escapeValue(scalar.value);
      scalar.value = text;
      // Old parsers reject a colon in an unquoted item of an inline list.
      const isInline = path.some((parent) => isSeq(parent) && parent.flow === true);
      if (isInline || !isPlain(text)) scalar.type = Scalar.QUOTE_DOUBLE;
    },
  });
  return document
    .toString({ lineWidth: 0, doubleQuotedAsJSON: true, commentString: formatComment })
    .replace(unsafeCharPattern, (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`);
}

/** Puts a comment above the entry that has this value. */
export function commented(comment: string, value: unknown): Node {
  return Object.assign(toNode(value), { commentBefore: comment });
}

/** Puts an empty line above the entry that has this value. `anchor` names the value for aliases. */
export function section(value: unknown, anchor?: string): Node {
  return Object.assign(toNode(value), { spaceBefore: true, anchor });
}

/** Writes a list or a mapping on one line. */
export function inline(value: readonly unknown[] | Mapping): Node {
  return Object.assign(toNode(value), { flow: true });
}

/**
 * Formats `text` as YAML comment lines. Escapes control characters, because names in the text may contain
 * terminal escape sequences.
 */
export function formatComment(text: string): string {
  return text
    .split(/\r\n|[\r\n\u0085\u2028\u2029]/)
    .map((line) => `# ${escapeControls(line)}`.trimEnd())
    .join('\n');
}

const toNode = (value: unknown): Node =>
  new Document().createNode(value, { aliasDuplicateObjects: false });

/**
 * Whether every parser reads `text` as a string without quotes. The library's own rule is too lax, because
 * Go's and Python's parsers give a meaning to more scalars, such as `0X1F` and `=`.
 */
function isPlain(text: string): boolean {
  return (
    /^(?:[A-Za-z/](?:[\w./=-]|:(?=[\w/]))*|[1-9]\d*[A-Za-z]+)$/.test(text) &&
    !/^(y|n|yes|no|on|off|true|false|null)$/i.test(text)
  );
}

/**
 * Matches characters that the library leaves unescaped in quoted strings but that are unsafe in YAML. Some
 * count as line breaks, some are rejected, and some reverse the text direction.
 */
const unsafeCharPattern = /[\u007f-\u009f\u2028-\u202e\u2066-\u2069\ufeff]/g;
