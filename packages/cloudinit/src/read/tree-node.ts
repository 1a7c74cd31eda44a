// The node types of the YAML tree. Each node has its source position.

export type Position = { readonly line: number; readonly column: number };

export type MapNode = {
  readonly kind: 'map';
  /**
   * The entries in source order, including duplicate keys. Entries inherited with YAML's `<<` merge
   * key come first, and are omitted if the map defines the same key itself.
   */
  readonly entries: readonly MapEntry[];
  readonly position: Position;
};

export type MapEntry = {
  /** The normalized key, with each "-" replaced by "_". */
  readonly key: string;
  /**
   * The key as written in the source. Used to reproduce the line numbers of the original
   * coreos-cloudinit, which searches the text for the key. Undefined if the key is not a string,
   * because that search cannot find it.
   */
  readonly rawKey: string | undefined;
  readonly keyPosition: Position;
  readonly value: TreeNode;
};

type ListNode = {
  readonly kind: 'list';
  readonly items: readonly TreeNode[];
  readonly position: Position;
};

export type ScalarNode = {
  readonly kind: 'scalar';
  /** The source text, without quotes. */
  readonly text: string;
  readonly type: 'string' | 'bool' | 'int' | 'float';
  readonly value: string | boolean | number | bigint;
  /** The decoded bytes of a `!!binary` scalar. */
  readonly bytes?: Buffer;
  readonly position: Position;
};

export type NullNode = { readonly kind: 'null'; readonly position: Position };

export type TreeNode = MapNode | ListNode | ScalarNode | NullNode;

/**
 * Returns the normalized and the raw key. A key that is not a string is formatted the way Go's
 * Printf formats it with %s.
 */
export function toKeyName(key: ScalarNode | NullNode): Pick<MapEntry, 'key' | 'rawKey'> {
  if (key.kind === 'null') return { key: '%!s(<nil>)', rawKey: undefined };
  if (key.type === 'string') return { key: key.text.replaceAll('-', '_'), rawKey: key.text };
  const type = key.type === 'float' ? 'float64' : key.type;
  return { key: `%!s(${type}=${String(key.value)})`, rawKey: undefined };
}
