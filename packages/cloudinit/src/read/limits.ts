// How much a cloud-config may ask for. Real ones have a few kilobytes; nothing within these limits
// makes the program crash or hang.

const mebibyte = 1024 * 1024;

export const limits = {
  /** The size of the text, also when it comes packed. */
  textBytes: mebibyte,
  /** Any other file or response of a data source: metadata, an OVF environment, a list of SSH keys. */
  metadataBytes: 4 * mebibyte,
  /** Lists and maps inside each other. */
  depth: 100,
  /** Uses of anchors; each counts again where an alias leads to others. */
  aliases: 100,
  /** Keys, values and items, with those that aliases repeat. */
  nodes: 100_000,
  /** The unpacked size of all files of a config with `encoding: gzip` together. */
  unpackedBytes: 64 * mebibyte,
} as const;

/** As in "more than 1 MiB". */
export function inMebibytes(bytes: number): string {
  return `${bytes / mebibyte} MiB`;
}
