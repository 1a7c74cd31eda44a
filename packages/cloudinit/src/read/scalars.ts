// Determines the type and value of a YAML scalar, as coreos-cloudinit's YAML 1.1 parser does. For
// example, `y`, `no` and `on` are booleans, 0644 is octal, and 08 is a float. Base-60 numbers and
// dates remain strings. (yaml.org/type, with libyaml's quirks)
import type { NullNode, Position, ScalarNode } from './tree-node.js';

type ScalarValue =
  | { readonly type: 'null' }
  | { readonly type: 'string'; readonly value: string }
  | { readonly type: 'bool'; readonly value: boolean }
  | { readonly type: 'int'; readonly value: bigint }
  | { readonly type: 'float'; readonly value: number };

const keywordEntries = (
  spellings: string,
  value: ScalarValue,
): (readonly [string, ScalarValue])[] => spellings.split(' ').map((spelling) => [spelling, value]);
/** Unquoted scalars that resolve to null, a boolean or a special float. */
const keywords: ReadonlyMap<string, ScalarValue> = new Map([
  ['', { type: 'null' }],
  ...keywordEntries('~ null Null NULL', { type: 'null' }),
  ...keywordEntries('y Y yes Yes YES true True TRUE on On ON', { type: 'bool', value: true }),
  ...keywordEntries('n N no No NO false False FALSE off Off OFF', { type: 'bool', value: false }),
  ...keywordEntries('.inf .Inf .INF +.inf +.Inf +.INF', { type: 'float', value: Infinity }),
  ...keywordEntries('-.inf -.Inf -.INF', { type: 'float', value: -Infinity }),
  ...keywordEntries('.nan .NaN .NAN', { type: 'float', value: Number.NaN }),
]);
const floatPattern = /^[-+]?(\d+(\.\d*)?|\.\d+)([eE][-+]?\d+)?$/;

/** Resolves an unquoted, untagged scalar. */
export function resolvePlainScalar(text: string): ScalarValue {
  const keywordValue = keywords.get(text);
  if (keywordValue !== undefined) return keywordValue;
  if (!/^[-+.0-9]/.test(text)) return { type: 'string', value: text };
  return parseNumber(text.replaceAll('_', '')) ?? { type: 'string', value: text };
}

function parseNumber(text: string): ScalarValue | undefined {
  const match = /^([-+]?)(0x[0-9a-fA-F]+|0b[01]+|0o?[0-7]*|[1-9]\d*)$/.exec(text);
  const digits = match?.[2];
  if (digits !== undefined && digits !== '0o') {
    const octal = /^0o?([0-7]+)$/.exec(digits)?.[1];
    const value = BigInt(octal === undefined ? digits : `0o${octal}`);
    return { type: 'int', value: match?.[1] === '-' ? -value : value };
  }
  return floatPattern.test(text) ? { type: 'float', value: Number(text) } : undefined;
}

/** Creates the tree node for a resolved scalar. `text` is its source text, without quotes. */
export function createScalarNode(
  resolved: ScalarValue,
  text: string,
  position: Position,
): ScalarNode | NullNode {
  if (resolved.type === 'null') return { kind: 'null', position };
  return { kind: 'scalar', text, type: resolved.type, value: resolved.value, position };
}
