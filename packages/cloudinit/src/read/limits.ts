// Resource limits for a cloud-config. Real configs are a few kilobytes, and no input within these
// limits makes the program crash or hang.

const mebibyte = 1024 * 1024;

export const limits = {
  /** The size of the user-data text. For compressed user-data, it also limits the decompressed size. */
  textBytes: mebibyte,
  /**
   * The size of any other file or response from a data source, such as metadata, an OVF environment
   * or a list of SSH keys.
   */
  metadataBytes: 4 * mebibyte,
  /** The nesting depth of lists and maps. */
  depth: 100,
  /** The number of alias expansions. An alias inside an aliased node counts each time that node is expanded. */
  aliases: 100,
  /** The number of keys, values and list items, including copies made by aliases. */
  nodes: 100_000,
  /** The total decoded size of the files in a config whose encoding expands them. */
  unpackedBytes: 64 * mebibyte,
} as const;

/** Formats a size for messages, such as "1 MiB". */
export function formatMebibytes(bytes: number): string {
  return `${bytes / mebibyte} MiB`;
}
